/*
 * Reads what earlier runs left in a runbook's directory, so that a new plan doesn't mistake their
 * changes for the user's. Also backs up the existing plan (plan.json), which may be the only record
 * of the keys and users that the source cluster had before the migration.
 */
#ifndef LOCALHSM_LAB_PLAN_HISTORY_H
#define LOCALHSM_LAB_PLAN_HISTORY_H

#include "base/attributes.h"

struct bytes;
struct error;
struct estate;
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

/*
 * Returns ERR_PLAN if 'new_plan' would change the method of an unfinished migration. A rehearsal
 * counts only if it ran in 'estate', and never for a plan from an inventory.
 */
MUST_CHECK int plan_history_check_method(
    const char *directory, const struct plan *new_plan, struct estate *estate, struct error *err);

/* Appends a line with "ID" or "ADDRESS TIME" for each temporary HSM, between two empty lines. */
void plan_history_temporary_hsms(const char *directory, struct bytes *out);

/* Returns the migration method of a destination kind, such as "clone" for "new-clone". */
const char *plan_history_method(const char *kind);

#endif
