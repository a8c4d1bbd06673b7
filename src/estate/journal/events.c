/*
 * What has changed since a journal began, by the audit logs of the HSMs and the notes of the
 * control plane. Each HSM writes down what it took: here that is one change.
 */
#include "estate/journal/private.h"

#include "base/array.h"
#include "base/error.h"
#include "localhsm/quorum.h"
#include "partition/audit-names.h"
#include "store/rows/audit.h"
#include "store/rows/journal.h"
#include "store/rows/partition.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Each note is a change of its own. */
#define GROUP_NOTE (-1)

void journal_change_done(struct journal_change *change)
{
	free(change->name);
	free(change->label);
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

/* Audit logs */

/* One HSM makes a key and the others copy it: that is one arrival. */
static int group_of(int opcode)
{
	switch (opcode) {
	case AUDIT_GENERATE_KEY:
	case AUDIT_GENERATE_KEY_PAIR:
	case AUDIT_CREATE_OBJECT:
	case AUDIT_UNWRAP_KEY:
		return AUDIT_INSERT_MASKED_OBJECT;
	default:
		return opcode;
	}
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

/* That of a key that has gone is not known any more. */
static char *find_label(
    struct estate *estate, const struct audit_row *row, uint64_t handle, struct error *err)
{
	struct key_row key;
	bool found = false;
	int rc = store_key_get(estate->store, row->partition, handle, &key, &found, err);

	return rc == 0 ? strdup(found ? key.label : "") : NULL;
}

static int fill(struct estate *estate, const struct audit_row *row, struct journal_event *event,
    struct error *err)
{
	struct journal_change *change = &event->change;
	uint64_t handle = row->secret_handle ? row->secret_handle : row->public_handle;
	struct audit_quorum quorum = audit_quorum_unpack(row->public_handle);

	event->entry = row->entry;
	event->group = group_of(row->opcode);
	change->what = audit_opcode_change(row->opcode);
	change->hsms = 1;
	memcpy(change->cluster_id, row->cluster_id, sizeof(change->cluster_id));
	if (audit_opcode_log_type(row->opcode) == AUDIT_KEY_DETAILS) {
		change->name = name_key(handle);
		change->label = find_label(estate, row, handle, err);
	} else {
		change->name =
		    quorum.is_known ? name_quorum(&quorum, row->username) : strdup(row->username);
		change->label = strdup("");
	}
	/* Its first password activates a cluster. */
	if (row->opcode == AUDIT_CHANGE_PSWD && row->role == ROLE_UNACTIVATED_ADMIN) {
		change->what = "cluster activated";
		event->lasts = estate_lag_realistic(LAG_CLUSTER_ACTIVATE);
	}
	if (change->name && change->label)
		return 0;
	return err->code != ERR_OK ? (int)err->code : error_raise(err, ERR_MEMORY);
}

static int read_audit(
    struct estate *estate, int64_t after, struct journal_events *events, struct error *err)
{
	struct audit_row *rows = NULL;
	size_t count = 0;
	bool found = false;
	int rc = store_audit_list(estate->store, NULL, NULL, &rows, &count, &found, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct journal_event *event;

		if (rows[i].number <= after || rows[i].response != AUDIT_SUCCESS ||
		    !audit_opcode_change(rows[i].opcode))
			continue;
		event = add(events);
		rc = event ? fill(estate, &rows[i], event, err) : error_raise(err, ERR_MEMORY);
	}
	free(rows);
	return rc;
}

static int read_notes(struct estate *estate, struct journal_events *events, struct error *err)
{
	struct note_row *rows = NULL;
	size_t count = 0;
	int rc = store_note_list(estate->store, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct journal_event *event = add(events);

		rc = event ? journal_read_note(&rows[i], event, err) : error_raise(err, ERR_MEMORY);
		if (event)
			event->group = GROUP_NOTE;
	}
	note_rows_free(rows, count);
	return rc;
}

/* One change of several HSMs */

static int by_change(const void *a, const void *b)
{
	const struct journal_event *x = a, *y = b;
	int order = (x->entry > y->entry) - (x->entry < y->entry);

	if (order == 0)
		order = strcmp(x->change.cluster_id, y->change.cluster_id);
	if (order == 0)
		order = (x->group > y->group) - (x->group < y->group);
	if (order == 0)
		order = strcmp(x->change.name, y->change.name);
	return order != 0 ? order : (x->order > y->order) - (x->order < y->order);
}

static int by_order(const void *a, const void *b)
{
	const struct journal_event *x = a, *y = b;

	if (x->entry != y->entry)
		return x->entry < y->entry ? -1 : 1;
	return (x->order > y->order) - (x->order < y->order);
}

/* A second password for a user within one command is a change of its own, on the same HSMs: it is
 * told with the first. */
static bool is_same(const struct journal_event *a, const struct journal_event *b)
{
	return a->group != GROUP_NOTE && a->entry == b->entry && a->group == b->group &&
	       strcmp(a->change.cluster_id, b->change.cluster_id) == 0 &&
	       strcmp(a->change.name, b->change.name) == 0;
}

static void join(struct journal_events *events)
{
	size_t n = 0;

	if (events->count == 0)
		return;
	qsort(events->items, events->count, sizeof(*events->items), by_change);
	for (size_t i = 0; i < events->count; i++) {
		struct journal_event *event = &events->items[i];
		struct journal_event *last = n > 0 ? &events->items[n - 1] : NULL;

		if (!last || !is_same(last, event)) {
			events->items[n++] = *event;
			continue;
		}
		last->change.hsms++;
		journal_change_done(&event->change);
	}
	events->count = n;
	qsort(events->items, events->count, sizeof(*events->items), by_order);
}

int journal_events_read(
    struct estate *estate, int64_t after, struct journal_events *events, struct error *err)
{
	int rc = read_notes(estate, events, err);

	if (rc == 0)
		rc = read_audit(estate, after, events, err);
	if (rc == 0)
		join(events);
	return rc;
}
