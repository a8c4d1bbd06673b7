/* Keeps a runbook's earlier plan, which may be the only record of the source before it changed. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_PLAN_HISTORY_H
#define LOCALHSM_COMMANDS_LOCALHSM_PLAN_HISTORY_H

#include "base/attributes.h"

struct error;
struct file_owner;
struct plan;

/*
 * Copies plan.json in the directory to plan-DATE.json if a migration has changed something. DATE
 * is when the earlier plan was written. Call this before new_plan replaces it. If a copy is made,
 * *saved is set to its path, which the caller frees. ERR_FILE_READ, ERR_FILE_WRITE.
 */
MUST_CHECK int plan_history_save(const char *directory, const struct plan *new_plan,
    const struct file_owner *owner, char **saved, struct error *err);

#endif
