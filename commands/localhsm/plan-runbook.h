/* Writes the directory of plan --runbook. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_PLAN_RUNBOOK_H
#define LOCALHSM_COMMANDS_LOCALHSM_PLAN_RUNBOOK_H

#include "base/attributes.h"

struct error;
struct file_owner;
struct plan;

#define RUNBOOK_SCRIPT "migrate.sh"
#define RUNBOOK_COLLECT "collect"
#define RUNBOOK_PLAN "plan.json"

/*
 * Makes the directory if needed. It replaces the plan of an earlier runbook, and the scripts of
 * another route or an earlier release, but no other file: ERR_PLAN. ERR_FILE_WRITE.
 */
MUST_CHECK int runbook_write(const char *directory, const struct plan *plan,
    const struct file_owner *owner, struct error *err);

#endif
