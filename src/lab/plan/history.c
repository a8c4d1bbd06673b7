/* Reads the logs and records of earlier runs, and saves the plan that they used. */
#include "lab/plan-history.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/text.h"
#include "base/time.h"
#include "json/json.h"
#include "lab/plan-runbook.h"
#include "lab/plan.h"
#include "localhsm/api.h"
#include "localhsm/logs.h"

#include <dirent.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define FILE_MAX ((size_t)1 << 30) /* Maximum file size, in bytes. */
#define PERMISSION_BITS 0666
/* Each line of a log begins with the time in UTC. A change is logged before it is sent. */
#define LOGGED_CHANGE "Z Change "
#define LOGGED_COMPLETION "Z Exited with status 0\n"

static bool contains(const struct bytes *text, const char *part)
{
	return memmem(bytes_text(text), text->len, part, strlen(part)) != NULL;
}

/* Appends the contents of a file in 'directory'. Returns false if the file can't be read. */
static bool read_in(const char *directory, const char *name, struct bytes *out)
{
	struct error ignored = ERROR_INIT;
	char *path = path_join(directory, name);
	const bool is_read = path && file_read_regular(path, FILE_MAX, out, &ignored) == 0;

	free(path);
	return is_read;
}

struct history {
	bool has_change;
	/* The last real run and rehearsal that made a change, unless a run has completed since. */
	char real[NAME_MAX + 1], rehearsal[NAME_MAX + 1];
};

/* Sorts logs by time. A second log in the same second has a longer name, as in real-TIME-2.log. */
static int compare_logs(const struct dirent **first, const struct dirent **second)
{
	const char *a = (*first)->d_name, *b = (*second)->d_name;
	const bool is_same_second = strncmp(a, b, strcspn(a, "Z") + 1) == 0;
	const int longer = (int)strlen(a) - (int)strlen(b);

	return is_same_second && longer != 0 ? longer : strcmp(a, b);
}

/* To be safe, anything unreadable counts as a change, and so do results whose logs are gone. */
static struct history read_history(const char *directory)
{
	struct dirent **entries = NULL;
	const int count = scandir(directory, &entries, NULL, compare_logs);
	struct history history = {.has_change = count < 0};
	bool has_log = false, has_results = false;

	for (int i = 0; i < count; i++) {
		const char *name = entries[i]->d_name;
		char *run = starts_with(name, "real-") ? history.real : history.rehearsal;
		struct bytes log = BYTES_INIT;

		has_results |= fnmatch("result-*.csv", name, 0) == 0;
		if (fnmatch("real-*.log", name, 0) == 0 ||
		    fnmatch("rehearsal-*.log", name, 0) == 0) {
			has_log = true;
			history.has_change |=
			    !read_in(directory, name, &log) || contains(&log, LOGGED_CHANGE);
		}
		if (contains(&log, LOGGED_COMPLETION))
			run[0] = '\0';
		else if (contains(&log, LOGGED_CHANGE))
			(void)snprintf(run, NAME_MAX + 1, "%.*s", (int)strcspn(name, "."), name);
		bytes_done(&log);
		free(entries[i]);
	}
	free(entries);
	history.has_change |= has_results && !has_log;
	return history;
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
		    (was_migrated_in_place(&text, new_plan) || read_history(directory).has_change))
			rc = write_copy(directory, &text, &status, owner, saved, err);
	}
	bytes_done(&text);
	free(path);
	return rc;
}

const char *plan_history_method(const char *kind)
{
	return starts_with(kind, "new-") ? kind + strlen("new-") : kind;
}

/* Appends the file STATE/ENTRY + 'suffix' for each entry of the state directory that matches. */
static void read_records(
    const char *directory, const char *pattern, const char *suffix, struct bytes *out)
{
	char *state = path_join(directory, "state"), name[PATH_MAX];
	DIR *entries = state ? opendir(state) : NULL;
	const struct dirent *entry;

	while (entries && (entry = readdir(entries)) != NULL) {
		(void)snprintf(name, sizeof(name), "%s%s", entry->d_name, suffix);
		if (fnmatch(pattern, entry->d_name, 0) == 0)
			(void)read_in(state, name, out);
	}
	if (entries)
		(void)closedir(entries);
	free(state);
}

void plan_history_temporary_hsms(const char *directory, struct bytes *out)
{
	bytes_append_char(out, '\n');
	read_records(directory, "re*-*", "/extra-hsm", out);
	bytes_append_char(out, '\n');
}

/* Stops the search with ERR_PLAN at a call whose event ID is in the records. */
static int match_call(void *records, const char *call, struct error *err)
{
	const char *field = strstr(call, "\"eventID\":");
	char id[64];

	if (field && sscanf(field, "\"eventID\": \"%63[^\"]", id) == 1 && contains(records, id))
		return error_raise(err, ERR_PLAN, id);
	return 0;
}

/*
 * Each rehearsal records the ID and time of one API call, which another estate or an earlier
 * snapshot doesn't have. Returns false if there is no record, or if the API log is incomplete.
 */
static bool was_rehearsed_elsewhere(struct estate *estate, const char *directory)
{
	const struct api_log_filter all = {0};
	struct bytes records = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	struct log_gap gap;
	const char *time;
	bool is_absent;

	read_records(directory, "last-call-*", "", &records);
	time = strchr(bytes_text(&records), ' ');
	is_absent = time && api_log_since(estate, &all) / USEC_PER_SEC < strtoll(time, NULL, 10) &&
		    estate_log_gap(estate, 0, &gap, &ignored) == 0 && !gap.exists &&
		    api_log_read(estate, &all, match_call, &records, &ignored) == 0;
	bytes_done(&records);
	return is_absent;
}

static int check_run(const char *directory, const char *run, const char *method, struct error *err)
{
	char name[PATH_MAX], reason[ERROR_TEXT_MAX];
	struct bytes text = BYTES_INIT;
	struct json *plan = NULL;
	const char *earlier;
	int rc = 0;

	/* A run saves its plan next to its log, except in releases before 0.7.0. */
	(void)snprintf(name, sizeof(name), "%s.json", run);
	if (*run && (read_in(directory, name, &text) || read_in(directory, RUNBOOK_PLAN, &text)))
		plan = json_parse(bytes_text(&text), text.len, reason, sizeof(reason));
	earlier = plan_history_method(json_text(json_member(plan, "destination"), "kind"));
	if (*earlier && strcmp(earlier, method) != 0)
		rc = error_raisef(err, ERR_PLAN,
		    "The runbook was not written, because the new plan would change the method of "
		    "an "
		    "unfinished migration from '%s' to '%s' (see %s.log). To finish that "
		    "migration, run the "
		    "directory's " RUNBOOK_SCRIPT
		    " again. To revise its plan, use the original inventory and "
		    "destination. To start a separate migration, specify another directory with "
		    "--runbook",
		    earlier, method, run);
	json_free(plan);
	bytes_done(&text);
	return rc;
}

int plan_history_check_method(
    const char *directory, const struct plan *new_plan, struct estate *estate, struct error *err)
{
	const char *method = plan_history_method(destination_kind_name(new_plan->kind));
	const struct history history = read_history(directory);
	const int rc = check_run(directory, history.real, method, err);

	if (rc != 0 || new_plan->is_from_lists || was_rehearsed_elsewhere(estate, directory))
		return rc;
	return check_run(directory, history.rehearsal, method, err);
}
