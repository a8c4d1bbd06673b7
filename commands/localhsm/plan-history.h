/*
 * Saves an earlier plan.json before it is overwritten. That file may be the only record of the
 * source's keys and users before the migration.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_PLAN_HISTORY_H
#define LOCALHSM_COMMANDS_LOCALHSM_PLAN_HISTORY_H

#include "base/attributes.h"

struct error;
struct file_owner;
struct plan;

/*
 * Copies plan.json to plan-DATE.json if a migration has already changed a cluster. DATE is the time
 * when plan.json was written. Call this function before 'new_plan' replaces the file.
 *
 * If a copy is created, '*saved' is set to its path, which the caller must free. Returns 0,
 * ERR_FILE_READ, ERR_FILE_WRITE, or ERR_MEMORY.
 */
MUST_CHECK int plan_history_save(const char *directory, const struct plan *new_plan,
    const struct file_owner *owner, char **saved, struct error *err);

#endif
