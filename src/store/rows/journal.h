/*
 * Stores the journal, which is the history of commands, their output, and their changes. Each row
 * is protected by a MAC.
 */
#ifndef LOCALHSM_STORE_ROWS_JOURNAL_H
#define LOCALHSM_STORE_ROWS_JOURNAL_H

#include "base/attributes.h"
#include "localhsm/journal.h"
#include "store/store.h"

#include <stddef.h>
#include <stdint.h>

/*
 * Sets the journal entry ID for subsequent audit events and notes, which links them to the command
 * that caused them. Pass 0 for no entry. Returns the previous ID.
 */
int64_t store_set_entry(struct store *store, int64_t entry);
int64_t store_entry(const struct store *store);
/*
 * Tells the store whether command recording is on. store_note_label() does nothing while it is off.
 */
void store_set_journaled(struct store *store, bool is_on);
/* Records a command in the journal, with the current entry ID and time. */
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
/* Deletes all recorded commands and their notes. */
MUST_CHECK int store_journal_clear(struct store *store, struct error *err);
/* Gets the number of the most recent audit event, or 0 if there are no events. */
MUST_CHECK int store_audit_last(struct store *store, int64_t *number, struct error *err);

/*
 * A journal note, which records a change that no HSM audit log contains, such as a control plane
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
 * The note type that records a key's label, because audit events don't include labels. In such a
 * note, 'name' is the label, and 'count' is the number of the audit event.
 */
#define NOTE_LABEL 1000
/*
 * Records the label of the key in the most recent audit event. Does nothing while command recording
 * is off.
 */
MUST_CHECK int store_note_label(struct store *store, const char *label, struct error *err);
/*
 * Note types that record a restore from a backup of inconsistent HSMs. NOTE_MERGE means that the
 * backup merged the HSMs, and NOTE_LACKS means that it is missing objects. In these notes, 'name'
 * is the serialized struct backup_origin, and 'count' is an enum copy_kind.
 */
#define NOTE_MERGE 1001
#define NOTE_LACKS 1002
MUST_CHECK int store_note_list(
    struct store *store, struct note_row **rows, size_t *count, struct error *err);
void note_rows_free(struct note_row *rows, size_t count);

#endif
