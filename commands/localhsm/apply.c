/* apply: an estate as a file declares it. */
#include "commands/localhsm/apply.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/plural.h"
#include "cli/args.h"
#include "cli/interrupt.h"
#include "cli/reply.h"
#include "commands/common/roles.h"
#include "commands/localhsm/advice.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/commands.h"
#include "lab/apply.h"
#include "localhsm/config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum option { OPT_FILE };

static const struct option_spec options[] = {
    [OPT_FILE] =
	{
	    .type = OPTION_PATH,
	    .metavar = "FILE",
	    .help = "The JSON file that describes the resources to create, or - for standard input",
	    .flags = OPTION_POSITIONAL | OPTION_REQUIRED,
	},
};

/* Nothing was made or changed. */
static int tell_refusal(const char *path, struct error *err)
{
	if (error_is_fault(err->code))
		return (int)err->code;
	error_prefix(err, path);
	if (err->code == ERR_INTERRUPTED)
		error_append(err, "{unchanged}");
	return error_recode(err, ERR_LAB);
}

/* What was made before the failure stays, and the user has to know. */
static int tell_failure(const char *path, const struct lab_report *report, struct error *err)
{
	struct error reason = *err;
	char removed[48] = "";

	if (report->created + report->changed + report->removed == 0)
		return tell_refusal(path, err);
	/* It was true of the last step. */
	error_after_change(&reason);
	if (report->removed > 0)
		(void)snprintf(
		    removed, sizeof(removed), ", %zu unfinished removed", report->removed);
	error_raisef(err, ERR_LAB, "%s: %s%sEarlier changes were kept: %zu created, %zu changed%s",
	    path, reason.text, error_joint(&reason), report->created, report->changed, removed);
	error_advise(err, "Run the command again to create the remaining items. ");
	error_add_hint_of(err, &reason);
	return ERR_LAB;
}

static void conclude(struct command_context *context, const struct lab_report *report)
{
	const struct app *app = context->app;

	if (report->created + report->changed == 0 && report->n_warnings == 0)
		context_summarize(
		    context, "The estate already matches the file, so nothing was changed.");
	else
		context_summarize(context, "Created %zu %s, changed %zu, and left %zu unchanged.",
		    COUNTED(report->created, "resource"), report->changed, report->unchanged);
	context_hint_after(context, "To see what the estate contains, run 'localhsm status'");
	if (report->n_clusters > 0 && advice_count_clusters(app->host.config) > 1)
		advise_variables(context);
}

/* Invalid AWS settings are ignored, because they don't affect where the resources are. */
static void warn_of_other_region(struct command_context *context, const struct lab_plan *plan,
    void (*print)(struct command_context *, const char *))
{
	const char *region = lab_plan_region(plan);
	struct error ignored = ERROR_INIT;
	struct bytes text = BYTES_INIT;
	char *own = NULL;

	if (region && aws_region(NULL, &own, &ignored) == 0 && own[0] != '\0' &&
	    strcmp(own, region) != 0) {
		bytes_append_format(&text,
		    "The file's resources are in Region %s, but your AWS settings select %s. To "
		    "use the resources, run 'export AWS_REGION=%s AWS_DEFAULT_REGION=%s'. The "
		    "file's top-level 'region' field decides where they are created, but changing "
		    "it doesn't move existing resources.",
		    region, own, region, region);
		print(context, bytes_text(&text));
	}
	bytes_done(&text);
	free(own);
}

static int carry_out(struct command_context *context, const char *path, struct lab_plan *plan,
    size_t clusters_before, struct reply *reply, struct error *err)
{
	const struct app *app = context->app;
	const struct lab lab = app_lab(app);
	struct lab_report report = {0};
	int rc = lab_apply(&lab, plan, &report, err);

	if (rc == 0)
		apply_print_problems(context, &report);
	if (rc != 0) {
		rc = tell_failure(path, &report, err);
	} else if (reply) {
		reply_object(reply, NULL);
		lab_report_write_json(reply_members(reply), &report, config_path(app->host.config));
		reply_end(reply);
		advise_several(context, app->host.estate, app->host.config, clusters_before);
		conclude(context, &report);
	}
	lab_report_done(&report);
	return rc;
}

static void warn(void *context, const char *text)
{
	struct bytes warning = BYTES_INIT;

	bytes_append_format(&warning, "In the estate file, %s.", text);
	context_warn(context, bytes_failed(&warning) ? text : bytes_text(&warning));
	bytes_done(&warning);
}

void apply_print_warnings(struct command_context *context, const struct lab_plan *plan)
{
	lab_plan_warnings(plan, warn, context);
}

void apply_print_problems(struct command_context *context, const struct lab_report *report)
{
	for (size_t i = 0; i < report->n_warnings; i++)
		warn(context, report->warnings[i]);
}

int apply_file(
    struct command_context *context, const char *path, struct reply *reply, struct error *err)
{
	struct app *app = context->app;
	struct lab_plan *plan = NULL;
	size_t before = 0;
	/* The file might name LOCALHSM_ADMIN_PASSWORD, which app_init() has wiped. */
	int rc = app_export_password(app, err);

	if (rc == 0)
		rc = lab_plan_read(path, getenv, &plan, err);
	if (rc == 0)
		apply_print_warnings(context, plan);
	/* Until here Ctrl-C ends the command at once. */
	interrupt_hold(&app->host.ports);
	if (rc == 0)
		rc = app_edit_config(app, err);
	if (rc == 0) {
		before = advice_count_clusters(app->host.config);
		rc = host_open_estate(&app->host, true, err);
	}
	if (rc == 0)
		rc = carry_out(context, lab_plan_name(path), plan, before, reply, err);
	if (rc == 0)
		warn_of_other_region(context, plan, reply ? context_warn_after : context_warn);
	lab_plan_free(plan);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	return apply_file(context, args_text(args, OPT_FILE), reply, err);
}

const struct command command_apply = {
    .path = "apply",
    .summary = "Create clusters, users, and keys from a JSON file",
    .description =
	"Creates the clusters, users, and keys that a JSON file declares, unless they already "
	"exist. A second run changes nothing, and resources that aren't in the file are left "
	"alone. The output shows whether each item was created, changed, or unchanged.\n\n"
	"Clusters are identified by their Name tag, users by their username, and keys by their "
	"label, class, and owner.\n\n"
	"The resources are created in the Region that the file's top-level 'region' field names. "
	"The default is us-east-1, whichever Region your AWS settings select.\n\n"
	"For a sample file, see estate.example.json in the installed share/localhsm directory. "
	"Editors and validators can use the JSON Schema (draft 2020-12) in estate.schema.json. "
	"The field names match those in the output of cloudhsm-cli. To keep a password out of the "
	"file, specify the name of an environment variable in 'password-env' or "
	"'admin-password-env'.",
    .details =
	"localhsm-estate(5) describes the file's fields, which declare clusters and their clones, "
	"users, keys, quorum values, networks, KMS keys, and key stores.\n\n"
	"## Changes to existing resources\n\n"
	"The command can update existing passwords, key attributes, and quorum values. It can "
	"also add HSMs and share keys, but it doesn't unshare a key when you remove a user from "
	"the key's list. You can't change an HSM type, cluster mode, user role, key type, or key "
	"size. The command rejects any change that would require quorum approval.\n\n"
	"The command compares passwords without logging in, so an outdated password in the file "
	"can't lock a user out. If a user has MFA and localhsm lacks the user's private key, the "
	"password is left alone, and the user's status is 'untried'. The totals count such users "
	"as unchanged.\n\n"
	"If a cluster with the declared name was neither activated nor restored from a backup, "
	"the command deletes it and creates it again. A re-created cluster has the status "
	"'remade', and the totals count it as created. No other cluster is deleted, and no key is "
	"replaced. If an existing cluster is missing from this host's client configuration, or if "
	"its addresses there are stale, the command updates the configuration and counts the "
	"cluster as changed. For lost HSMs and outages, see localhsm-estate(5).\n\n"
	"## Errors and interruptions\n\n"
	"If the file contains an error, the command stops before it changes anything, and reports "
	"the line and field, such as 'line 12, clusters[0].users[2].role'. It also stops early if "
	"the file asks for an unsupported change, exceeds the cluster or HSM quotas, or declares "
	"more users or keys than an HSM can store. If the command fails partway through, it keeps "
	"the changes that it has already made. The error message shows how many changes were "
	"made. If you interrupt the command, it stops after the current step. Run the command "
	"again to finish.\n\n"
	"## The input file\n\n"
	"The file must be encoded in UTF-8, or in UTF-16 with a byte order mark, and can be up to "
	"1 MiB in size. You can specify a named pipe instead of a regular file. If FILE is -, the "
	"command reads standard input, which must not be a terminal.",
    OPTIONS(options),
    EXAMPLES({{"Create everything in estate.json that doesn't exist yet", "apply estate.json"}}),
    .reply = &lab_report_reply,
    .style = ANSWER_FIELDS,
    .progress = "Checking what already exists",
    /* Needs nothing beforehand: the file is looked at before anything is opened. */
    .flags = COMMAND_PRIVATE_INPUT,
    .run = run,
};
