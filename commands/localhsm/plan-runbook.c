/* The files of a runbook: the scripts, which depend only on the route, and the plan. */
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

enum runbook_contents { ABSENT, CURRENT, UNEDITED, FOREIGN };

struct runbook_script {
	char *path;
	const char *text;
	size_t size;
	enum runbook_contents found;
};

/* Whether a title such as "### Backups [clone cluster]" names the route, or names none. */
static bool is_part_of(const char *title, const char *route)
{
	const char *end = title + strcspn(title, "\n");
	const char *name = memchr(title, '[', (size_t)(end - title));
	size_t len;

	if (!name)
		return true;
	for (name++; name < end; name += len + 1) {
		len = strcspn(name, " ]\n");
		if (len == strlen(route) && memcmp(name, route, len) == 0)
			return true;
	}
	return false;
}

/* Appends the parts of migrate.sh that a kind of destination needs. */
static void append_parts(struct bytes *script, enum destination_kind kind)
{
	static const char new_prefix[] = "new-", next_title[] = "\n### ";
	const char *route = destination_kind_name(kind), *part, *next;

	if (strncmp(route, new_prefix, strlen(new_prefix)) == 0)
		route += strlen(new_prefix);
	for (part = migrate_sh; *part != '\0'; part = next) {
		next = strstr(part, next_title);
		next = next ? next + 1 : part + strlen(part);
		if (is_part_of(part, route))
			bytes_append(script, part, (size_t)(next - part));
	}
}

static bool has_text(const struct bytes *bytes, const char *text, size_t size)
{
	return bytes->len == size && memcmp(bytes_text(bytes), text, size) == 0;
}

/* As a release wrote it, as it is installed, or as it is written for any route. */
static bool is_unedited(const struct bytes *text)
{
	bool found =
	    plan_is_released_script(text) || has_text(text, migrate_sh, strlen(migrate_sh));
	struct bytes script = BYTES_INIT;

	for (enum destination_kind kind = 0; kind <= DESTINATION_KMS && !found; kind++) {
		append_parts(&script, kind);
		found = !bytes_failed(&script) && has_text(text, bytes_text(&script), script.len);
		bytes_clear(&script);
	}
	bytes_done(&script);
	return found;
}

static void look_at(struct runbook_script *script)
{
	struct bytes text = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	struct stat status;

	if (lstat(script->path, &status) != 0)
		script->found = ABSENT;
	else if (file_read_regular(script->path, SCRIPT_MAX, &text, &ignored) != 0)
		script->found = FOREIGN;
	else if (has_text(&text, script->text, script->size))
		script->found = CURRENT;
	else /* Writing would follow a link, perhaps into an installation. */
		script->found = S_ISREG(status.st_mode) && is_unedited(&text) ? UNEDITED : FOREIGN;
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
	struct runbook_script migrate = {.path = path_join(directory, RUNBOOK_SCRIPT)};
	struct runbook_script collect = {
	    path_join(directory, RUNBOOK_COLLECT), collect_sh, strlen(collect_sh)};
	char *path = path_join(directory, RUNBOOK_PLAN);
	struct bytes parts = BYTES_INIT;
	int rc;

	append_parts(&parts, plan->kind);
	migrate.text = bytes_text(&parts);
	migrate.size = parts.len;
	if (migrate.path && collect.path && path && !bytes_failed(&parts)) {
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
	bytes_done(&parts);
	free(migrate.path);
	free(collect.path);
	free(path);
	return rc;
}
