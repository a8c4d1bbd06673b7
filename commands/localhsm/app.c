/* localhsm: gets ready what a command needs, the configuration before the estate. */
#include "commands/localhsm/app.h"

#include "base/error.h"
#include "base/redact.h"
#include "cli/args.h"
#include "commands/common/annotate.h"
#include "commands/common/journal-entry.h"
#include "commands/common/naming.h"
#include "commands/common/roles.h"
#include "commands/localhsm/commands.h"
#include "commands/localhsm/output.h"
#include "commands/localhsm/removal.h"
#include "commands/localhsm/environment.h"
#include "lab/inventory-reader.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"

#include <stdlib.h>
#include <string.h>

static const char password_variable[] = "LOCALHSM_ADMIN_PASSWORD";

int app_init(struct app *app, struct error *err)
{
	char *password = getenv(password_variable);
	int rc = 0;

	*app = (struct app){.admin_password = SECRET_INIT};
	host_init(&app->host, host_program_prefix);
	inheritance_read(&app->inheritance);
	if (!password)
		return 0;
	if (secret_set_text(&app->admin_password, password) != 0)
		rc = error_raise(err, ERR_MEMORY);
	redact_remember_credentials();
	secret_wipe(password, strlen(password));
	return rc;
}

int app_export_password(const struct app *app, struct error *err)
{
	if (app->admin_password.len == 0)
		return 0;
	return environment_set(password_variable, secret_text(&app->admin_password), err);
}

void app_done(struct app *app)
{
	/* A command that is refused before it is prepared is not finished either. */
	aws_settings_done(&app->aws);
	secret_done(&app->admin_password);
	cluster_names_done(&app->inventory_names);
}

/*
 * A cluster that was configured by address leaves no room for another one beside it. It gets its
 * id, or makes room altogether if there is no such address in the estate.
 */
static int make_room(struct host *host, struct error *err)
{
	const char *nowhere = CONFIG_PLACEHOLDER;
	struct error missing = ERROR_INIT;
	enum naming naming;
	int rc;

	if (!naming_is_due(host->config))
		return 0;
	/* What is wrong with an estate is for those to say who need it. */
	(void)!host_open_estate(host, false, &missing);
	rc = naming_carry_out(host->config, host->estate, &naming, err);
	if (rc == 0 && naming == NAMING_UNKNOWN)
		return config_set_servers(host->config, &nowhere, 1, err);
	/* Whatever comes of the rest, it is the same cluster. */
	return rc == 0 ? host_save_config(host, err) : rc;
}

static int begin_renewal(struct app *app, struct error *err)
{
	struct lab lab;
	int rc = host_open_estate(&app->host, false, err);

	if (rc != 0 && rc != ERR_ESTATE_MISSING)
		return rc;
	error_clear(err);
	lab = app_lab(app);
	app->renewal.is_own_host = home_is_own(&app->host.home);
	return renewal_begin(&lab, &app->renewal, err);
}

/* The clusters exist by now, so a failure is only a warning. */
static void finish_renewal(struct command_context *context, struct app *app)
{
	const struct lab lab = app_lab(app);
	struct error error = ERROR_INIT;

	if (renewal_finish(&lab, &app->renewal, &error) != 0) {
		error_after_change(&error);
		error_prefix(&error, "A configuration file still refers to a deleted cluster. "
				     "Update the file with the library's configure tool, such as "
				     "configure-pkcs11 or configure-jce");
		context_warn_after(context, error.text);
	}
	app->renewal = (struct renewal){.stale = 0};
}

int app_edit_config(struct app *app, struct error *err)
{
	int rc = host_edit_config(&app->host, err);

	if (rc == 0)
		rc = make_room(&app->host, err);
	return rc == 0 ? begin_renewal(app, err) : rc;
}

struct lab app_lab(const struct app *app)
{
	return (struct lab){
	    .estate = app->host.estate,
	    .config = app->host.config,
	    .owner = home_client_owner(&app->host.home),
	    .ports = &app->host.ports,
	    .home = app->host.home.estate,
	    .renewal = &app->renewal,
	};
}

const struct cluster_names *app_name_inventory(
    struct app *app, const struct saved_inventory *saved)
{
	/* If memory runs out, the cluster is shown without its name. */
	for (size_t i = 0; i < saved->n_clusters; i++) {
		const struct listed_cluster *cluster = &saved->clusters[i];

		(void)cluster_names_add(&app->inventory_names, cluster->cluster_id,
		    cluster_name_in(cluster->tags, cluster->n_tags));
	}
	return &app->inventory_names;
}

void app_annotate(void *context, const char *text, struct bytes *out)
{
	struct app *app = context;

	if (app->inventory_names.count > 0)
		cluster_names_annotate(&app->inventory_names, text, out);
	else
		annotate_clusters(app, text, out);
}

void app_warn(void *context, const char *text)
{
	context_warn(context, text);
}

void app_show_progress(void *context, const char *what, size_t done, size_t total)
{
	context_progress(context, what, done, total);
}

int app_settings(struct command_context *context, const struct args *args, const char **output,
    struct error *err)
{
	struct app *app = context->app;
	const char *region = args_text_by_name(args, "region");
	const char *binary_format = args_text_by_name(args, "cli-binary-format");
	int rc = aws_settings_read(args_text_by_name(args, "profile"), &app->aws, err);

	if (rc == 0 && region)
		rc = aws_settings_set_region(&app->aws, region, err);
	if (binary_format)
		app->aws.has_raw_blobs = strcmp(binary_format, AWS_RAW_BLOBS) == 0;
	if (rc == 0)
		*output = app->aws.output;
	return rc;
}

static enum home_use home_use_of(const struct command *command)
{
	if (command == &command_destroy || command == &command_leave)
		return HOME_EDIT;
	/* 'approve --register' logs in with the configuration that cloudhsm-cli uses. */
	return command == &command_approve ? HOME_READ : HOME_MAKE;
}

/* Opening an estate for creation needs write access, so an existing estate is only opened. */
static int open_estate(struct host *host, const struct command *command, struct error *err)
{
	const int rc = host_open_estate(host, false, err);

	if (rc != ERR_ESTATE_MISSING || !(command->needs & MAY_CREATE_ESTATE))
		return rc;
	error_clear(err);
	return host_open_estate(host, true, err);
}

int app_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err)
{
	struct app *app = context->app;
	int rc = output_start_command(command, args, err);

	if (rc != 0)
		return rc;
	/*
	 * run, drill and parity use other estates, and the programs that they start write their own
	 * entries. doctor reports what cannot be found or opened, and writes nothing. verify reads
	 * only files, and so may check.
	 */
	if (command == &command_run || command == &command_drill || command == &command_parity ||
	    command == &command_doctor || command == &command_verify || command == &command_check) {
		app->is_unrecorded = true;
		return 0;
	}
	rc = host_find(&app->host, home_use_of(command), err);
	host_begin_entry(&app->host);
	/* The other commands do not exist on AWS, and work the same in strict mode. */
	host_judge_leniencies(command->style == ANSWER_AWS ? &app->host : NULL);
	app->is_unrecorded =
	    command == &command_report || command == &command_plan || command == &command_env;
	app->host.ports.context = context;
	app->host.ports.progress = app_show_progress;
	/* A skeleton is of a call, and none is made. */
	if (rc == 0 && (command->needs & NEEDS_ESTATE) &&
	    !args_has_by_name(args, "generate-cli-skeleton"))
		rc = open_estate(&app->host, command, err);
	if (rc != 0 && command == &command_down)
		removal_explain_missing(err);
	return rc;
}

void app_finish(struct command_context *context, const struct command *command UNUSED)
{
	struct app *app = context->app;

	finish_renewal(context, app);
	aws_settings_done(&app->aws);
}

void app_record(struct command_context *context, const struct command_result *result)
{
	struct app *app = context->app;

	if (!app->is_unrecorded)
		record_in_journal(context, result);
	host_close(&app->host);
}
