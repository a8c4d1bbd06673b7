/*
 * This header declares the internals of the journal (the command history).
 *
 * estate_journal_start() saves a census, which counts the existing resources. While the journal is
 * on, commands add entries, the HSMs write audit events, and the control plane writes notes. Each
 * event and note carries the ID of its entry. estate_journal_read() uses those IDs to match changes
 * to commands, and compares the saved census with a new one.
 */
#ifndef LOCALHSM_ESTATE_JOURNAL_PRIVATE_H
#define LOCALHSM_ESTATE_JOURNAL_PRIVATE_H

#include "base/attributes.h"
#include "estate/private.h"
#include "localhsm/journal.h"

struct note_row;

/* The count of one kind of resource for one user or cluster. */

struct census_item {
	/* The count is in 'tally.after'. 'tally.before' is unused. */
	struct journal_difference tally;
	/* A checksum of the resources, which reveals changes that leave the count equal. */
	uint64_t sum;
};
struct census {
	struct census_item *items; /* Sorted by cluster ID, username, and kind. */
	size_t count;
};
/*
 * Counts the resources of all clusters. Must be called inside a transaction. Call census_done()
 * afterward, even on failure.
 */
MUST_CHECK int census_take(struct estate *estate, struct census *census, struct error *err);
void census_done(struct census *census);
/* These two functions convert a census to and from text. */
void census_print(const struct census *census, struct bytes *out);
MUST_CHECK int census_parse(const char *text, struct census *census, struct error *err);
MUST_CHECK int census_compare(const struct census *before, const struct census *after,
    struct journal_report *report, struct error *err);
/* Returns the total number of HSMs in all clusters. */
uint64_t census_count_hsms(const struct census *census);

/* Events from the audit logs and the control plane's notes (events.c) */

/* The 'group' value for control plane notes, which are never combined. */
#define JOURNAL_GROUP_NOTE (-1)

struct journal_event {
	int64_t entry;     /* ID of the command that caused the event, or 0. */
	size_t order;      /* Position in the order in which the events were read. */
	int group;         /* Events are combined only if they are in the same group. */
	int64_t partition; /* The partition of the HSM that logged the event. */
	size_t repeat;     /* Number of identical events that the same HSM logged earlier. */
	/* 'change.what' is NULL if the event only adds to the duration. */
	struct journal_change change;
	/* Estimated duration on AWS in microseconds, excluding the request itself. */
	int64_t duration;
	int hsms;           /* Number of HSMs added. Negative if HSMs were deleted. */
	int64_t hsms_since; /* For a note, the running total of 'hsms' over all notes so far. */
};
struct journal_events {
	struct journal_event *items;
	size_t count;
};
/*
 * Reads all control plane notes, and the audit events whose number is greater than 'after'. Each
 * change is listed once, with the number of HSMs that applied it. Must be called inside a
 * transaction. Call journal_events_done() afterward, even on failure.
 */
MUST_CHECK int journal_events_read(
    struct estate *estate, int64_t after, struct journal_events *events, struct error *err);
void journal_events_done(struct journal_events *events);
void journal_change_done(struct journal_change *change);

/* The running state of journal_add_duration(), which processes the commands in order. */
struct journal_meter {
	int64_t call_duration;
	int64_t initial_hsms, hsms;
	size_t order; /* The 'order' value of the newest note processed so far. */
};
/*
 * Adds the estimated duration and HSM hours of the next command to the report. 'events' are that
 * command's events.
 */
void journal_add_duration(struct journal_report *report, struct journal_command *command,
    const struct journal_event *events, size_t count, struct journal_meter *meter);

/*
 * Converts a note to an event. 'event' must be zero-initialized, and takes ownership of row->name.
 */
MUST_CHECK int journal_read_note(
    struct note_row *row, struct journal_event *event, struct error *err);

#endif
