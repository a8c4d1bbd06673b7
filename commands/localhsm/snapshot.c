/* snapshot save and load: the whole estate as one file, and back. */
#include "localhsm/snapshot.h"

#include "base/bytes.h"
#include "base/error.h"
#include "cli/args.h"
#include "cli/interrupt.h"
#include "cli/reply.h"
#include "commands/common/roles.h"
#include "commands/localhsm/advice.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/client-host.h"
#include "commands/localhsm/commands.h"
#include "commands/localhsm/sharing.h"
#include "localhsm/config.h"

enum option { OPT_FILE, OPT_REPLACE };

static const struct option_spec save_options[] = {
    [OPT_FILE] = {.type = OPTION_PATH,
	.metavar = "FILE",
	.help = "The snapshot file to create",
	.flags = OPTION_POSITIONAL | OPTION_REQUIRED | OPTION_WRITTEN},
    [OPT_REPLACE] = {.name = "replace",
	.type = OPTION_FLAG,
	.help = "Overwrite the file if it already exists"},
};

static const struct option_spec load_options[] = {
    [OPT_FILE] = {.type = OPTION_PATH,
	.metavar = "FILE",
	.help = "The snapshot file to load",
	.flags = OPTION_POSITIONAL | OPTION_REQUIRED},
    [OPT_REPLACE] = {.name = "replace",
	.type = OPTION_FLAG,
	.help = "Replace the existing estate and everything in it"},
};

static const struct reply_node save_answer = OBJECT_OF({
    {.name = "path", .type = REPLY_STRING},
    {.name = "message", .type = REPLY_STRING},
});

static const struct reply_node load_answer = OBJECT_OF({
    {.name = "estate", .type = REPLY_STRING},
    SHARING_REPLY_FIELDS,
    {.name = "clusters", .type = REPLY_NUMBER},
    {.name = "hsms", .type = REPLY_NUMBER},
    {.name = "backups", .type = REPLY_NUMBER},
    {.name = "replaced", .type = REPLY_BOOL},
    {.name = "config", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
});

/* The snapshot has been saved or loaded by now, so a failure is only a warning. */
static void warn_of_missing_keys(
    struct command_context *context, struct estate *estate, bool is_loading)
{
	struct bytes users = BYTES_INIT;
	struct error error = ERROR_INIT;

	if (snapshot_list_missing_keys(estate, is_loading, &users, &error) != 0) {
		error_prefix(&error, "Cannot tell whether the snapshot lacks any signing keys");
		context_warn_after(context, error.text);
	} else if (users.len > 0) {
		context_warn_lines_after(context,
		    "The snapshot doesn't contain the signing keys of the following users. To sign "
		    "as one of them, get the private key, and run 'localhsm approve <FILE> --key "
		    "<PEM>':",
		    bytes_text(&users));
	}
	bytes_done(&users);
}

/* The files are renamed only now, so that a failed load leaves the old estate's keys in place. */
static void finish_loading_keys(struct command_context *context, const struct host *host)
{
	struct error error = ERROR_INIT;

	if (snapshot_promote_keys(host->estate, home_owner(&host->home), &error) != 0) {
		error_after_change(&error);
		error_prefix(&error, "The snapshot was loaded, but a rehearsal might sign with an "
				     "outdated key until you fix this problem and load it again");
		context_warn_after(context, error.text);
	}
	warn_of_missing_keys(context, host->estate, true);
}

static int run_save(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	const char *path = args_text(args, OPT_FILE);
	int rc = snapshot_save(
	    app->host.estate, path, args_has(args, OPT_REPLACE), home_owner(&app->host.home), err);

	if (rc != 0)
		return rc;
	context_summarize(context, "Saved a snapshot of the estate to %s.", path);
	reply_object(reply, NULL);
	reply_string(reply, "path", path);
	reply_string(reply, "message",
	    "This file contains the estate's encryption key, so anyone who can read the file can "
	    "read every key and secret in the simulated HSMs");
	warn_of_missing_keys(context, app->host.estate, false);
	reply_end(reply);
	return 0;
}

/* The estate is loaded whatever comes of this: what is wrong with the client host is a warning. */
static bool configure_client_host(struct command_context *context)
{
	struct app *app = context->app;
	struct error error = ERROR_INIT;
	bool done = false;
	int rc = host_open_estate(&app->host, false, &error);

	app->renewal.is_loaded = true;
	if (rc == 0)
		rc = client_host_configure(context, app, &done, &error);
	if (rc != 0) {
		error_after_change(&error);
		error_prefix(&error, "The snapshot was loaded, but the client on this host is not "
				     "configured to use its clusters");
		context_warn_after(context, error.text);
	}
	else if (done)
		advise_several(context, app->host.estate, app->host.config, 0);
	return done;
}

static int refuse_shared(const struct share_view *view, struct error *err)
{
	return error_raisef(err, ERR_LAB,
	    "This estate is shared as '%s' in the database %s. To overwrite its contents for all "
	    "hosts, add --replace. To load the snapshot only on this host, run 'localhsm leave' "
	    "first",
	    view->name, view->server);
}

static int run_load(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct snapshot_contents contents;
	struct share_view view;
	int rc = share_describe(app->host.home.estate, &view, err);

	if (rc != 0)
		return rc;
	if (view.is_shared && !args_has(args, OPT_REPLACE))
		return refuse_shared(&view, err);
	/* Ctrl-C ends it with an answer: the estate is replaced, or it is not. */
	interrupt_hold(&app->host.ports);
	rc = snapshot_load(app->host.home.estate, args_text(args, OPT_FILE),
	    args_has(args, OPT_REPLACE), home_owner(&app->host.home), &app->host.ports, &contents,
	    err);
	if (rc == ERR_INTERRUPTED)
		return error_raisef(err, ERR_LAB, "Interrupted{unchanged}");
	if (rc != 0)
		return rc;
	context_summarize(context,
	    view.is_shared	? "Replaced the shared estate with the snapshot %s, for all hosts."
	    : contents.replaced ? "Replaced the estate with the snapshot %s."
				: "Created an estate from the snapshot %s.",
	    args_text(args, OPT_FILE));
	reply_object(reply, NULL);
	reply_string(reply, "estate", app->host.home.estate);
	sharing_reply_fill(reply, &view);
	reply_number(reply, "clusters", contents.clusters);
	reply_number(reply, "hsms", contents.hsms);
	reply_number(reply, "backups", contents.backups);
	reply_bool(reply, "replaced", contents.replaced);
	if (configure_client_host(context))
		reply_string(reply, "config", config_path(app->host.config));
	if (app->host.estate)
		finish_loading_keys(context, &app->host);
	reply_end(reply);
	return 0;
}

const struct command command_snapshot_save = {
    .path = "snapshot save",
    .summary = "Save the whole estate to a file",
    .description =
	"Saves a consistent copy of the estate to a file, even while other processes are changing "
	"it. The snapshot includes clusters, HSMs, users, keys, audit logs, backups, settings, "
	"and the clock. To restore the snapshot on this machine or another one, use 'localhsm "
	"snapshot load'.\n\n"
	"The snapshot includes the estate's encryption key, so anyone who can read the file can "
	"read every key and secret in the simulated HSMs. The file is created with mode 0600. "
	"Don't make it readable by other users.\n\n"
	"The snapshot also includes the signing keys that localhsm generated for approvers and "
	"MFA users, which are in the estate's user-keys directory. Keys that you supplied aren't "
	"saved there, so they aren't included, and a warning names their users.\n\n"
	"An existing file is overwritten only if you specify --replace. If the command fails, it "
	"doesn't leave a partial file.",
    .details =
	"A snapshot doesn't include client configuration files, CA certificate files, or client "
	"logs. When you load it on a host that has no configuration, a default configuration is "
	"created. To preserve this host's client settings, also copy the etc subdirectory of the "
	"client directory (LOCALHSM_CLIENT).",
    OPTIONS(save_options),
    EXAMPLES({
	{"Save the estate", "snapshot save lab.snapshot"},
	{"Save the estate again, overwriting the earlier snapshot",
	    "snapshot save lab.snapshot --replace"},
    }),
    .reply = &save_answer,
    .style = ANSWER_FIELDS,
    .progress = "Saving the estate",
    .needs = NEEDS_ESTATE,
    .run = run_save,
};

const struct command command_snapshot_load = {
    .path = "snapshot load",
    .summary = "Load an estate from a snapshot file",
    .description =
	"Restores the estate from a file that 'localhsm snapshot save' created. Before it changes "
	"anything, the command verifies that the file is complete and unmodified, that its "
	"encryption key matches its data, and that every record and key passes an integrity "
	"check. Snapshots from older versions of localhsm are converted automatically, but "
	"snapshots from newer versions are rejected.\n\n"
	"An existing estate is replaced only if you specify --replace. All of its contents are "
	"then lost, so save a snapshot first if you might need them. The replacement is atomic, "
	"even if the power fails or you interrupt the command. Sessions that are still using the "
	"old estate get an error on their next command.\n\n"
	"If the estate is shared, it is replaced in the database for all hosts, and existing "
	"invitation files remain valid. To load the snapshot only on this host, run 'localhsm "
	"leave' first.\n\n"
	"Nothing ages inside a snapshot, so backups, scheduled deletions, and imported key material "
	"have as much time left as when it was saved.",
    .details =
	"After loading, the clock shows today's date, plus any offset from 'localhsm clock', and "
	"time passes normally. Stored dates don't change, so a KMS key's DeletionDate, NextRotationDate, or ValidTo "
	"can lie in the past. Certificates expire by the calendar, and the API log drops records "
	"after 90 days. To age the loaded estate, use 'localhsm clock advance'.\n\n"
	"The snapshot's signing keys are added to the estate's user-keys directory. Existing key "
	"files are never overwritten, but can be renamed, as FILES in localhsm-estate(5) "
	"describes. A warning names the users whose signing keys are still missing.\n\n"
	"A snapshot doesn't include the client configuration. If this host has no configuration, "
	"the command creates one for the clusters in the snapshot, and shows its path in the "
	"'config' output field. The command also rewrites the configuration if the restored "
	"clusters have the same IDs as before but different CA certificates. This can happen with "
	"clusters that 'localhsm twin' created. In all other cases, the configuration isn't "
	"changed. If the configuration doesn't match the restored clusters, a warning shows the "
	"commands that update it.",
    OPTIONS(load_options),
    EXAMPLES({{"Restore the saved state", "snapshot load lab.snapshot --replace"}}),
    .reply = &load_answer,
    .style = ANSWER_FIELDS,
    .progress = "Loading the estate",
    .run = run_load,
};
