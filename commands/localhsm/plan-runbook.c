/* The files of a runbook: the scripts, which are always the same, and the plan that they follow. */
#include "commands/localhsm/plan-runbook.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "lab/plan.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define SCRIPT_MODE 0777
#define PLAN_MODE 0666
#define SCRIPT_MAX (1 << 20) /* bytes: no release has a longer one */

/* The build makes these of scripts/migrate and scripts/collect. */
extern const char migrate_sh[], collect_sh[];

enum runbook_contents { ABSENT, CURRENT, RELEASED, FOREIGN };

struct runbook_script {
	char *path;
	const char *text;
	size_t size;
	enum runbook_contents found;
};

static void look_at(struct runbook_script *script)
{
	struct bytes text = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	struct stat status;

	if (lstat(script->path, &status) != 0)
		script->found = ABSENT;
	else if (file_read_regular(script->path, SCRIPT_MAX, &text, &ignored) != 0)
		script->found = FOREIGN;
	else if (text.len == script->size && memcmp(text.data, script->text, text.len) == 0)
		script->found = CURRENT;
	else /* Writing would follow a link, perhaps into an installation. */
		script->found =
		    S_ISREG(status.st_mode) && plan_is_released_script(&text) ? RELEASED : FOREIGN;
	bytes_done(&text);
}

/* The user may have edited a script, or have other files of these names. */
static int check_free(const struct runbook_script *migrate, const struct runbook_script *collect,
    const char *plan, struct error *err)
{
	const char *taken = NULL;

	if (migrate->found == FOREIGN)
		taken = migrate->path;
	else if (migrate->found == ABSENT && file_exists(plan))
		taken = plan;
	else if (collect->found == FOREIGN)
		taken = collect->path;
	if (!taken)
		return 0;
	return error_raisef(err, ERR_PLAN,
	    "%s exists, and is not a runbook's file as this version writes it. Move it away, or "
	    "name another directory with --runbook",
	    taken);
}

static int make_directory(const char *path, const struct file_owner *owner, struct error *err)
{
	/* Its own error is about the estate's directory, and has a hint to match. */
	struct error cause = ERROR_INIT;
	int rc = directory_make(path, owner, &cause);

	if (rc == ERR_HOME_UNUSABLE)
		return error_raise(err, ERR_PLAN, cause.text);
	if (rc != 0)
		*err = cause;
	return rc;
}

static int write_script(
    const struct runbook_script *script, const struct file_owner *owner, struct error *err)
{
	if (script->found == CURRENT)
		return 0;
	return file_write(script->path, script->text, script->size, SCRIPT_MODE, owner, err);
}

/* The scripts come first, so that a run that was killed can be repeated. */
static int write_all(const struct runbook_script *migrate, const struct runbook_script *collect,
    const char *path, const struct plan *plan, const struct file_owner *owner, struct error *err)
{
	struct file_draft *draft = NULL;
	int rc = file_draft_begin(path, PLAN_MODE, owner, &draft, err);

	if (rc == 0)
		rc = plan_write_file(plan, draft, err);
	if (rc == 0)
		rc = write_script(collect, owner, err);
	if (rc == 0)
		rc = write_script(migrate, owner, err);
	if (rc == 0)
		return file_draft_end(draft, true, err);
	file_draft_drop(draft);
	return rc;
}

int runbook_write(const char *directory, const struct plan *plan, const struct file_owner *owner,
    struct error *err)
{
	struct runbook_script migrate = {
	    path_join(directory, RUNBOOK_SCRIPT), migrate_sh, strlen(migrate_sh)};
	struct runbook_script collect = {
	    path_join(directory, RUNBOOK_COLLECT), collect_sh, strlen(collect_sh)};
	char *path = path_join(directory, RUNBOOK_PLAN);
	int rc;

	if (migrate.path && collect.path && path) {
		look_at(&migrate);
		look_at(&collect);
		rc = check_free(&migrate, &collect, path, err);
	} else {
		rc = error_raise(err, ERR_MEMORY);
	}
	if (rc == 0)
		rc = make_directory(directory, owner, err);
	if (rc == 0)
		rc = write_all(&migrate, &collect, path, plan, owner, err);
	free(migrate.path);
	free(collect.path);
	free(path);
	return rc;
}
