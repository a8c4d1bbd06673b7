/*
 * A leniency is a request that localhsm accepts by default, although AWS rejects it or might reject
 * it. Strict mode rejects all leniencies. They are listed in leniencies.def.
 *
 * Code calls leniency_allows() or leniency_check() just before it accepts such a request. Only then
 * is the strict mode setting read, through a per-thread callback that the front end installs with
 * host_judge_leniencies().
 *
 * Include this header only from .c files, so that editing leniencies.def rebuilds few files.
 */
#ifndef LOCALHSM_BASE_LENIENCY_H
#define LOCALHSM_BASE_LENIENCY_H

#include "base/attributes.h"

#include <stdbool.h>

struct error;

enum leniency_id {
#define KNOWN(name, what, aws) LENIENCY_##name,
#define DOUBTFUL KNOWN
#include "base/leniencies.def"
#undef DOUBTFUL
#undef KNOWN
	LENIENCY_COUNT
};

struct leniency {
	const char *what, *aws;
};

const struct leniency *leniency_of(enum leniency_id id);

/*
 * Returns true if the caller may accept a request that AWS might reject, and records that for the
 * command history. Returns false in strict mode, and the caller must then fail as AWS would. The
 * decision is written to the client's log in both cases.
 */
MUST_CHECK bool leniency_allows(enum leniency_id id);
/*
 * Like leniency_allows(), but returns 0 or ERR_STRICT. The error's message explains what AWS does.
 * 'err' may be NULL.
 */
MUST_CHECK int leniency_check(enum leniency_id id, struct error *err);
/*
 * Adds a hint to an existing error, to explain that strict mode caused it. Returns the error's
 * code.
 */
int leniency_blame(enum leniency_id id, struct error *err);

/*
 * Returns and clears this thread's last strict mode rejection that no error message has explained
 * yet. Returns NULL if there is none.
 */
const struct leniency *leniency_take_unexplained(void);

/* The format of strict mode's error message. Its arguments are the 'what' and 'aws' fields. */
#define LENIENCY_REFUSAL "Strict mode rejects this. %s %s"

/* A callback that checks the strict mode setting to decide on a request, and logs the decision. */
struct leniency_judge {
	bool (*allows)(void *context, enum leniency_id id);
	void *context;
};

/*
 * An empty callback, with which every request is allowed and nothing is recorded. localhsm uses it
 * for its own operations, such as 'localhsm up'.
 */
#define LENIENCY_NO_JUDGE ((struct leniency_judge){0})

/*
 * Installs this thread's strict mode callback, and returns the previous one. A new thread has no
 * callback.
 */
struct leniency_judge leniency_set_judge(struct leniency_judge judge);
bool leniency_has_judge(void);

#endif
