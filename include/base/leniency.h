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
 * Decides whether to accept a request that AWS might reject. Normally, notes the request for the
 * command history and returns true. In strict mode, returns false, and the caller must then fail as
 * AWS would. Either decision is written to the client's log.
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
 * Returns the last request that strict mode rejected on this thread, if no error message has
 * mentioned that rejection yet. Otherwise, returns NULL. Each rejection is returned only once.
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
 * Install this value to turn off strict mode checks, so that every request is allowed and none is
 * recorded. It is for operations that don't imitate an AWS tool, such as 'localhsm up'.
 */
#define LENIENCY_NO_JUDGE ((struct leniency_judge){0})

/*
 * Installs this thread's strict mode callback, and returns the previous one. A new thread has no
 * callback.
 */
struct leniency_judge leniency_set_judge(struct leniency_judge judge);
bool leniency_has_judge(void);

#endif
