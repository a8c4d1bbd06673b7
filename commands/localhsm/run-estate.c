/* Opens or creates the estate in which a command runs. */
#include "commands/localhsm/run-estate.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/ports.h"
#include "base/sandbox.h"
#include "base/trial.h"
#include "cli/command.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/apply.h"
#include "commands/localhsm/client-host.h"
#include "commands/localhsm/environment.h"
#include "lab/apply.h"
#include "lab/drill.h"
#include "lab/network-guard.h"
#include "lab/workspace.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"
#include "localhsm/setting.h"
#include "localhsm/snapshot.h"
#include "localhsm/waits.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define OWN_SNAPSHOT "snapshot"

/*
 * Returns true if all commands use the same client configuration directory. They might not, because
 * commands that create clusters search for the directory differently than commands that edit the
 * configuration.
 */
static bool has_one_client(const struct host *host)
{
	struct host other;
	bool is_same;

	host_init(&other, host->find_prefix);
	is_same = host_find(&other, HOME_EDIT, NULL) == 0 &&
		  strcmp(other.home.client, host->home.client) == 0;
	host_close(&other);
	return is_same;
}

/*
 * Sets LOCALHSM_HOME and LOCALHSM_CLIENT to absolute paths, so that they stay valid if the child
 * process changes its working directory or HOME.
 */
int run_use_estate(struct host *host, bool keeps_network, struct error *err)
{
	int rc = host_find(host, HOME_MAKE, err);

	if (rc == 0 && !keeps_network)
		rc = network_check_estate(host->home.estate, err);
	if (rc == 0)
		rc = host_open_estate(host, true, err);
	if (rc == 0 && has_one_client(host))
		rc = environment_set("LOCALHSM_CLIENT", host->home.client, err);
	return rc == 0 ? environment_set("LOCALHSM_HOME", host->home.estate, err) : rc;
}

/*
 * Copies the user's client configuration to the temporary directory. If the configuration relies on
 * the CA certificate in the installation directory, that file is copied too.
 */
static int copy_own_client(struct host *host, const struct scratch *scratch, struct error *err)
{
	const struct home *home = &host->home;
	char path[PATH_MAX];
	char *shared = home->prefix ? path_join(home->prefix, CONFIG_CA_FILE) : NULL;
	struct bytes text = BYTES_INIT;
	int rc =
	    drill_copy_client(home->client, home_is_own(home), scratch->path, &host->ports, err);

	(void)workspace_path(scratch, TRIAL_ESTATE "/client/" CONFIG_CA_FILE, path);
	if (rc == 0 && shared && home_is_own(home) && file_exists_in(home->client, "etc") &&
	    !file_exists(path) && file_read_regular(shared, CONFIG_CA_FILE_MAX, &text, NULL) == 0)
		rc = file_write(path, text.data, text.len, 0600, NULL, err);
	bytes_done(&text);
	free(shared);
	return rc;
}

int run_copy_own_estate(struct app *app, const struct scratch *scratch,
    struct fresh_contents *contents, struct error *err)
{
	char path[PATH_MAX];
	int rc = host_open_estate(&app->host, false, err);

	contents->is_copy = rc == 0;
	if (rc == 0 && stat(app->host.home.estate, &contents->original) != 0)
		rc = error_raise(err, ERR_ESTATE_READ, app->host.home.estate, strerror(errno));
	if (rc == 0)
		rc = snapshot_save(app->host.estate, workspace_path(scratch, OWN_SNAPSHOT, path),
		    false, NULL, err);
	if (rc == 0)
		rc = copy_own_client(&app->host, scratch, err);
	host_close(&app->host);
	if (rc != ERR_ESTATE_MISSING)
		return rc;
	error_clear(err);
	return 0;
}

static int load(struct command_context *context, const struct scratch *scratch,
    const struct fresh_contents *fresh, struct error *err)
{
	struct app *app = context->app;
	struct snapshot_contents contents;
	char path[PATH_MAX];
	bool is_configured;
	int rc = snapshot_load(app->host.home.estate,
	    fresh->is_copy ? workspace_path(scratch, OWN_SNAPSHOT, path) : fresh->snapshot, false,
	    NULL, &app->host.ports, &contents, err);

	if (rc == 0)
		rc = host_open_estate(&app->host, false, err);
	if (rc != 0 ||
	    (fresh->is_copy && (fresh->keeps_client ||
				   config_state_at(app->host.home.client) == CONFIG_CONFIGURED)))
		return rc;
	return client_host_configure(context, app, &is_configured, err);
}

static int apply(
    struct command_context *context, const struct fresh_contents *contents, struct error *err)
{
	struct app *app = context->app;
	struct lab_report report = {0};
	struct lab lab;
	int rc = host_edit_config(&app->host, err);

	if (rc != 0)
		return rc;
	apply_print_warnings(context, contents->plan);
	lab = app_lab(app);
	rc = lab_apply(&lab, contents->plan, &report, err);
	if (rc != 0)
		error_prefix(err, lab_plan_name(contents->plan_path));
	else
		apply_print_problems(context, &report);
	if (report.exceeds_quota) {
		const struct error cause = *err;

		error_raisef(err, ERR_RUN,
		    "%s. However, the temporary estate doesn't have your estate's quotas. Raise "
		    "the quota in an empty estate, run 'localhsm snapshot save FILE' there, and "
		    "add --snapshot FILE to this command",
		    cause.text);
	}
	lab_report_done(&report);
	return rc;
}

/*
 * Generates an admin password if the user didn't set one. The password is exported as
 * LOCALHSM_ADMIN_PASSWORD, so that the child process can log in as the admin.
 */
static int ensure_admin_password(struct app *app, struct error *err)
{
	char password[UUID_SIZE];
	int rc;

	if (app->admin_password.len > 0) {
		rc = user_password_check(&app->admin_password, err);
		if (rc != 0)
			error_prefix(err, "LOCALHSM_ADMIN_PASSWORD");
		return rc;
	}
	rc = ports_uuid(&app->host.ports, password, err);
	password[PASSWORD_MAX] = '\0';
	if (rc == 0 && secret_set_text(&app->admin_password, password) != 0)
		rc = error_raise(err, ERR_MEMORY);
	secret_wipe(password, sizeof(password));
	return rc == 0 ? app_export_password(app, err) : rc;
}

static int create_cluster(struct app *app, const struct fresh_contents *contents, struct error *err)
{
	const struct lab_cluster_request request = {
	    .hsm_type = hsm_type_name(HSM_TYPE_HSM2M_MEDIUM),
	    .mode = contents->mode,
	    .hsms = LAB_HSMS_DEFAULT,
	    .password = &app->admin_password,
	    .crypto_users = contents->crypto_users,
	    .n_crypto_users = contents->n_crypto_users};
	struct cluster_view cluster;
	struct lab lab;
	int rc = ensure_admin_password(app, err);

	if (rc == 0)
		rc = host_edit_config(&app->host, err);
	lab = app_lab(app);
	if (rc == 0)
		rc = estate_in_region(app->host.estate, contents->region, &lab.estate, err);
	if (rc == 0)
		rc = lab_make_cluster(&lab, &request, &cluster, err);
	if (rc == 0)
		cluster_view_done(&cluster);
	return rc;
}

static int choose_home(
    struct host *host, const struct scratch *scratch, bool is_copy, struct error *err)
{
	char path[PATH_MAX];
	/*
	 * Don't change this path. 'localhsm drill' copies the estate from here for each run of the
	 * command.
	 */
	int rc = host_choose(host, workspace_path(scratch, TRIAL_ESTATE, path), err);

	/*
	 * These environment variables refer to the user's permanent estate. Unset them, because the
	 * command will run in a temporary estate.
	 */
	if (!is_copy) {
		(void)unsetenv("CLOUDHSM_CONFIG_FILENAME");
		(void)unsetenv("LOCALHSM_LUNA");
	}
	if (rc == 0)
		rc = environment_set("LOCALHSM_HOME", host->home.estate, err);
	return rc == 0 ? environment_set("LOCALHSM_CLIENT", host->home.client, err) : rc;
}

/* Appends the group that may use the user's own estate, if there is one. */
static void find_own_group(const struct host *host, struct bytes *group)
{
	struct error ignored = ERROR_INIT;
	struct host own;

	/* Inside a trial, even looking for another estate counts as an attempt to use it. */
	if (sandbox_variable(TRIAL_DIRECTORY))
		return;
	host_init(&own, host->find_prefix);
	if (host_find(&own, HOME_EDIT, &ignored) == 0)
		(void)!host_get_group(&own, group, &ignored);
	host_close(&own);
}

/*
 * Lets the group use the temporary estate, and pass through the directory that contains it. Most
 * commands don't need this access, so a failure is only a warning.
 */
static void share_with_group(
    struct command_context *context, const struct scratch *scratch, const char *group)
{
	const struct host *host = &((const struct app *)context->app)->host;
	struct error failure = ERROR_INIT;
	struct stat estate;

	if (host_set_group(host, group, &failure) == 0 &&
	    (stat(host->home.estate, &estate) != 0 ||
		chown(scratch->path, (uid_t)-1, estate.st_gid) != 0 ||
		chmod(scratch->path, S_IRWXU | S_IXGRP) != 0))
		error_raise(&failure, ERR_ACCESS, scratch->path, strerror(errno));
	if (failure.code == 0)
		return;
	error_prefix(&failure, "Processes that run as another user can't use the temporary estate");
	context_warn(context, failure.text);
}

static int set_lag(struct estate *estate, const struct fresh_contents *contents, struct error *err)
{
	enum lag_setting stored;
	int rc;

	if (contents->lag)
		return estate_set(estate, "lag", contents->lag, err);
	rc = estate_lag_setting(estate, &stored, err);
	if (rc == 0 && contents->needs_waits && stored == LAG_SETTING_NONE)
		rc = estate_set(estate, "lag", "short", err);
	return rc;
}

int run_make_estate(struct command_context *context, const struct scratch *scratch,
    const struct fresh_contents *contents, struct error *err)
{
	struct app *app = context->app;
	struct bytes group = BYTES_INIT;
	int rc;

	find_own_group(&app->host, &group);
	rc = choose_home(&app->host, scratch, contents->is_copy, err);
	if (rc == 0 && (contents->snapshot || contents->is_copy))
		rc = load(context, scratch, contents, err);
	if (rc == 0)
		rc = host_open_estate(&app->host, true, err);
	if (rc == 0)
		rc = estate_set(app->host.estate, "password-cost", "fast", err);
	if (rc == 0 && contents->is_strict)
		rc = estate_set(app->host.estate, "strict", "on", err);
	if (rc == 0 && contents->plan)
		rc = apply(context, contents, err);
	if (rc == 0 && contents->n_crypto_users > 0)
		rc = create_cluster(app, contents, err);
	if (rc == 0)
		rc = set_lag(app->host.estate, contents, err);
	if (rc == 0 && group.len > 0)
		share_with_group(context, scratch, bytes_text(&group));
	bytes_done(&group);
	/*
	 * Creating a cluster can schedule a cleanup of outdated client configuration files. Cancel
	 * the cleanup, because a new temporary estate has no outdated files.
	 */
	app->renewal = (struct renewal){.stale = 0};
	return rc;
}
