/*
 * This file lists the changes that were made since localhsm started recording commands. It reads
 * them from the HSMs' audit logs and from the records of control plane operations. Each HSM logs a
 * change separately, so matching events are combined into one.
 */
#include "estate/journal/private.h"

#include "base/array.h"
#include "base/error.h"
#include "localhsm/quorum.h"
#include "partition/audit-details.h"
#include "store/rows/audit.h"
#include "store/rows/journal.h"
#include "store/rows/partition.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void journal_change_done(struct journal_change *change)
{
	free(change->name);
	free(change->label);
	free(change->operation);
}

void journal_events_done(struct journal_events *events)
{
	for (size_t i = 0; i < events->count; i++)
		journal_change_done(&events->items[i].change);
	free(events->items);
	*events = (struct journal_events){NULL, 0};
}

static struct journal_event *add(struct journal_events *events)
{
	struct journal_event *grown = array_grow(events->items, events->count, sizeof(*grown));

	if (!grown)
		return NULL;
	events->items = grown;
	grown[events->count] = (struct journal_event){.order = events->count};
	return &grown[events->count++];
}

/* Reading changes from the HSMs' audit logs */

/*
 * Maps an audit opcode to a type of change, so that events from different HSMs can be matched. All
 * opcodes that add a key map to the same type. This is because one HSM logs a new key as created,
 * while the other HSMs log it as copied.
 */
static int group_of(int opcode)
{
	return (AUDIT_KEY_ARRIVALS & AUDIT_BIT(opcode)) ? AUDIT_INSERT_MASKED_OBJECT : opcode;
}

static char *name_quorum(const struct audit_quorum *quorum, const char *username)
{
	char *name = NULL;
	int len =
	    quorum->value > 0
		? asprintf(&name, "%s: %u", quorum_service_name(quorum->service), quorum->value)
		: asprintf(&name, "%s for %s", quorum_service_name(quorum->service), username);

	return len < 0 ? NULL : name;
}

static char *name_key(uint64_t handle)
{
	char *name = NULL;

	return asprintf(&name, "0x%016" PRIx64, handle) < 0 ? NULL : name;
}

/*
 * An iterator over the key labels that were saved for audit events. The labels are in the same
 * order as their events, and the generation of a key pair has two labels.
 */
struct labels {
	const struct note_row *next, *end;
};

/*
 * Returns a copy of the label that the key had at the time of the audit event. If that label wasn't
 * saved, as in earlier localhsm releases, returns the key's current label.
 */
static char *find_label(struct estate *estate, struct labels *labels, const struct audit_row *row,
    uint64_t handle, struct error *err)
{
	struct key_row key;
	bool found = false;
	int rc;

	for (; labels->next < labels->end; labels->next++) {
		const struct note_row *note = labels->next;

		if (note->kind != NOTE_LABEL || note->count < (uint64_t)row->number)
			continue;
		if (note->count == (uint64_t)row->number)
			return strdup(labels->next++->name);
		break;
	}
	rc = store_key_get(estate->store, row->partition, handle, &key, &found, err);
	return rc == 0 ? strdup(found ? key.label : "") : NULL;
}

static int fill(struct estate *estate, struct labels *labels, const struct audit_row *row,
    struct journal_event *event, struct error *err)
{
	struct journal_change *change = &event->change;
	uint64_t handle = audit_key_of(row);
	struct audit_quorum quorum = audit_quorum_unpack(row->public_handle);

	event->entry = row->entry;
	event->group = group_of(row->opcode);
	change->what = audit_opcode_change(row->opcode);
	event->partition = row->partition;
	/* Wrapping a key doesn't modify any HSM, so the number of changed HSMs is 0. */
	change->hsms = row->opcode == AUDIT_WRAP_KEY ? 0 : 1;
	memcpy(change->cluster_id, row->cluster_id, sizeof(change->cluster_id));
	if (audit_opcode_log_type(row->opcode) == AUDIT_KEY_DETAILS) {
		change->name = name_key(handle);
		change->label = find_label(estate, labels, row, handle, err);
	} else {
		change->name =
		    quorum.is_known ? name_quorum(&quorum, row->username) : strdup(row->username);
		change->label = strdup("");
	}
	/* Setting the unactivated admin's password activates the cluster. */
	if (row->opcode == AUDIT_CHANGE_PSWD && row->role == ROLE_UNACTIVATED_ADMIN) {
		change->what = "cluster activated";
		change->hsms = 0;
		event->duration = estate_lag_realistic(LAG_CLUSTER_ACTIVATE);
	}
	if (change->name && change->label)
		return 0;
	return err->code != ERR_OK ? (int)err->code : error_raise(err, ERR_MEMORY);
}

static int read_audit(struct estate *estate, int64_t after, struct labels *labels,
    struct journal_events *events, struct error *err)
{
	struct audit_row *rows = NULL;
	size_t count = 0;
	bool found = false;
	int rc = store_audit_list(estate->store, NULL, NULL, &rows, &count, &found, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct audit_row parts[2];
		size_t n_parts;

		if (rows[i].number <= after || rows[i].response != AUDIT_SUCCESS ||
		    !audit_opcode_change(rows[i].opcode))
			continue;
		n_parts = audit_split(&rows[i], parts);
		for (size_t j = 0; rc == 0 && j < n_parts; j++) {
			struct journal_event *event = add(events);

			rc = event ? fill(estate, labels, &parts[j], event, err)
				   : error_raise(err, ERR_MEMORY);
		}
	}
	free(rows);
	return rc;
}

static int read_notes(
    struct note_row *rows, size_t count, struct journal_events *events, struct error *err)
{
	int64_t hsms = 0;

	for (size_t i = 0; i < count; i++) {
		struct journal_event *event;
		int rc;

		if (rows[i].kind == NOTE_LABEL || rows[i].kind == NOTE_MERGE ||
		    rows[i].kind == NOTE_LACKS)
			continue;
		event = add(events);
		rc = event ? journal_read_note(&rows[i], event, err) : error_raise(err, ERR_MEMORY);
		if (rc != 0)
			return rc;
		hsms += event->hsms;
		event->hsms_since = hsms;
	}
	return 0;
}

/* Combining the audit events that several HSMs logged for the same change */

static int compare_changes(const struct journal_event *x, const struct journal_event *y)
{
	int order = COMPARE(x->entry, y->entry);

	if (order == 0)
		order = strcmp(x->change.cluster_id, y->change.cluster_id);
	if (order == 0)
		order = COMPARE(x->group, y->group);
	return order != 0 ? order : strcmp(x->change.name, y->change.name);
}

static int by_hsm(const void *a, const void *b)
{
	const struct journal_event *x = a, *y = b;
	int order = compare_changes(x, y);

	if (order == 0)
		order = COMPARE(x->partition, y->partition);
	return order != 0 ? order : COMPARE(x->order, y->order);
}

static int by_change(const void *a, const void *b)
{
	const struct journal_event *x = a, *y = b;
	int order = compare_changes(x, y);

	if (order == 0)
		order = COMPARE(x->repeat, y->repeat);
	return order != 0 ? order : COMPARE(x->order, y->order);
}

static int by_order(const void *a, const void *b)
{
	const struct journal_event *x = a, *y = b;

	return x->entry != y->entry ? COMPARE(x->entry, y->entry) : COMPARE(x->order, y->order);
}

/*
 * Assigns consecutive numbers to identical events in one HSM's audit log. Identical events are
 * later combined across HSMs. Without these numbers, a change that was made twice on one HSM would
 * be mistaken for a single change on two HSMs.
 */
static void number_repeats(struct journal_events *events)
{
	qsort(events->items, events->count, sizeof(*events->items), by_hsm);
	for (size_t i = 1; i < events->count; i++) {
		struct journal_event *event = &events->items[i];
		const struct journal_event *last = event - 1;

		if (compare_changes(last, event) == 0 && last->partition == event->partition)
			event->repeat = last->repeat + 1;
	}
}

static bool is_same(const struct journal_event *a, const struct journal_event *b)
{
	return a->group != JOURNAL_GROUP_NOTE && compare_changes(a, b) == 0 &&
	       a->repeat == b->repeat;
}

static void join(struct journal_events *events)
{
	size_t n = 0;

	if (events->count == 0)
		return;
	number_repeats(events);
	qsort(events->items, events->count, sizeof(*events->items), by_change);
	for (size_t i = 0; i < events->count; i++) {
		struct journal_event *event = &events->items[i];
		struct journal_event *last = n > 0 ? &events->items[n - 1] : NULL;

		if (!last || !is_same(last, event)) {
			events->items[n++] = *event;
			continue;
		}
		last->change.hsms += event->change.hsms;
		journal_change_done(&event->change);
	}
	events->count = n;
	qsort(events->items, events->count, sizeof(*events->items), by_order);
}

int journal_events_read(
    struct estate *estate, int64_t after, struct journal_events *events, struct error *err)
{
	struct note_row *notes = NULL;
	size_t count = 0;
	int rc = store_note_list(estate->store, &notes, &count, err);

	if (rc == 0)
		rc = read_notes(notes, count, events, err);
	if (rc == 0)
		rc = read_audit(estate, after,
		    &(struct labels){notes, count > 0 ? notes + count : notes}, events, err);
	if (rc == 0)
		join(events);
	note_rows_free(notes, count);
	return rc;
}
