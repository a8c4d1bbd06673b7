/* The files of a runbook: the plan, collect, and the launcher and modules of the plan's route. */
#include "commands/localhsm/plan-runbook.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "commands/localhsm/plan-history.h"
#include "lab/plan.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SCRIPT_MODE 0777
#define DATA_MODE 0666
#define SCRIPT_MAX (4 << 20) /* bytes; no release has a longer script */

/* The build generates this string from scripts/collect. */
extern const char collect_sh[];

struct runbook {
	const char *directory;
	const char *route;
	const struct file_owner *owner;
	char *package, *launcher, *plan; /* paths */
	struct runbook_file collect;
};

enum file_state { FILE_ABSENT, FILE_CURRENT, FILE_UNEDITED, FILE_FOREIGN };

typedef int file_action(const struct runbook *runbook, const char *path,
    const struct runbook_file *wanted, struct error *err);

static const char *route_of(const struct plan *plan)
{
	static const char prefix[] = "new-";
	const char *kind = destination_kind_name(plan->kind);

	return strncmp(kind, prefix, strlen(prefix)) == 0 ? kind + strlen(prefix) : kind;
}

/* Compares the file at path with the one to be written there. wanted is NULL if there is none. */
static enum file_state inspect(const char *path, const struct runbook_file *wanted)
{
	struct bytes text = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	enum file_state state = FILE_FOREIGN;
	struct stat status;

	if (lstat(path, &status) != 0)
		return FILE_ABSENT;
	if (file_read_regular(path, SCRIPT_MAX, &text, &ignored) == 0) {
		/* A symbolic link is never replaced: it may point into an installation. */
		if (wanted && text.len == wanted->size &&
		    memcmp(text.data, wanted->text, text.len) == 0)
			state = FILE_CURRENT;
		else if (S_ISREG(status.st_mode) && plan_is_unedited_script(&text))
			state = FILE_UNEDITED;
	}
	bytes_done(&text);
	return state;
}

static int apply_to_file(const struct runbook *runbook, const struct runbook_file *file,
    file_action *action, struct error *err)
{
	char *path = path_join(runbook->directory, file->name);
	const int rc = path ? action(runbook, path, file, err) : error_raise(err, ERR_MEMORY);

	free(path);
	return rc;
}

/* Calls action for collect, and then for each of the route's files. */
static int each_wanted_file(const struct runbook *runbook, file_action *action, struct error *err)
{
	int rc = apply_to_file(runbook, &runbook->collect, action, err);

	for (size_t i = 0; i < n_runbook_files && rc == 0; i++) {
		if (strcmp(runbook_files[i].route, runbook->route) == 0)
			rc = apply_to_file(runbook, &runbook_files[i], action, err);
	}
	return rc;
}

static bool is_wanted_module(const struct runbook *runbook, const char *name)
{
	for (size_t i = 0; i < n_runbook_files; i++) {
		const char *module = path_within(RUNBOOK_PACKAGE, runbook_files[i].name);

		if (module && strcmp(runbook_files[i].route, runbook->route) == 0 &&
		    strcmp(module + 1, name) == 0)
			return true;
	}
	return false;
}

/*
 * Calls action for each entry in the package directory that the route doesn't need. Hidden files
 * are skipped, because an interrupted file_write() can leave one, which the next one removes.
 */
static int each_surplus_file(const struct runbook *runbook, file_action *action, struct error *err)
{
	DIR *package = opendir(runbook->package);
	const struct dirent *entry;
	int rc = 0;

	if (!package)
		return 0;
	while (rc == 0 && (entry = readdir(package)) != NULL) {
		char *path;

		if (entry->d_name[0] == '.' || is_wanted_module(runbook, entry->d_name))
			continue;
		path = path_join(runbook->package, entry->d_name);
		rc = path ? action(runbook, path, NULL, err) : error_raise(err, ERR_MEMORY);
		free(path);
	}
	(void)closedir(package);
	return rc;
}

static int reject_foreign(const char *path, struct error *err)
{
	return error_raisef(err, ERR_PLAN,
	    "%s was edited or was not written by localhsm, so the runbook was not written. Move it "
	    "away, or specify another directory with --runbook",
	    path);
}

static int check_replaceable(const struct runbook *runbook UNUSED, const char *path,
    const struct runbook_file *wanted, struct error *err)
{
	return inspect(path, wanted) == FILE_FOREIGN ? reject_foreign(path, err) : 0;
}

/* Fails if writing the runbook would overwrite or delete anything of the user's. */
static int check_directory(const struct runbook *runbook, struct error *err)
{
	struct stat status;
	int rc;

	if (lstat(runbook->package, &status) == 0 && !S_ISDIR(status.st_mode))
		return reject_foreign(runbook->package, err);
	/* Without a launcher beside it, plan.json is presumably some other program's file. */
	if (lstat(runbook->launcher, &status) != 0 && file_exists(runbook->plan))
		return error_raisef(err, ERR_PLAN,
		    "%s exists without a " RUNBOOK_SCRIPT " beside it, so it may not be a "
		    "runbook's plan. Move it away, or specify another directory with --runbook",
		    runbook->plan);
	rc = each_wanted_file(runbook, check_replaceable, err);
	return rc != 0 ? rc : each_surplus_file(runbook, check_replaceable, err);
}

static int make_directory(const char *path, const struct file_owner *owner, struct error *err)
{
	/* ERR_HOME_UNUSABLE has a hint about the estate's directory, which would mislead here. */
	struct error cause = ERROR_INIT;
	int rc = directory_make(path, owner, &cause);

	if (rc == ERR_HOME_UNUSABLE)
		return error_raise(err, ERR_PLAN, cause.text);
	if (rc != 0)
		*err = cause;
	return rc;
}

static int write_file(const struct runbook *runbook, const char *path,
    const struct runbook_file *wanted, struct error *err)
{
	const mode_t mode = path_within(RUNBOOK_PACKAGE, wanted->name) ? DATA_MODE : SCRIPT_MODE;

	if (inspect(path, wanted) == FILE_CURRENT)
		return 0;
	return file_write(path, wanted->text, wanted->size, mode, runbook->owner, err);
}

static int remove_file(const struct runbook *runbook UNUSED, const char *path,
    const struct runbook_file *wanted UNUSED, struct error *err)
{
	if (unlink(path) == 0 || errno == ENOENT)
		return 0;
	return error_raisef(err, ERR_PLAN,
	    "Can't remove %s, which the new plan doesn't need: %s. Remove it, and plan again", path,
	    strerror(errno));
}

/* The plan is put in place last, so that the command can be repeated if it is killed. */
static int write_all(
    const struct runbook *runbook, const struct plan *plan, char **saved_plan, struct error *err)
{
	struct file_draft *draft = NULL;
	int rc = make_directory(runbook->directory, runbook->owner, err);

	if (rc == 0)
		rc = file_draft_begin(runbook->plan, DATA_MODE, runbook->owner, &draft, err);
	if (rc == 0)
		rc = plan_write_file(plan, draft, err);
	if (rc == 0)
		rc = plan_history_save(runbook->directory, plan, runbook->owner, saved_plan, err);
	if (rc == 0)
		rc = make_directory(runbook->package, runbook->owner, err);
	if (rc == 0)
		rc = each_wanted_file(runbook, write_file, err);
	if (rc == 0)
		rc = each_surplus_file(runbook, remove_file, err);
	if (rc == 0)
		return file_draft_end(draft, true, err);
	file_draft_drop(draft);
	return rc;
}

int runbook_write(const char *directory, const struct plan *plan, const struct file_owner *owner,
    char **saved_plan, struct error *err)
{
	const struct runbook runbook = {
	    .directory = directory,
	    .route = route_of(plan),
	    .owner = owner,
	    .package = path_join(directory, RUNBOOK_PACKAGE),
	    .launcher = path_join(directory, RUNBOOK_SCRIPT),
	    .plan = path_join(directory, RUNBOOK_PLAN),
	    .collect = {.name = RUNBOOK_COLLECT,
		.text = (const unsigned char *)collect_sh,
		.size = strlen(collect_sh)},
	};
	int rc;

	*saved_plan = NULL;
	if (runbook.package && runbook.launcher && runbook.plan) {
		rc = check_directory(&runbook, err);
		if (rc == 0)
			rc = write_all(&runbook, plan, saved_plan, err);
	} else {
		rc = error_raise(err, ERR_MEMORY);
	}
	free(runbook.package);
	free(runbook.launcher);
	free(runbook.plan);
	return rc;
}
