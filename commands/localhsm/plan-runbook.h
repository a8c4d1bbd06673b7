/* Writes the migration script and its supporting files for 'plan --runbook'. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_PLAN_RUNBOOK_H
#define LOCALHSM_COMMANDS_LOCALHSM_PLAN_RUNBOOK_H

#include "base/attributes.h"

#include <stddef.h>

struct error;
struct file_owner;
struct plan;

#define RUNBOOK_SCRIPT "migrate.sh"
#define RUNBOOK_PACKAGE "runbook"
#define RUNBOOK_COLLECT "collect"
#define RUNBOOK_PLAN "plan.json"

/*
 * An embedded copy of migrate.sh or one of its Python modules. scripts/migrate/bundle.py generates
 * the table of these files.
 */
struct runbook_file {
	const char *route; /* The type of destination that needs this file, such as "clone". */
	const char *name;  /* The file's path, relative to the output directory. */
	const unsigned char *text;
	size_t size;
};
extern const struct runbook_file runbook_files[];
extern const size_t n_runbook_files;

/*
 * Writes plan.json, the collect script, and the migration script, and creates the directory if
 * necessary. Replaces files that localhsm generated earlier, unless they were edited. If any other
 * file would be overwritten, writes nothing and returns ERR_PLAN. Can also return ERR_FILE_READ or
 * ERR_FILE_WRITE.
 *
 * If an earlier plan was saved (see plan-history.h), '*saved_plan' is set to the path of the saved
 * file, and otherwise to NULL. The caller must free the path, even on failure.
 */
MUST_CHECK int runbook_write(const char *directory, const struct plan *plan,
    const struct file_owner *owner, char **saved_plan, struct error *err);

#endif
