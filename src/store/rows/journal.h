/* Stores the journal: commands, their output, and their changes. Each row is protected by a MAC. */
#ifndef LOCALHSM_STORE_ROWS_JOURNAL_H
#define LOCALHSM_STORE_ROWS_JOURNAL_H

#include "base/attributes.h"
#include "localhsm/journal.h"
#include "store/store.h"

#include <stddef.h>
#include <stdint.h>

/*
 * Sets the ID that identifies the current command in the journal, and returns the previous ID. Pass
 * 0 if no command is running. Subsequent audit events and control plane changes are tagged with
 * this ID.
 */
int64_t store_set_entry(struct store *store, int64_t entry);
/* Returns the ID of the current command in the journal, or 0 if there is none. */
int64_t store_entry(const struct store *store);
/*
 * Tells the store whether the journal is enabled. While it is disabled, store_note_label() does
 * nothing.
 */
void store_set_journaled(struct store *store, bool is_on);
/* Adds a command to the journal, with the current time and the ID from store_set_entry(). */
MUST_CHECK int store_journal_add(
    struct store *store, const struct journal_entry *entry, struct error *err);

struct journal_row {
	int64_t number, entry, at;
	int status, error;
	char *program, *line, *refusal, *answer, *guesses;
};
/*
 * Lists all recorded commands, in the order in which they finished. Free the result with
 * journal_rows_free().
 */
MUST_CHECK int store_journal_list(
    struct store *store, struct journal_row **rows, size_t *count, struct error *err);
void journal_rows_free(struct journal_row *rows, size_t count);
/* Deletes all recorded commands, and the records of what they changed. */
MUST_CHECK int store_journal_clear(struct store *store, struct error *err);
/* Gets the number of the most recent audit event, or 0 if there are no events. */
MUST_CHECK int store_audit_last(struct store *store, int64_t *number, struct error *err);

/*
 * A record in the journal for a change that no HSM audit log shows, such as a control plane
 * operation.
 */
struct note_row {
	int64_t entry;
	int kind;       /* Type of change, which the control plane defines */
	uint64_t count; /* Number of HSMs that the change affected */
	char cluster_id[RESOURCE_ID_MAX + 1];
	char *name;
};
MUST_CHECK int store_note_add(struct store *store, int kind, const char *cluster_id,
    const char *name, uint64_t count, struct error *err);
/*
 * Audit events don't include key labels, so the journal saves each label in a separate record of
 * this type. The record's 'name' field contains the label, and its 'count' field contains the
 * number of the audit event.
 */
#define NOTE_LABEL 1000
/*
 * Saves a key's label in the journal, and links the label to the most recent audit event. Does
 * nothing if the journal is disabled.
 */
MUST_CHECK int store_note_label(struct store *store, const char *label, struct error *err);
/*
 * These record types mark a backup that was taken while the cluster's HSMs were out of sync:
 * - NOTE_MERGE: The backup lacks nothing, because it copied a complete HSM or merged the HSMs.
 * - NOTE_LACKS: The backup copied one HSM, which was missing some objects.
 *
 * The records are stored in the journal. Their 'name' field is a serialized struct backup_origin,
 * and their 'count' field is an enum copy_kind.
 */
#define NOTE_MERGE 1001
#define NOTE_LACKS 1002
MUST_CHECK int store_note_list(
    struct store *store, struct note_row **rows, size_t *count, struct error *err);
void note_rows_free(struct note_row *rows, size_t count);

#endif
