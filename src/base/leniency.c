/*
 * Decides whether to accept a request that AWS might reject. Each thread can install a callback
 * that makes this decision. Without a callback, the request is accepted.
 */
#include "base/leniency.h"

#include "base/diagnostic.h"
#include "base/error.h"
#include "base/guess.h"

static const struct leniency leniencies[LENIENCY_COUNT] = {
#define DOUBTFUL(name, what, aws) {what, aws},
#include "base/leniencies.def"
};

static thread_local struct leniency_judge current;
static thread_local const struct leniency *unexplained;

const struct leniency *leniency_of(enum leniency_id id)
{
	return &leniencies[id];
}

struct leniency_judge leniency_set_judge(struct leniency_judge judge)
{
	const struct leniency_judge previous = current;

	current = judge;
	return previous;
}

bool leniency_has_judge(void)
{
	return current.allows != NULL;
}

bool leniency_allows(enum leniency_id id)
{
	struct leniency_judge judge;
	bool is_allowed;

	if (!current.allows)
		return true;
	/*
	 * The strict mode callback reads the configuration, and that code can call this function
	 * again. To prevent infinite recursion, uninstall the callback while it runs.
	 */
	judge = leniency_set_judge(LENIENCY_NO_JUDGE);
	is_allowed = judge.allows(judge.context, id);
	leniency_set_judge(judge);
	if (is_allowed)
		guess_record_leniency(id);
	else
		unexplained = &leniencies[id];
	return is_allowed;
}

int leniency_check(enum leniency_id id, struct error *err)
{
	if (leniency_allows(id))
		return 0;
	if (err)
		unexplained = NULL;
	error_raisef(err, ERR_STRICT, LENIENCY_REFUSAL, leniencies[id].what, leniencies[id].aws);
	if (err && diagnostic_path())
		error_set_hint(err, STRICT_FIX);
	return ERR_STRICT;
}

int leniency_blame(enum leniency_id id, struct error *err)
{
	if (!err)
		return ERR_STRICT;
	unexplained = NULL;
	error_advise(err, LENIENCY_REFUSAL " %s", leniencies[id].what, leniencies[id].aws,
	    diagnostic_path() ? STRICT_FIX
			      : "To turn off strict mode, run 'localhsm set strict off'.");
	return (int)err->code;
}

const struct leniency *leniency_take_unexplained(void)
{
	const struct leniency *leniency = unexplained;

	unexplained = NULL;
	return leniency;
}
