/*
 * Declares the queries that status reports use. Free the returned arrays with free(), unless noted
 * otherwise.
 */
#ifndef LOCALHSM_STORE_ROWS_SUMMARY_H
#define LOCALHSM_STORE_ROWS_SUMMARY_H

#include "base/attributes.h"
#include "store/rows/audit.h"
#include "store/rows/estate.h"

/*
 * Lists the tasks that are due at or before the time 'by', sorted by due time. The result is cached
 * for as long as callers pass the same time.
 */
MUST_CHECK int store_task_list(
    struct store *store, int64_t by, struct task_row **rows, size_t *count, struct error *err);

/*
 * Lists up to 'most' recent audit events from all HSMs, newest first. An event is included if it
 * failed, or if its opcode is in the bit mask 'opcodes'.
 */
MUST_CHECK int store_audit_latest(struct store *store, uint64_t opcodes, size_t most,
    struct audit_row **rows, size_t *count, struct error *err);
/* Lists one cluster's successful audit events that match 'opcodes', newest first. */
MUST_CHECK int store_audit_changes(struct store *store, const char *cluster_id, uint64_t opcodes,
    struct audit_row **rows, size_t *count, struct error *err);
/*
 * Gets the audit event that precedes event 'number' in an HSM's log. If 'session' is not 0, the
 * search is limited to events that match both 'session' and 'opcode'.
 */
MUST_CHECK int store_audit_before(struct store *store, int64_t partition, int64_t number,
    int64_t session, int opcode, struct audit_row *row, bool *found, struct error *err);
/*
 * Lists an HSM's successful events, oldest first: those with 'login_opcode' whose login still
 * exists, and all those with 'other_opcode'. The caller must free *rows.
 */
MUST_CHECK int store_audit_of_logins(struct store *store, int64_t partition, int login_opcode,
    int other_opcode, struct audit_row **rows, size_t *count, struct error *err);
/*
 * Lists up to 'most' recent API calls that are not read-only, searching only the last 10,000 calls.
 * Free the result with api_call_rows_free().
 */
MUST_CHECK int store_api_call_latest(
    struct store *store, size_t most, struct api_call_row **rows, size_t *count, struct error *err);

struct kms_region_row {
	char region[REGION_MAX + 1];
	uint64_t aliases;
};
/* Lists the Regions that contain KMS keys, aliases, or custom key stores, sorted by name. */
MUST_CHECK int store_kms_regions(
    struct store *store, struct kms_region_row **rows, size_t *count, struct error *err);

#endif
