/*
 * This header declares the internals of the journal.
 *
 * estate_journal_start() counts the existing resources, and saves the counts as a struct census.
 * While the journal is on, each command adds an entry to it. HSMs record their changes as audit
 * events, and the control plane records its changes as notes. Each event and note contains the ID
 * of the command that caused it.
 *
 * estate_journal_read() uses those IDs to match changes to commands. It also compares the saved
 * resource counts with the current ones.
 */
#ifndef LOCALHSM_ESTATE_JOURNAL_PRIVATE_H
#define LOCALHSM_ESTATE_JOURNAL_PRIVATE_H

#include "base/attributes.h"
#include "estate/private.h"
#include "localhsm/journal.h"

struct note_row;

/* The count of one kind of resource for one user or cluster. */

struct census_item {
	/*
	 * Identifies the cluster, the user, and the type of resource being counted. The count
	 * itself is in 'tally.after'. 'tally.before' is unused.
	 */
	struct journal_difference tally;
	/* A checksum of the resources, which detects changes that don't affect their count. */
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
/* These two functions convert a set of resource counts (a census) to and from text. */
void census_print(const struct census *census, struct bytes *out);
MUST_CHECK int census_parse(const char *text, struct census *census, struct error *err);
MUST_CHECK int census_compare(const struct census *before, const struct census *after,
    struct journal_report *report, struct error *err);
/* Returns the total number of HSMs in all clusters. */
uint64_t census_count_hsms(const struct census *census);

/* Reading changes from the HSMs' audit logs and from the control plane's records (events.c) */

/*
 * The value of journal_event.group for a control plane change, such as CreateHsm. Each such change
 * is recorded only once, so these events don't need to be deduplicated across HSMs.
 */
#define JOURNAL_GROUP_NOTE (-1)

struct journal_event {
	int64_t entry; /* ID of the command that caused the event, or 0. */
	size_t order;  /* Position in the order in which the events were read. */
	/*
	 * The type of change, which is an audit opcode or JOURNAL_GROUP_NOTE. Events from different
	 * HSMs are combined only if they have the same type.
	 */
	int group;
	int64_t partition; /* The partition of the HSM that logged the event. */
	size_t repeat;     /* Number of identical events that the same HSM logged earlier. */
	/*
	 * The change to report. 'change.what' is NULL if the event isn't listed in the report and
	 * only affects the estimated duration.
	 */
	struct journal_change change;
	/*
	 * Estimated time that the change would take on AWS, in microseconds. This excludes the time
	 * to send the request.
	 */
	int64_t duration;
	int hsms; /* Number of HSMs added. Negative if HSMs were deleted. */
	/*
	 * Net number of HSMs added since localhsm started recording commands, including any that
	 * this event added. It is set only for control plane events, such as CreateHsm.
	 */
	int64_t hsms_since;
};
struct journal_events {
	struct journal_event *items;
	size_t count;
};
/*
 * Reads all recorded control plane changes, and the audit events whose sequence number is greater
 * than 'after'. Each change is listed once, with the number of HSMs that applied it. Must be called
 * inside a transaction. Call journal_events_done() afterward, even on failure.
 */
MUST_CHECK int journal_events_read(
    struct estate *estate, int64_t after, struct journal_events *events, struct error *err);
void journal_events_done(struct journal_events *events);
void journal_change_done(struct journal_change *change);

/* The state that journal_add_duration() keeps from one command to the next. */
struct journal_meter {
	int64_t call_duration;
	int64_t initial_hsms, hsms;
	/* Position (journal_event.order) of the newest control plane event processed so far. */
	size_t order;
};
/*
 * Estimates how long a recorded command would take on AWS and how many HSM hours it would use, and
 * adds both to the report. 'events' lists the changes that the command made. Call this for each
 * command in order.
 */
void journal_add_duration(struct journal_report *report, struct journal_command *command,
    const struct journal_event *events, size_t count, struct journal_meter *meter);

/*
 * Converts a stored control plane change to a struct journal_event. 'event' must be
 * zero-initialized. Ownership of row->name passes to the event.
 */
MUST_CHECK int journal_read_note(
    struct note_row *row, struct journal_event *event, struct error *err);

#endif
