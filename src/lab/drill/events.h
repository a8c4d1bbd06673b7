/* Reads TRIAL_EVENTS, the log in which the tested command's processes record their calls. */
#ifndef LOCALHSM_LAB_DRILL_EVENTS_H
#define LOCALHSM_LAB_DRILL_EVENTS_H

#include "lab/drill.h"

struct event {
	enum trial_event type;
	long process, thread, session;
	const char *program, *text; /* These strings are valid only during the visit. */
};

typedef void event_fn(void *context, const struct event *event);
/*
 * Calls 'visit' for each event in the file 'path', starting at the byte '*offset'. It then advances
 * the offset, so that a later call visits only the new events. Fails with ERR_RUN, also
 * if a library of another version wrote an event that can't be parsed.
 */
MUST_CHECK int events_read(
    const char *path, long *offset, event_fn *visit, void *context, struct error *err);
/* Returns the library that an event of the type EVENT_LIBRARY names. */
enum trial_library event_library(const struct event *event);

/* Counts how often each text has occurred, such as an error or a type of operation. */
struct tallies {
	struct tally {
		const char *text;
		unsigned count;
	} *items;
	size_t count;
	unsigned total;
};
/* Returns the new count of this text. */
unsigned tallies_add(struct pool *pool, struct tallies *tallies, const char *text);
unsigned tallies_get(const struct tallies *tallies, const char *text);
/* Lists the most frequent errors with their counts. This function reorders 'errors'. */
const char *tallies_describe_errors(struct pool *pool, struct tallies *errors);

#endif
