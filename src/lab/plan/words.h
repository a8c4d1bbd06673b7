/* Words that the formats of a plan share. */
#ifndef LOCALHSM_LAB_PLAN_WORDS_H
#define LOCALHSM_LAB_PLAN_WORDS_H

#include "lab/plan.h"

/* What each kind of note is called on a page. */
extern const char *const plan_note_terms[NOTE_KINDS];

/* For plan->summary. */
void plan_write_summary(struct bytes *out, const struct plan *plan);

/* What the lists of a twin may lack, in JSON and in a sentence. The last has no member. */
extern const struct fact_name {
	unsigned shown; /* enum shown_fact */
	const char *member, *words;
} plan_fact_names[];

/*
 * iam.c: the actions that the run needs, or those without which it only checks less. *position
 * begins as 0. NULL after the last.
 */
const char *plan_next_action(const struct plan *plan, bool optional, size_t *position);

#endif
