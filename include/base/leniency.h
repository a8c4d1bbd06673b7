/*
 * The leniencies of leniencies.def. The code that is lenient asks here, at the moment when it would
 * accept what AWS does not. Only then is the estate's setting read, by the judge that the front end
 * has given the thread: see host_judge_leniencies. Include this header only in .c files.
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
 * Whether the caller may be lenient. If so, the leniency is recorded for the journal. If not, the
 * caller refuses as AWS would. The client's log names it in both cases.
 */
MUST_CHECK bool leniency_allows(enum leniency_id id);
/* The same as 0 or ERR_STRICT, whose text says what AWS does. err may be NULL. */
MUST_CHECK int leniency_check(enum leniency_id id, struct error *err);
/* After AWS's own error was raised: its hint names strict mode as the cause. Returns its code. */
int leniency_blame(enum leniency_id id, struct error *err);

/* The last leniency that this thread was refused without an error that says so; NULL: none. */
const struct leniency *leniency_take_unexplained(void);

/* The format of the rejection message. Its arguments are a leniency's 'what' and 'aws'. */
#define LENIENCY_REFUSAL "Strict mode rejects this. %s %s"

/* Reads the setting, and writes the log. */
struct leniency_judge {
	bool (*allows)(void *context, enum leniency_id id);
	void *context;
};

/* Allows everything, and nothing is recorded: for localhsm's own work, such as that of 'up'. */
#define LENIENCY_NO_JUDGE ((struct leniency_judge){0})

/* Sets the judge of this thread, which has none at first. Returns the previous one. */
struct leniency_judge leniency_set_judge(struct leniency_judge judge);
bool leniency_has_judge(void);

#endif
