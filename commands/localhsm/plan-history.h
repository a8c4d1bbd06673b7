/*
 * Backs up an existing migration plan (plan.json) before it is overwritten. That file may be the
 * only record of the keys and users that the source cluster had before the migration.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_PLAN_HISTORY_H
#define LOCALHSM_COMMANDS_LOCALHSM_PLAN_HISTORY_H

#include "base/attributes.h"

struct error;
struct file_owner;
struct plan;

/*
 * Backs up plan.json as plan-DATE.json if the migration that it describes has already started. DATE
 * is the time when plan.json was written. Call this function before overwriting the file with
 * 'new_plan'.
 *
 * If a copy is created, '*saved' is set to its path, which the caller must free. Returns 0,
 * ERR_FILE_READ, ERR_FILE_WRITE, or ERR_MEMORY.
 */
MUST_CHECK int plan_history_save(const char *directory, const struct plan *new_plan,
    const struct file_owner *owner, char **saved, struct error *err);

#endif
