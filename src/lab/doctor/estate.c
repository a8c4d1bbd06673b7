/* Checks that the current user can find, open, and write to the estate. */
#include "base/closed-parent.h"
#include "lab/doctor/checks.h"
#include "localhsm/config-hints.h"
#include "localhsm/config.h"
#include "localhsm/fault.h"
#include "localhsm/key-files.h"
#include "localhsm/share.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOCAL_WAIT_MS 5000
/*
 * How long 'localhsm doctor' waits for a busy PostgreSQL database. The timeout is short on purpose.
 * After a much longer wait, localhsm's database code would terminate the connection that holds the
 * write lock, and a diagnostic command must never disconnect another program.
 */
#define SHARED_WAIT_MS 1500

/* The copy isn't shared, so remove group permissions. Otherwise, localhsm rejects estate.key. */
static void repair_by_copy(struct doctor *doctor)
{
	doctor_append(doctor, "copy=$(mktemp -d \"$HOME/estate.XXXXXX\")");
	doctor_step(doctor, "cp", "-R", "-T", doctor->host->home.estate);
	doctor_append(
	    doctor, " \"$copy\" && chmod -R u+w,go= \"$copy\" && export LOCALHSM_HOME=\"$copy\"");
}

/* Appends a sentence, which has no final period, to the message of the most recent finding. */
static void add_sentence(struct doctor *doctor, const char *sentence)
{
	if (doctor->n_findings > 0) {
		struct doctor_finding *finding = &doctor->findings[doctor->n_findings - 1];

		finding->message = pool_format(&doctor->pool, "%s. %s", finding->message, sentence);
	}
}

static void repair_by_membership(struct doctor *doctor, gid_t group)
{
	add_sentence(doctor, "Join its group with the suggested command, and then log in again");
	bytes_append_format(
	    doctor_command(doctor), "sudo usermod -a -G %u \"$(id -un)\"", (unsigned)group);
}

/*
 * Gives the user access through a group. If the estate already has a group, the repair keeps it,
 * because the group's members would otherwise lose access.
 */
static void repair_by_group(struct doctor *doctor, const char *denied_path)
{
	const struct home *home = &doctor->host->home;
	struct bytes *command = doctor_command(doctor);
	struct obstacle obstacle = {.number = 0};
	struct stat status;
	const bool has_group =
	    stat(home->estate, &status) == 0 && directory_is_shared(home->estate);
	const char *programs = doctor->host->programs;

	if (has_group && strcmp(denied_path, home->estate) == 0) {
		repair_by_membership(doctor, status.st_gid);
		return;
	}
	/* sudo resets the environment, including PATH, so the command must spell out each path. */
	doctor_append(doctor, "sudo LOCALHSM_HOME=");
	quoted_append_word(command, home->estate);
	if (doctor_find_obstacle(home->client, R_OK | X_OK, &obstacle)) {
		doctor_append(doctor, " LOCALHSM_CLIENT=");
		quoted_append_word(command, home->client);
	}
	doctor_words(doctor,
	    programs[0] != '\0' ? pool_format(&doctor->pool, "%s/localhsm", programs) : "localhsm");
	bytes_append_format(
	    command, " set access --group %u", (unsigned)(has_group ? status.st_gid : getegid()));
}

/* Reports the parent directories that the group can't search. Returns true if there are any. */
static bool report_closed_parents(struct doctor *doctor, enum doctor_result result, gid_t group)
{
	const char *home = doctor->host->home.estate;
	struct bytes command = BYTES_INIT;

	closed_parent_append_repair(home, group, &command);
	if (command.len == 0)
		return false;
	doctor_report(doctor, "rights", result,
	    "The mode of a parent directory doesn't let %s reach the estate in %s. Move the "
	    "estate, or grant search permission with the suggested command",
	    result == DOCTOR_BROKEN ? "you" : "the group", home);
	doctor_append(doctor, bytes_text(&command));
	bytes_done(&command);
	return true;
}

/*
 * Handles a user who set LOCALHSM_HOME, but can't even tell whether the estate exists. Returns true
 * if it reported a finding.
 */
static bool report_hidden_estate(struct doctor *doctor, const struct obstacle *obstacle)
{
	struct stat status;

	if (!doctor_variable(doctor, "LOCALHSM_HOME") ||
	    stat(doctor->host->home.estate, &status) == 0 || errno != EACCES ||
	    stat(obstacle->path, &status) != 0 || status.st_uid == geteuid())
		return false;
	return report_closed_parents(
	    doctor, DOCTOR_BROKEN, group_member(status.st_gid) ? status.st_gid : getegid());
}

/* Reports problems that only affect approvals or other users. Returns true if there are any. */
static bool report_partial_access(struct doctor *doctor)
{
	const char *home = doctor->host->home.estate;
	struct obstacle obstacle = {.number = EACCES};
	struct stat status;

	if (key_files_find_denied(home, obstacle.path)) {
		if (!doctor_report_obstacle(doctor, "rights", DOCTOR_WARNING, &obstacle))
			repair_by_group(doctor, obstacle.path);
		return true;
	}
	return directory_is_shared(home) && stat(home, &status) == 0 &&
	       status.st_uid == geteuid() &&
	       report_closed_parents(doctor, DOCTOR_WARNING, status.st_gid);
}

/*
 * Checks the permissions of the estate's files. Returns true if every existing file is accessible.
 */
static bool check_permissions(struct doctor *doctor, bool is_shared)
{
	static const struct {
		const char *name;
		int mode;
	} files[] = {{"", R_OK | W_OK | X_OK}, {"estate.key", R_OK}, {"estate.shared", R_OK},
	    {"estate.db", R_OK | W_OK}, {"estate.db-wal", R_OK | W_OK},
	    {"estate.db-shm", R_OK | W_OK}, {"estate.lock", R_OK | W_OK}};
	const char *home = doctor->host->home.estate;
	struct obstacle obstacle = {.number = 0};
	char path[PATH_MAX];

	for (size_t i = 0; i < ARRAY_LENGTH(files); i++) {
		(void)snprintf(path, sizeof(path), "%s%s%s", home, i > 0 ? "/" : "", files[i].name);
		if (!doctor_find_obstacle(
			path, files[i].mode & (is_shared ? ~W_OK : ~0), &obstacle))
			continue;
		if (report_hidden_estate(doctor, &obstacle) ||
		    doctor_report_obstacle(doctor, "rights", DOCTOR_BROKEN, &obstacle))
			return false;
		if (obstacle.number == EROFS && file_exists(home))
			repair_by_copy(doctor);
		else if (obstacle.number == EACCES && file_exists(home))
			repair_by_group(doctor, obstacle.path);
		else
			doctor_append(doctor, "export LOCALHSM_HOME=\"$PWD/estate\"");
		return false;
	}
	if (!report_partial_access(doctor))
		doctor_report(
		    doctor, "rights", DOCTOR_OK, "You have permission to access %s", home);
	return true;
}

/*
 * Adds repair steps that create a new estate with 'localhsm up'. If the client configuration is in
 * a custom location, 'localhsm up' doesn't remove the old clusters from it. In that case, we first
 * add steps that remove them. We also add a caution, because the configuration might be in working
 * order, and only LOCALHSM_HOME might be wrong.
 */
static void repair_by_new_estate(struct doctor *doctor)
{
	const struct home *home = &doctor->host->home;
	struct config *config = NULL;
	struct error ignored = ERROR_INIT;

	if (!doctor->host->is_own_client && !doctor->host->is_aws_client &&
	    config_load(home->client, &config, &ignored) == 0) {
		if (!config_is_template(config)) {
			add_sentence(
			    doctor, pool_format(&doctor->pool,
					"The suggested command replaces the clusters in %s",
					config_path(config)));
			add_sentence(doctor, CONFIG_OTHER_ESTATE_HINT);
		}
		for (size_t i = 0; i < config_cluster_count(config); i++) {
			if (config_cluster_id(config, i)[0] == '\0')
				continue;
			doctor_program(doctor, "configure-cli");
			doctor_words(doctor, "remove-cluster");
			quoted_append_option(
			    doctor_command(doctor), "--cluster-id", config_cluster_id(config, i));
		}
	}
	config_free(config);
	doctor_localhsm(doctor, "up");
}

static void repair_key_mode(struct doctor *doctor)
{
	const char *home = doctor->host->home.estate;
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/estate.key", home);
	doctor_step(doctor, "chmod", directory_is_shared(home) ? "660" : "600", path);
}

static void repair_busy(struct doctor *doctor, const struct error *error)
{
	if (error->number > 0)
		bytes_append_format(doctor_command(doctor), "kill %s%d",
		    error->cause == CAUSE_HOLDER_STOPPED ? "-CONT " : "", error->number);
	else
		doctor_localhsm(doctor, "doctor");
}

/* A copy of the estate wouldn't help, because running applications would keep the original. */
static void repair_disk(struct doctor *doctor)
{
	add_sentence(
	    doctor, "If the suggested command shows that the disk is full, free some space");
	doctor_step(doctor, "df", "-h", doctor->host->home.estate);
}

static void repair_database(struct doctor *doctor, const struct error *error)
{
	if (error->code == ERR_DATABASE_LIBRARY && error->cause != CAUSE_NOT_BUILT) {
		doctor_install(doctor, "libpq5", "libpq");
	} else if (error->code == ERR_DATABASE_NO_ESTATE) {
		doctor_localhsm(doctor, "leave", "--yes");
	} else if (error->cause == CAUSE_SCHEMA_OLDER) {
		doctor_localhsm(doctor, "upgrade");
	} else if (error->code == ERR_DATABASE_CONNECT || error->code == ERR_DATABASE_POOLER ||
		   error->code == ERR_DATABASE_ADDRESS) {
		doctor_localhsm(doctor, "join");
		doctor_append(doctor, " <INVITATION> --database <URL>");
	} else {
		/*
		 * We have no repair command for other errors, and their messages already say what
		 * to do. Just suggest running 'localhsm doctor' again after following that advice.
		 */
		doctor_localhsm(doctor, "doctor");
	}
}

static void report_damaged_estate(
    struct doctor *doctor, const char *check, const struct error *error, bool is_shared)
{
	const bool needs_snapshot = is_shared && error->code != ERR_ESTATE_KEY;

	if (is_shared)
		doctor_report(doctor, check, DOCTOR_BROKEN, "%s", error_fact(error).text);
	else
		doctor_report(doctor, check, DOCTOR_BROKEN,
		    "%s. If you have a copy or a snapshot of your estate, restore it. Otherwise, "
		    "run the suggested command to start over with a new estate. The command keeps "
		    "the damaged directory, and renames it with the suffix '.broken'",
		    error_fact(error).text);
	if (needs_snapshot) {
		doctor_localhsm(doctor, "snapshot", "load", "--replace");
		doctor_append(doctor, " <FILE>");
		return;
	}
	doctor_rename_broken(doctor, doctor->host->home.estate);
	if (is_shared) {
		doctor_localhsm(doctor, "join");
		doctor_append(doctor, " <INVITATION>");
	} else {
		repair_by_new_estate(doctor);
	}
}

void doctor_report_unreadable(struct doctor *doctor, const char *check, const struct error *error)
{
	const bool is_shared = doctor->is_shared;
	const enum error_code code = error->code;

	if (code == ERR_ESTATE_KEY || code == ERR_ESTATE_DAMAGED || code == ERR_ESTATE_ALTERED) {
		report_damaged_estate(doctor, check, error, is_shared);
		return;
	}
	doctor_report(doctor, check,
	    is_shared && code == ERR_ESTATE_BUSY ? DOCTOR_WARNING : DOCTOR_BROKEN, "%s",
	    error_fact(error).text);
	if (code == ERR_ESTATE_MISSING)
		repair_by_new_estate(doctor);
	else if (code == ERR_ESTATE_KEY_OPEN)
		repair_key_mode(doctor);
	else if (code == ERR_ESTATE_BUSY)
		repair_busy(doctor, error);
	else if (code == ERR_ESTATE_UNSHARED)
		repair_by_copy(doctor);
	else if (code == ERR_ESTATE_WRITE && !is_shared)
		repair_disk(doctor);
	else
		repair_database(doctor, error);
}

static void open_estate(struct doctor *doctor, const struct share_view *view, struct error *error)
{
	const struct doctor_host *host = doctor->host;
	int rc = error->code != ERR_OK ? (int)error->code
				       : host->open_estate(host->context, &doctor->estate, error);

	if (rc == 0)
		rc = estate_check_writable(
		    doctor->estate, view->is_shared ? SHARED_WAIT_MS : LOCAL_WAIT_MS, error);
	if (rc == 0)
		rc = estate_fault_list(doctor->estate, &doctor->faults, &doctor->n_faults, error);
	if (rc != 0) {
		doctor_report_unreadable(doctor, view->is_shared ? "database" : "estate", error);
		doctor->estate = NULL;
	} else if (view->is_shared) {
		doctor_report(doctor, "database", DOCTOR_OK,
		    "The estate '%s' in database %s is readable and writable. The database schema "
		    "is up to date",
		    view->name, view->server);
	} else {
		doctor_report(doctor, "estate", DOCTOR_OK,
		    "The directory %s is readable and writable", host->home.estate);
	}
}

void doctor_check_estate(struct doctor *doctor)
{
	struct share_view view = {.is_shared = false};
	struct error error = doctor->host->home_error;

	if (error.code != ERR_OK) {
		doctor_report(doctor, "estate", DOCTOR_BROKEN, "%s", error.text);
		doctor_append(doctor, error.code == ERR_SUDO_DROPPED
					  ? "sudo -E localhsm doctor"
					  : "export LOCALHSM_HOME=\"$PWD/estate\"");
		return;
	}
	if (share_describe(doctor->host->home.estate, &view, &error) != 0)
		view.is_shared = error.code != ERR_MEMORY && error.code != ERR_HOME_UNUSABLE;
	doctor->is_shared = view.is_shared;
	if (check_permissions(doctor, view.is_shared))
		open_estate(doctor, &view, &error);
	else
		doctor_report(doctor, "estate", DOCTOR_SKIPPED,
		    "localhsm couldn't load your simulated clusters, because you don't have "
		    "permission to access their files");
	if (view.is_shared)
		doctor_check_database(doctor, &view);
}
