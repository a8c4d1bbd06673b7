/* Implements 'localhsm twin', which creates twins of real clusters from an inventory. */
#include "lab/twin.h"

#include "base/error.h"
#include "base/files.h"
#include "base/plural.h"
#include "cli/args.h"
#include "cli/interrupt.h"
#include "cli/new-password.h"
#include "cli/reply.h"
#include "commands/common/roles.h"
#include "commands/localhsm/advice.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/commands.h"
#include "commands/localhsm/output.h"
#include "commands/localhsm/twin-client.h"
#include "lab/movement.h"
#include "lab/up.h"
#include "localhsm/config.h"
#include "localhsm/journal.h"
#include "localhsm/key-files.h"

#include <stdio.h>
#include <stdlib.h>

#define WARNED_GAPS_MAX 5

enum option { OPT_DIRECTORY, OPT_PASSWORD, OPT_CREDENTIALS, OPT_OUTPUT, OPT_SAVE };

static const struct option_choice formats[] = {FORMATS_PAGE};

static const struct option_spec options[] = {
    [OPT_DIRECTORY] =
	{
	    .type = OPTION_PATH,
	    .metavar = "DIRECTORY",
	    .help = "Directory that contains the inventory, as saved by the collect script",
	    .flags = OPTION_POSITIONAL | OPTION_REQUIRED,
	},
    [OPT_PASSWORD] =
	{
	    .name = "password",
	    .type = OPTION_SECRET,
	    .help = "Password for users who are not in the --credentials file. The default is the "
		    "value of LOCALHSM_ADMIN_PASSWORD",
	},
    [OPT_CREDENTIALS] =
	{
	    .name = "credentials",
	    .type = OPTION_PATH,
	    .metavar = "FILE",
	    .help =
		"Password file that has one line for each user, such as 'crypto-user alice:secret'",
	},
    [OPT_OUTPUT] = OUTPUT_OPTION_JSON(formats),
    [OPT_SAVE] = SAVE_OPTION(".html or .md"),
};

static bool has_user_keys(const struct saved_inventory *twin)
{
	for (size_t i = 0; i < twin->n_clusters; i++) {
		for (size_t j = 0; j < twin->clusters[i].n_users; j++) {
			if (twin->clusters[i].users[j].material > 0)
				return true;
		}
	}
	return false;
}

static void warn_about_gaps(
    struct command_context *context, const struct saved_inventory *twin, bool is_text)
{
	const size_t gaps = saved_inventory_count_gaps(twin, NULL);
	char text[1024];

	if (gaps == 0)
		return;
	(void)snprintf(text, sizeof(text),
	    "The twin is incomplete because the inventory has %zu %s. A script that works on the "
	    "twin might fail on the real cluster. For details, see \"%s\" in the output",
	    COUNTED(gaps, "problem"), is_text ? "Missing data" : "differences");
	context_warn(context, text);
	for (size_t i = 0, shown = 0; i < twin->n_notes && shown < WARNED_GAPS_MAX; i++) {
		const struct reader_note *note = &twin->notes[i];
		bool names_cluster = twin->n_clusters > 1 && note->cluster_id[0] != '\0';

		if (!note->is_gap)
			continue;
		(void)snprintf(text, sizeof(text), "%s%s%s: %s",
		    names_cluster ? note->cluster_id : "", names_cluster ? ": " : "", note->what,
		    note->reason);
		context_warn(context, text);
		shown++;
	}
}

static void show(struct command_context *context, const struct host *host, const struct args *args,
    struct reply *reply, const struct saved_inventory *twin, const char *keys)
{
	const char *config = config_path(host->config);
	struct output output = output_begin(args, reply);

	output_name_clusters(&output, host->estate);
	do {
		if (output.format == OUTPUT_JSON)
			twin_write_json(reply_members(reply), twin, keys, config);
		else
			twin_write_page(&output.text, twin, keys, config, output.medium);
	} while (output_next(&output, context));
	output_end(&output, reply);
}

static int read_passwords(const struct app *app, const struct args *args,
    struct twin_passwords *passwords, struct error *err)
{
	const struct secret *common = args_secret(args, OPT_PASSWORD);
	const char *path = args_text(args, OPT_CREDENTIALS);

	if (!common)
		common = &app->admin_password;
	if (secret_copy(&passwords->common, common) != 0)
		return error_raise(err, ERR_MEMORY);
	return path ? twin_read_passwords(path, passwords, err) : 0;
}

/*
 * Starts the journal. A failure is only a warning, because the clusters have already been created.
 */
static void start_journal(struct command_context *context, struct estate *estate)
{
	struct error err = ERROR_INIT;

	if (movement_add_twins(estate, &err) == 0 &&
	    estate_journal_start(estate, movement_begin, &err) == 0)
		return;
	error_after_change(&err);
	error_prefix(&err, "The twin was created, but localhsm couldn't start recording commands "
			   "for 'localhsm report'");
	context_warn(context, err.text);
}

static void conclude(struct command_context *context, const struct saved_inventory *twin)
{
	for (size_t i = 0; i < twin->n_clusters; i++) {
		const struct listed_cluster *cluster = &twin->clusters[i];

		context_summarize(context, "Created a twin of %s with %zu %s and %zu dummy %s.",
		    cluster->cluster_id, COUNTED(cluster->n_users, "user"),
		    COUNTED(cluster->n_keys - cluster->n_refused, "key"));
	}
	context_hint_after(context,
	    "To rehearse, run your script with 'localhsm run -- <COMMAND>', and then run 'localhsm "
	    "report' to see what the script did");
}

static int create_twins(struct command_context *context, const struct args *args,
    struct saved_inventory *twin, struct reply *reply, struct error *err)
{
	struct app *app = context->app;
	char *keys = path_join(app->host.home.estate, KEY_FILES_DIRECTORY);
	size_t before = 0;
	struct lab lab;
	int rc = keys ? app_edit_config(app, err) : error_raise(err, ERR_MEMORY);

	if (rc == 0) {
		before = advice_count_clusters(app->host.config);
		rc = host_open_estate(&app->host, true, err);
	}
	if (rc == 0) {
		lab = app_lab(app);
		rc = twin_write(&lab, twin, err);
	}
	if (rc == ERR_INTERRUPTED)
		rc = error_raise(err, ERR_LAB, "Interrupted. No clusters were created");
	if (rc == 0) {
		/* Text output already begins with this verdict. */
		if (output_format(args) != OUTPUT_TEXT)
			warn_about_gaps(context, twin, output_is_text(args));
		twin_client_repair(context, twin);
		start_journal(context, app->host.estate);
		show(context, &app->host, args, reply, twin, has_user_keys(twin) ? keys : NULL);
		advise_several(context, app->host.estate, app->host.config, before);
		conclude(context, twin);
	}
	free(keys);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct twin_passwords passwords = TWIN_PASSWORDS_INIT;
	struct app *app = context->app;
	struct saved_inventory twin = SAVED_INVENTORY_INIT;
	int rc = read_passwords(app, args, &passwords, err);

	if (rc == 0)
		rc = saved_inventory_read(args_text(args, OPT_DIRECTORY), &twin, err);
	if (rc == 0)
		rc = twin_assign_passwords(&twin, &passwords, err);
	/* Defer Ctrl-C from here on, so that partial changes can be rolled back. */
	interrupt_hold(&app->host.ports);
	if (rc == 0)
		rc = create_twins(context, args, &twin, reply, err);
	saved_inventory_done(&twin);
	new_password_advise(context, NULL, &passwords.common);
	twin_passwords_done(&passwords);
	return rc;
}

const struct command command_twin = {
    .path = "twin",
    .summary = "Create twins (local replicas) of real clusters from an inventory",
    .description =
	"Reads an inventory of real clusters and creates a twin of each cluster. A twin is a "
	"local replica that contains dummy keys. It has the same HSM type, FIPS mode, HSM IDs, IP "
	"addresses, users, quorum values, trust anchors, and backups as the real cluster. Each "
	"dummy key has the same key reference, attributes, and owner as the real key, and is "
	"shared with the same users. Only the key material and the passwords are new, so scripts "
	"that were written for the real cluster run unchanged on the twin.\n\n"
	"To save an inventory, run the collect script on a client host of the real cluster. The "
	"script is installed in share/localhsm, and it runs only read-only commands. For details, "
	"see localhsm-lists(7).",
    .details =
	"## Saving an inventory manually\n\n"
	"To save an inventory manually, put the output of 'aws cloudhsmv2 describe-clusters' and "
	"'describe-backups' in a directory. In a subdirectory named after the cluster ID, put the "
	"output of 'user list', 'cluster hsm-info', and 'quorum token-sign list-quorum-values'. "
	"For an hsm2m.medium cluster, add the output of 'cluster mtls list-trust-anchors' and "
	"'cluster mtls get-enforcement'. Then run 'key list --verbose --max-items 20000' as each "
	"crypto user. Save each user's output in the cluster's subdirectory, in a file named "
	"<username>.json. Without --max-items, 'key list' returns only 10 keys.\n\n"
	"A file can contain the output of several commands, mixed with other text. For the "
	"supported formats, see INPUT FORMATS in localhsm-lists(7). The command also reads "
	"the output of the Client SDK 3 commands listUsers, findAllKeys, findKey, getKeyInfo, "
	"getAttribute, and getMValue. The output of getKeyInfo and getAttribute doesn't identify "
	"the key. Therefore, include the command line in the saved file, or put the key handle in "
	"the file name. That name must contain no other number.\n\n"
	"## Missing and assumed data\n\n"
	"If the inventory is missing data, the command still creates the twins, but prints a "
	"warning. In the JSON output, the 'complete' field is false if any data is missing. Data "
	"is usually missing because a key list is truncated, a crypto user's keys weren't listed, "
	"or a file can't be parsed. A twin is also incomplete if the simulated HSMs reject one of "
	"the keys in the inventory. The 'differences' field lists the missing data first, "
	"followed by the values that localhsm assumed and the items that it skipped. AWS provides "
	"no way to list the contents of a backup, so each simulated backup contains the cluster's "
	"current users and keys.\n\n"
	"localhsm records whether each value in a twin came from the inventory or was assumed. "
	"This lets 'localhsm compare', 'localhsm plan', and 'localhsm report' distinguish assumed "
	"values from real ones. localhsm also records the real cluster's mutual TLS enforcement "
	"level and KMS custom key stores. However, the twin doesn't enforce mutual TLS and has no "
	"key stores.\n\n"
	"## Clones and signing keys\n\n"
	"Two real clusters are clones if they have the same cluster certificate, or if one was "
	"restored from the other's backup. If two real clusters are clones, their twins are also "
	"clones. If a user has registered a signing key for MFA or quorum approval, the twin uses "
	"a dummy RSA key in its place. The private keys are saved in files named "
	"<cluster-id>/<username>.pem. The 'user-keys' field of the JSON output shows the "
	"directory that contains those files.\n\n"
	"## The client configuration and the journal\n\n"
	"A twin has the same ID as its original cluster, but a different CA. If the client "
	"configuration already has an entry for that ID, the command updates the entry for the "
	"twin, and prints a warning. It doesn't change an entry that refers to your own CA file, "
	"or that belongs to a real Client SDK installation.\n\n"
	"After creating the twins, localhsm starts recording the commands that you run against "
	"them. To see a summary of those commands, run 'localhsm report'. If localhsm can't "
	"create one of the twins, it creates none of them and leaves the client configuration "
	"unchanged.",
    OPTIONS(options),
    EXAMPLES({
	{"Create a twin of each cluster that an inventory describes",
	    "twin lists --password Passw0rd!"},
    }),
    .reply = &twin_reply,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .progress = "Reading the inventory",
    /*
     * The .needs field is deliberately omitted, so that the framework doesn't open the database.
     * The command validates its input files first, and then opens the database itself.
     */
    .run = run,
};
