/* Determines what happens to each key of the source, and summarizes the result. */
#include "lab/plan/private.h"

#include "base/bytes.h"

bool plan_carries_all_keys(const struct plan *plan)
{
	return plan->kind == DESTINATION_NEW_CLONE || plan->kind == DESTINATION_IN_PLACE;
}

bool plan_filter_matches_nothing(const struct plan *plan)
{
	return plan->n_keys == 0 && plan->total_keys > 0;
}

size_t plan_count_source_keys(const struct plan *plan)
{
	return plan->n_keys + plan->other_keys.count;
}

const struct plan_key *plan_source_key(const struct plan *plan, size_t index)
{
	return index < plan->n_keys ? &plan->keys[index]
				    : &plan->other_keys.rows[index - plan->n_keys];
}

enum key_outcome plan_key_outcome(const struct plan *plan, size_t index)
{
	const struct plan_key *key = plan_source_key(plan, index);
	const enum route route = plan->decisions[key->decision].route;

	if (plan_is_transport_key(key->record))
		return OUTCOME_LEFTOVER;
	if (index < plan->n_keys && key->waiver == WAIVER_NONE) {
		if (route == ROUTE_UNDECIDED)
			return OUTCOME_UNDECIDED;
		return route_moves(route) ? OUTCOME_MIGRATED : OUTCOME_IMPOSSIBLE;
	}
	if (plan_carries_all_keys(plan) || key->copy != 0)
		return OUTCOME_MIGRATED;
	return key->waiver == WAIVER_NONE ? OUTCOME_UNKNOWN : OUTCOME_EXCLUDED;
}

bool plan_key_is_source_only(const struct plan *plan, size_t index)
{
	const enum key_outcome outcome = plan_key_outcome(plan, index);

	return plan->kind != DESTINATION_IN_PLACE && plan_source_key(plan, index)->copy == 0 &&
	       outcome != OUTCOME_MIGRATED && outcome != OUTCOME_LEFTOVER;
}

void plan_count_outcomes(struct plan *plan)
{
	for (size_t i = 0; i < plan_count_source_keys(plan); i++) {
		plan->by_outcome[plan_key_outcome(plan, i)]++;
		plan->n_source_only += plan_key_is_source_only(plan, i);
	}
	plan->n_transport_keys = plan->by_outcome[OUTCOME_LEFTOVER];
	for (size_t i = 0; i < plan->destination_keys.count; i++)
		plan->n_transport_keys +=
		    plan_is_transport_key(plan->destination_keys.rows[i].record);
}

static const char *headline(struct plan *plan)
{
	const size_t total = plan_count_source_keys(plan) - plan->by_outcome[OUTCOME_LEFTOVER];
	const size_t migrated = plan->by_outcome[OUTCOME_MIGRATED];

	if (plan_filter_matches_nothing(plan))
		return "The filter doesn't match any key on the source";
	if (total == 0 && plan->by_outcome[OUTCOME_LEFTOVER] > 0)
		return "The source has no keys to migrate";
	if (total == 0)
		return plan->gaps > 0 ? "The inventory shows no keys on the source"
				      : "The source has no keys";
	return pool_format(&plan->pool,
	    plan->gaps > 0 ? "%zu of %zu %s in the inventory can be migrated"
			   : "%zu of %zu %s can be migrated",
	    migrated, COUNTED(total, "key"));
}

/* Appends a sentence for each risk in the plan. Each sentence is preceded by a space. */
static void describe_risks(const struct plan *plan, struct bytes *out)
{
	const size_t impossible = plan->by_outcome[OUTCOME_IMPOSSIBLE];
	const size_t excluded = plan->by_outcome[OUTCOME_EXCLUDED];
	const size_t undecided = plan->by_outcome[OUTCOME_UNDECIDED];
	const size_t unknown = plan->by_outcome[OUTCOME_UNKNOWN];
	const size_t undecided_users = plan_count_users(plan, ROUTE_UNDECIDED);

	if (plan->gaps > 0)
		bytes_append_text(
		    out, " The plan is incomplete because the inventory is missing data.");
	if (plan->needs_repair)
		bytes_append_text(
		    out, " You must repair the source first, because its HSMs are inconsistent.");
	if (plan->n_transport_keys > 0)
		bytes_append_format(out,
		    " An earlier migration left %zu transport %s behind, which must be deleted.",
		    COUNTED(plan->n_transport_keys, "key"));
	if (impossible > 0)
		bytes_append_format(out, " %zu %s can't be migrated.", COUNTED(impossible, "key"));
	if (excluded > 0)
		bytes_append_format(out, " You excluded %zu %s.", COUNTED(excluded, "key"));
	if (undecided > 0)
		bytes_append_format(out,
		    " The plan can't choose a migration method for %zu %s (marked 'undecided') "
		    "until you fix the reported problems.",
		    COUNTED(undecided, "key"));
	if (undecided_users > 0)
		bytes_append_format(out,
		    " The plan can't choose a migration method for %zu %s until you fix the "
		    "reported problems.",
		    COUNTED(undecided_users, "user"));
	if (unknown > 0)
		bytes_append_format(out,
		    " The inventory is missing details that are needed to migrate %zu %s.",
		    COUNTED(unknown, "key"));
	if (plan->n_source_only > 0)
		bytes_append_format(out,
		    " After the migration, %zu %s will exist only on the source.",
		    COUNTED(plan->n_source_only, "key"));
	if (plan->n_labels_taken > 0)
		bytes_append_format(out,
		    BY_COUNT(plan->n_labels_taken,
			" %zu source key has the same label as a different key on the destination.",
			" %zu source keys have the same labels as different keys on the "
			"destination."),
		    plan->n_labels_taken);
}

void plan_write_summary(struct plan *plan)
{
	struct bytes text = BYTES_INIT;
	const char *risks;

	describe_risks(plan, &text);
	risks = pool_take(&plan->pool, &text);
	plan->headline = headline(plan);
	plan->risks = *risks == ' ' ? risks + 1 : risks;
	plan->summary = pool_format(&plan->pool, "%s.%s", plan->headline, risks);
}
