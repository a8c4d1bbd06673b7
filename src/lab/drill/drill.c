/* The results of a drill. */
#include "lab/drill.h"

const char *drill_verdict_name(enum drill_verdict verdict)
{
	static const char *const names[DRILL_VERDICTS] = {
	    "same", "recovered", "stuck", "silent", "lost"};

	return names[verdict];
}

const char *drill_difference_name(enum drill_difference_kind kind)
{
	static const char *const names[END_KINDS] = {
	    "lost", "missing", "doubled", "left-over", "inconsistent", "changed"};

	return names[kind];
}

void drill_done(struct drill *drill)
{
	pool_done(&drill->pool);
	*drill = (struct drill){.n_trials = 0};
}
