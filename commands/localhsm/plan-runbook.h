/* Writes the directory for plan --runbook. */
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

/* The launcher or a Python module of one route. scripts/migrate/bundle.py generates the table. */
struct runbook_file {
	const char *route; /* the destination kind, without "new-" */
	const char *name;  /* relative to the runbook's directory */
	const unsigned char *text;
	size_t size;
};
extern const struct runbook_file runbook_files[];
extern const size_t n_runbook_files;

/*
 * Writes the plan, collect, and the files of the plan's route, and creates the directory if needed.
 * Unedited files of any route or release are replaced. If any other file is in the way, nothing is
 * written and the error is ERR_PLAN. Other errors are ERR_FILE_READ and ERR_FILE_WRITE.
 *
 * If the earlier plan had to be saved (see plan-history.h), *saved_plan is its new path, which the
 * caller frees, even after an error. Otherwise it is NULL.
 */
MUST_CHECK int runbook_write(const char *directory, const struct plan *plan,
    const struct file_owner *owner, char **saved_plan, struct error *err);

#endif
