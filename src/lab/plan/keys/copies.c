/*
 * Finds existing copies of the source's keys on the destination, using the same criteria as
 * the runbook.
 */
#include "lab/plan/private.h"

#define SAME_IDENTITY (BY_NAME | KIND_FACTS | FACT(FACT_OWNER))

/*
 * Source keys are matched with their existing copies on the destination cluster in several passes,
 * one for each row of this table. The last column specifies how similar a copy must be. The
 * strictest pass comes first.
 */
static const struct key_round confirmed_rounds[] = {
    {SAME_IDENTITY, SAME_MATERIAL, COPY_EQUAL},
    {SAME_IDENTITY, SAME_MATERIAL, COPY_UNFINISHED},
    {SAME_IDENTITY, SAME_MATERIAL, COPY_DIFFERENT},
};
static const struct key_round possible_rounds[] = {
    {SAME_IDENTITY | SETTING_FACTS, POSSIBLE_MATERIAL, COPY_POSSIBLE},
    {SAME_IDENTITY, POSSIBLE_MATERIAL, COPY_POSSIBLE},
    {BY_NAME, POSSIBLE_MATERIAL, COPY_POSSIBLE},
};

/*
 * Returns the copy as it will be after the runbook has finished it. The runbook sets 'trusted',
 * 'destroyable', and 'modifiable' last, so an interrupted migration may have left them with their
 * initial values. Keep this function in sync with with_final_attributes() in the runbook.
 */
static struct key_record with_final_attributes(
    const struct key_record *key, const struct key_record *copy)
{
	struct key_record finished = *copy;

	if (key_flag(copy, ATTR_MODIFIABLE)) {
		finished.flags |= key->flags & ~key->presumed & FACT(ATTR_TRUSTED);
		finished.flags &=
		    key->flags | key->presumed | ~(FACT(ATTR_DESTROYABLE) | FACT(ATTR_MODIFIABLE));
	}
	return finished;
}

/*
 * Compares the attributes of a key and its copy. Ignores attributes whose real values are unknown,
 * and attributes that are more restrictive on the copy.
 */
static bool has_other_settings(const struct key_record *key, const struct key_record *copy)
{
	const uint64_t flags = (copy->flags ^ key->flags) & ~(copy->presumed | key->presumed);

	return (flags & SETTING_FACTS & ~key_stricter_facts(key, copy)) != 0 ||
	       key_differences(key, copy, SETTING_FACTS & ~FLAG_FACTS) != 0;
}

static enum copy_state compare_settings(const struct key_record *key, const struct key_record *copy)
{
	/* The operations that a copy may lose depend on its final attributes. */
	const struct key_record finished = with_final_attributes(key, copy);

	if (has_other_settings(key, &finished))
		return COPY_DIFFERENT;
	return has_other_settings(key, copy) ? COPY_UNFINISHED : COPY_EQUAL;
}

static enum copy_state compare_copy(const struct planner *planner, const struct key_record *key,
    const struct key_record *copy, const char **doubt)
{
	const bool are_described = key_is_described(key) && key_is_described(copy);
	/* A key has the same reference in a cluster and in its clones. */
	const bool is_replica =
	    planner->plan->kind == DESTINATION_CLONE && copy->reference == key->reference;
	enum key_match match;

	if (plan_is_transport_key(key))
		return COPY_NONE;
	if (is_replica && inventory_key_is_shared(&planner->source.cluster,
			      (size_t)(key - planner->source.cluster.keys)))
		return COPY_EQUAL;
	if (are_described && key_differences(key, copy, FACT(FACT_OWNER) | KIND_FACTS) != 0)
		return COPY_NONE;
	match = key_same_material(key, copy, doubt);
	if (match == MATCH_DIFFERENT)
		return COPY_NONE;
	return are_described && (match == MATCH_SAME || is_replica) ? compare_settings(key, copy)
								    : COPY_POSSIBLE;
}

/*
 * Returns true if the destination key has a label. The runbook finds copies by label, so it can't
 * recognize an unlabeled key as a copy.
 */
static bool has_label(void *context, const struct key_round *round UNUSED, size_t copy)
{
	const struct planner *planner = context;

	return planner->destination.cluster.keys[copy].label[0] != '\0';
}

static bool is_in_state(void *context, const struct key_round *round, size_t original, size_t copy)
{
	const struct planner *planner = context;

	return compare_copy(planner, &planner->source.cluster.keys[original],
		   &planner->destination.cluster.keys[copy], NULL) == round->purpose;
}

/*
 * Matches source keys with their copies in a cloned cluster. Uses key references instead of labels,
 * because a copy might have been relabeled.
 */
static void pair_replicas(struct planner *planner)
{
	const struct inventory *clone = &planner->destination.cluster;
	struct key_pairing *pairing = &planner->copies;

	for (size_t i = 0; i < pairing->n_originals; i++) {
		const struct key_record *key = pairing->originals[i].key;
		const struct key_record *copy = inventory_key(clone, key->reference);

		if (copy && compare_copy(planner, key, copy, NULL) != COPY_NONE)
			key_pair(&pairing->originals[i], &pairing->copies[copy - clone->keys]);
	}
}

void plan_pair_keys(struct planner *planner)
{
	const struct inventory *from = &planner->source.cluster,
			       *to = &planner->destination.cluster;
	const size_t ours = from->n_keys + from->n_omitted, theirs = to->n_keys + to->n_omitted;
	struct pool *pool = &planner->scratch;

	if (theirs == 0)
		return;
	planner->copies = (struct key_pairing){key_slots(pool, from->keys, ours),
	    key_slots(pool, to->keys, theirs), ours, theirs, has_label, is_in_state, planner};
	if (planner->copies.originals && planner->copies.copies &&
	    planner->plan->kind == DESTINATION_CLONE)
		pair_replicas(planner);
	key_pair_rounds(pool, &planner->copies, confirmed_rounds, ARRAY_LENGTH(confirmed_rounds));
	if (planner->facts.count > 0)
		key_pair_rounds(
		    pool, &planner->copies, possible_rounds, ARRAY_LENGTH(possible_rounds));
}

void plan_find_copy(struct candidate *candidate)
{
	const struct key_slot *originals = candidate->planner->copies.originals;
	const struct key_slot *copy = originals ? originals[candidate->index].partner : NULL;
	struct plan_key *row = candidate->row;

	if (!copy)
		return;
	candidate->counterpart = copy->key;
	candidate->copy =
	    compare_copy(candidate->planner, row->record, copy->key, &candidate->doubt);
	*(candidate->copy == COPY_POSSIBLE ? &row->possible_copy : &row->copy) =
	    copy->key->reference;
}

int plan_step_copy_is_consistent(struct candidate *candidate, struct error *err UNUSED)
{
	if (!candidate->counterpart || !candidate->counterpart->is_inconsistent)
		return 0;
	return DECIDE(candidate, ROUTE_UNDECIDED, NULL,
	    "The matching key on the destination is inconsistent across the destination's "
	    "HSMs. " REPAIR_INCONSISTENCY,
	    candidate->planner->plan->check_command);
}

int plan_step_copy_matches(struct candidate *candidate, struct error *err UNUSED)
{
	const struct key_record *copy = candidate->counterpart;

	if (candidate->copy == COPY_DIFFERENT)
		return DECIDE(candidate, ROUTE_UNDECIDED, NULL,
		    "The destination has a copy of the key, but the copy's attributes, sharing "
		    "settings, or quorum values differ from the original's. Change the copy to "
		    "match the original. If you prefer to leave the copy unchanged, skip this key "
		    "with --leave-key.");
	/* The runbook would find either a changed copy or a duplicate label, and fail. */
	if (candidate->copy == COPY_POSSIBLE && key_is_described(copy) &&
	    compare_settings(candidate->row->record, copy) == COPY_DIFFERENT)
		return DECIDE(candidate, ROUTE_UNDECIDED, NULL,
		    "A possible copy on the destination has different attributes, sharing "
		    "settings, or quorum values. If that key is a copy, change it to match the "
		    "original. Otherwise, change its label, but only if no application searches "
		    "for it.");
	return 0;
}

void plan_list_destination_keys(struct planner *planner)
{
	struct plan_keys *theirs = &planner->plan->destination_keys;

	for (size_t i = 0; i < planner->copies.n_copies; i++) {
		const struct key_slot *copy = &planner->copies.copies[i], *original = copy->partner;

		if (!original ||
		    compare_copy(planner, original->key, copy->key, NULL) == COPY_POSSIBLE)
			*POOL_ADD(&planner->plan->pool, theirs->rows, theirs->count) =
			    (struct plan_key){copy->key,
				.possible_copy = original ? original->key->reference : 0};
	}
}
