/* Words that the formats of a plan share. */
#ifndef LOCALHSM_LAB_PLAN_WORDS_H
#define LOCALHSM_LAB_PLAN_WORDS_H

#include "lab/plan.h"

/* Selects one of two complete format strings, which the compiler can still check. */
#define BY_COUNT(count, one, many) ((count) == 1 ? (one) : (many))

/* summary.c */

/* True if a backup or an in-place migration also carries the keys that the user excluded. */
bool plan_carries_all_keys(const struct plan *plan);
bool plan_filter_matches_nothing(const struct plan *plan);
/* These functions index the selected keys first, followed by the other keys of the source. */
size_t plan_count_source_keys(const struct plan *plan);
const struct plan_key *plan_source_key(const struct plan *plan, size_t index);
enum key_outcome plan_key_outcome(const struct plan *plan, size_t index);
bool plan_key_is_source_only(const struct plan *plan, size_t index);

/* The JSON name and the prose name of each setting. The array ends with a NULL member. */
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
