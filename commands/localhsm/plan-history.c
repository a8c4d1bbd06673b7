/* Saves an earlier plan.json under a dated name if a migration has already used that plan. */
#include "commands/localhsm/plan-history.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/time.h"
#include "commands/localhsm/plan-runbook.h"
#include "lab/plan.h"

#include <dirent.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define FILE_MAX ((size_t)1 << 30) /* Maximum file size, in bytes. */
#define PERMISSION_BITS 0666

static bool contains(const struct bytes *text, const char *part)
{
	return memmem(bytes_text(text), text->len, part, strlen(part)) != NULL;
}

/*
 * Returns true if the log records a change to a cluster. The runbook logs "TIME Change N: COMMAND"
 * before each change. To be safe, an unreadable log also counts as a change.
 */
static bool log_has_change(const char *directory, const char *name)
{
	struct bytes log = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	char *path = path_join(directory, name);
	const bool found = !path || file_read_regular(path, FILE_MAX, &log, &ignored) != 0 ||
			   contains(&log, "Z Change ");

	bytes_done(&log);
	free(path);
	return found;
}

/*
 * Returns true if the runbook has changed a cluster, according to its logs in 'directory'. If the
 * runbook's results file exists but its logs don't, the user may have moved the logs, so we assume
 * that a cluster was changed.
 */
static bool has_run_made_changes(const char *directory)
{
	DIR *entries = opendir(directory);
	const struct dirent *entry;
	bool has_change = false, has_log = false, has_results = false;

	if (!entries)
		return true;
	while (!has_change && (entry = readdir(entries)) != NULL) {
		const char *name = entry->d_name;

		if (fnmatch("real-*.log", name, 0) == 0 ||
		    fnmatch("rehearsal-*.log", name, 0) == 0) {
			has_log = true;
			has_change = log_has_change(directory, name);
		} else if (fnmatch("result-*.csv", name, 0) == 0) {
			has_results = true;
		}
	}
	(void)closedir(entries);
	return has_change || (has_results && !has_log);
}

/*
 * Returns true if the earlier plan was to change the cluster's HSM type in place, and the cluster
 * now has the new type. This detects a migration that was done without the runbook, for example in
 * the AWS console.
 */
static bool was_migrated_in_place(const struct bytes *earlier_plan, const struct plan *new_plan)
{
	return new_plan->source.type == HSM_TYPE_HSM2M_MEDIUM &&
	       contains(earlier_plan, "\"kind\": \"in-place\"");
}

/*
 * Returns the first unused path among plan-DATE.json, plan-DATE-2.json, and so on. Returns NULL if
 * memory runs out.
 */
static char *choose_path(const char *directory, time_t written)
{
	struct bytes name = BYTES_INIT;
	char date[TIME_TEXT_SIZE];
	struct stat status;
	char *path = NULL;
	unsigned number = 1;

	(void)time_format(written * USEC_PER_SEC, "%Y%m%dT%H%M%SZ", date);
	do {
		free(path);
		bytes_clear(&name);
		bytes_append_format(&name, "plan-%s", date);
		if (number > 1)
			bytes_append_format(&name, "-%u", number);
		bytes_append_text(&name, ".json");
		path = bytes_failed(&name) ? NULL : path_join(directory, bytes_text(&name));
		number++;
	} while (path && lstat(path, &status) == 0);
	bytes_done(&name);
	return path;
}

static int write_copy(const char *directory, const struct bytes *text, const struct stat *original,
    const struct file_owner *owner, char **saved, struct error *err)
{
	char *path = choose_path(directory, original->st_mtime);
	int rc;

	if (!path)
		return error_raise(err, ERR_MEMORY);
	rc = file_write(
	    path, bytes_text(text), text->len, original->st_mode & PERMISSION_BITS, owner, err);
	if (rc == 0)
		*saved = path;
	else
		free(path);
	return rc;
}

int plan_history_save(const char *directory, const struct plan *new_plan,
    const struct file_owner *owner, char **saved, struct error *err)
{
	char *path = path_join(directory, RUNBOOK_PLAN);
	struct bytes text = BYTES_INIT;
	struct stat status;
	int rc = 0;

	if (!path)
		return error_raise(err, ERR_MEMORY);
	if (stat(path, &status) == 0 && S_ISREG(status.st_mode)) {
		rc = file_read_regular(path, FILE_MAX, &text, err);
		if (rc == 0 &&
		    (was_migrated_in_place(&text, new_plan) || has_run_made_changes(directory)))
			rc = write_copy(directory, &text, &status, owner, saved, err);
	}
	bytes_done(&text);
	free(path);
	return rc;
}
