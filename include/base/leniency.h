/*
 * A leniency is a request that localhsm accepts by default, although AWS might reject it. The
 * leniencies are listed in leniencies.def, and strict mode rejects all of them.
 *
 * Call leniency_allows() or leniency_check() just before accepting such a request. Those functions
 * read the strict mode setting through a per-thread callback, which each program installs with
 * host_judge_leniencies().
 *
 * Include this header only from .c files, so that editing leniencies.def rebuilds few files.
 */
#ifndef LOCALHSM_BASE_LENIENCY_H
#define LOCALHSM_BASE_LENIENCY_H

#include "base/attributes.h"

struct error;

enum leniency_id {
#include "generated/leniency-ids.inc"
	LENIENCY_COUNT
};

struct leniency {
	const char *what, *aws;
};

/* Returns the static description of a request that localhsm accepts but AWS might reject. */
const struct leniency *leniency_of(enum leniency_id id);

/*
 * Decides whether to accept a request that AWS might reject, and logs the decision. By default,
 * returns true and records the request in the journal. In strict mode, returns false. The caller
 * must then fail the request as AWS would.
 */
MUST_CHECK bool leniency_allows(enum leniency_id id);
/*
 * Decides whether to accept a request that AWS might reject. Returns 0 by default. In strict mode,
 * returns ERR_STRICT with a message that explains what AWS does. 'err' may be NULL.
 */
MUST_CHECK int leniency_check(enum leniency_id id, struct error *err);
/*
 * Adds a hint to an existing error, to explain that strict mode caused it. Returns the error's
 * code.
 */
int leniency_blame(enum leniency_id id, struct error *err);

/*
 * Returns a description of the last request that strict mode rejected on this thread, so that the
 * caller can explain the rejection to the user. Returns NULL if there is no such request, or if an
 * error message has already explained it. Each rejection is returned only once.
 */
const struct leniency *leniency_take_unexplained(void);

/*
 * The format of strict mode's error message. The first argument describes what localhsm normally
 * accepts, and the second describes what AWS does.
 */
#define LENIENCY_REFUSAL "Strict mode rejects this. %s %s"

/*
 * A callback that decides whether to accept a request that AWS might reject. It checks the strict
 * mode setting, and logs its decision.
 */
struct leniency_judge {
	bool (*allows)(void *context, enum leniency_id id);
	void *context;
};

/*
 * Pass this value to leniency_set_judge() to turn off strict mode checks on this thread. Requests
 * that AWS might reject are then accepted without being recorded. Commands that have no AWS
 * equivalent, such as 'localhsm up', run this way.
 */
#define LENIENCY_NO_JUDGE ((struct leniency_judge){0})

/*
 * Installs this thread's strict mode callback, and returns the previous one. A new thread has no
 * callback.
 */
struct leniency_judge leniency_set_judge(struct leniency_judge judge);
bool leniency_has_judge(void);

#endif
