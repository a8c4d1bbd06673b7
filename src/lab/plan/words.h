/* Declares the helpers that are shared by the planner and its output formats. */
#ifndef LOCALHSM_LAB_PLAN_WORDS_H
#define LOCALHSM_LAB_PLAN_WORDS_H

#include "lab/plan.h"

/* Selects the singular or plural format string. The compiler can still check both formats. */
#define BY_COUNT(count, one, many) ((count) == 1 ? (one) : (many))

/*
 * Returns true if the plan restores a backup or migrates in place. Both methods always migrate
 * every key.
 */
bool plan_carries_all_keys(const struct plan *plan);
bool plan_filter_matches_nothing(const struct plan *plan);
/*
 * These functions access the source cluster's keys by index. The keys that match --filter come
 * first, followed by all other keys.
 */
size_t plan_count_source_keys(const struct plan *plan);
const struct plan_key *plan_source_key(const struct plan *plan, size_t index);
enum key_outcome plan_key_outcome(const struct plan *plan, size_t index);
bool plan_key_is_source_only(const struct plan *plan, size_t index);

/* The JSON name and the display name of each cluster setting. The last entry has NULL names. */
extern const struct setting_name {
	unsigned shown; /* The setting's bit in enum shown_fact. */
	const char *json_name, *display_name;
} plan_setting_names[];

/*
 * Returns the next IAM action that the migration requires, or NULL after the last action. If
 * 'optional' is true, returns the actions for optional checks instead. Set '*position' to 0 before
 * the first call.
 */
const char *plan_next_action(const struct plan *plan, bool optional, size_t *position);

#endif
