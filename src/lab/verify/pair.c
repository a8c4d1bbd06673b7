/* Matches each key in the migration plan with its copy on the destination cluster. */
#include "lab/verify/private.h"

#define NAME_FACTS (FACT(FACT_OWNER) | FACT(ATTR_LABEL))
#define NAME_AND_TYPE_FACTS (NAME_FACTS | KIND_FACTS)

enum purpose {
	ANY_KEY,
	/* Match a key only with the copy that the runbook recorded in its results file. */
	KEY_IN_RESULTS,
	/* Match only keys whose label and key reference are their only known attributes. */
	LABEL_ONLY_KEY,
};

/*
 * The matching rounds, from strictest to loosest. Each round considers only keys that earlier
 * rounds didn't match.
 */
static const struct key_round rounds[] = {
    {ALL_FACTS, ANY_MATERIAL, KEY_IN_RESULTS},
    {NAME_AND_TYPE_FACTS | SETTING_FACTS, SAME_MATERIAL},
    /* Match copies whose attributes were changed after the migration. */
    {NAME_AND_TYPE_FACTS | MATERIAL_FACTS, ANY_MATERIAL, KEY_IN_RESULTS},
    {NAME_AND_TYPE_FACTS, SAME_MATERIAL},
    /* Match copies that were relabeled after the migration. */
    {FACT(FACT_OWNER) | KIND_FACTS | MATERIAL_FACTS, ANY_MATERIAL, KEY_IN_RESULTS},
    {FACT(FACT_OWNER) | KIND_FACTS, EQUAL_EVIDENCE},
    /* Match keys whose key material can't be compared. */
    {NAME_AND_TYPE_FACTS | SETTING_FACTS, POSSIBLE_MATERIAL},
    {NAME_AND_TYPE_FACTS, POSSIBLE_MATERIAL},
    /*
     * The last rounds ignore the key material. If someone replaced a migrated key with a different
     * key, these rounds find the replacement, so that it can be reported as a mismatch.
     */
    {ALL_FACTS & ~ORIGIN_FACTS & ~MATERIAL_FACTS, ANY_MATERIAL},
    {NAME_FACTS | FACT(ATTR_CLASS), ANY_MATERIAL},
    {FACT(ATTR_LABEL), ANY_MATERIAL, LABEL_ONLY_KEY},
};

/* The rounds for excluded and unmovable keys whose copies nothing has recorded. */
static const struct key_round waived_rounds[] = {
    {NAME_AND_TYPE_FACTS | SETTING_FACTS, SAME_MATERIAL},
    {NAME_AND_TYPE_FACTS, SAME_MATERIAL},
};

static const struct preexisting_key *find_preexisting(
    const struct verification *verification, const struct key_record *key)
{
	const struct migration_plan *plan = &verification->plan;

	return FIND_REFERENCE(plan->preexisting_keys, plan->n_preexisting_keys, key->reference);
}

static bool is_candidate(void *context, const struct key_round *round, size_t copy)
{
	const struct verification *verification = context;
	const struct key_record *key = &verification->destination.keys[copy];

	if (round->purpose == LABEL_ONLY_KEY && key_knows(key, FACT(ATTR_KEY_TYPE)))
		return false;
	if (round->material == SAME_MATERIAL || round->material == EQUAL_EVIDENCE ||
	    !verify_is_preexisting(verification, key))
		return true;
	/*
	 * The destination already had this key before the migration, so it might not be a copy.
	 * Accept it only if the plan lists it as a possible copy. If the runbook wrote a results
	 * file, rely on that file instead, because the runbook compares the keys.
	 */
	return find_preexisting(verification, key)->may_be_copy &&
	       verification->n_runbook_results == 0;
}

/*
 * Returns the entry in 'pairing' for the destination key with this reference. Returns NULL if the
 * key doesn't exist, is already matched, or is excluded from matching.
 */
static struct key_slot *find_unmatched(
    const struct verify_side *side, const struct key_pairing *pairing, uint64_t reference)
{
	const struct key_record *key = FIND_REFERENCE(side->keys, side->n_keys, reference);
	struct key_slot *slot = key ? &pairing->copies[key - side->keys] : NULL;

	return slot && slot->key && !slot->partner ? slot : NULL;
}

static void pair_by_results(
    const struct verification *verification, struct key_pairing *pairing, uint64_t facts)
{
	for (size_t i = 0; i < pairing->n_originals; i++) {
		const struct runbook_result *runbook_result =
		    verification->plan.keys[i].runbook_result;
		struct key_slot *original = &pairing->originals[i], *copy = NULL;
		uint64_t reference = 0;

		if (original->key && !original->partner && runbook_result &&
		    key_reference_parse(runbook_result->new_reference, &reference, NULL))
			copy = find_unmatched(&verification->destination, pairing, reference);
		if (copy && key_differences(original->key, copy->key, facts) == 0)
			key_pair(original, copy);
	}
}

static bool is_same_or_stricter(const struct key_record *original, const struct key_record *copy)
{
	return key_differences(original, copy, ALL_FACTS & ~key_stricter_facts(original, copy)) ==
	       0;
}

/*
 * A new clone gets every key from the backup, so the name and type identify even a key that has no
 * key check value.
 */
static bool is_restored_copy(const struct migration_plan *plan, const struct key_record *original,
    const struct key_record *copy)
{
	return plan->kind == DESTINATION_NEW_CLONE &&
	       key_differences(original, copy, NAME_AND_TYPE_FACTS | MATERIAL_FACTS) == 0;
}

/*
 * Matches source keys with their copies by key reference, if the migration method preserves
 * references. A cloned cluster can reuse the reference of an unmigrated key for an unrelated key.
 * For an unmigrated key, the key material or the attributes must therefore match too.
 */
static void pair_by_reference(const struct verification *verification, struct key_pairing *pairing)
{
	for (size_t i = 0; i < pairing->n_originals; i++) {
		struct planned_key *key = &verification->plan.keys[i];
		struct key_slot *copy =
		    find_unmatched(&verification->destination, pairing, key->facts.reference);

		pairing->originals[i].key = key->is_required ? &key->wanted : NULL;
		if (!copy || !verify_keeps_reference(&verification->plan, key))
			continue;
		if (key->is_required || is_same_or_stricter(&key->wanted, copy->key) ||
		    is_restored_copy(&verification->plan, &key->wanted, copy->key) ||
		    key_same_material(&key->wanted, copy->key, NULL) == MATCH_SAME)
			key_pair(&pairing->originals[i], copy);
	}
}

/*
 * Prevents two types of destination keys from being matched with migrated keys: transport keys, and
 * existing copies of keys that the plan doesn't migrate. An existing copy is paired directly with
 * its original.
 */
static void exclude_from_matching(
    const struct verification *verification, struct key_pairing *pairing)
{
	const struct verify_side *side = &verification->destination;

	for (size_t i = 0; i < pairing->n_originals; i++) {
		const struct planned_key *key = &verification->plan.keys[i];
		struct key_slot *copy = find_unmatched(side, pairing, key->earlier_copy);
		const enum key_match match =
		    copy ? key_same_material(&key->wanted, copy->key, NULL) : MATCH_DIFFERENT;

		if (key->is_required || match == MATCH_DIFFERENT || pairing->originals[i].partner)
			continue;
		/*
		 * A key that was generated on the destination cluster can't be a copy of the source
		 * key, even if it has the same label.
		 */
		if (!key->is_copy_unconfirmed ||
		    (key_is_described(copy->key) && !copy->key->is_generated) ||
		    (is_clone(&verification->plan) && key->earlier_copy == key->facts.reference))
			key_pair(&pairing->originals[i], copy);
		else
			copy->key = NULL;
	}
	for (size_t i = 0; i < side->n_keys; i++) {
		if (plan_is_transport_key(&side->keys[i]))
			pairing->copies[i].key = NULL;
	}
}

bool verify_may_be_wrapped_copy(const struct key_record *original, const struct key_record *copy)
{
	return !copy->is_generated && key_differences(original, copy, KIND_FACTS) == 0 &&
	       key_same_material(original, copy, NULL) != MATCH_DIFFERENT;
}

static void confirm_copy(struct planned_key *key, const struct key_slot *copy)
{
	key->earlier_copy = copy->key->reference;
	key->is_copy_unconfirmed = false;
}

static void pair_by_record(const struct verification *verification, struct key_pairing *pairing,
    const struct recorded_copy *record)
{
	const struct migration_plan *plan = &verification->plan;
	struct planned_key *key = FIND_REFERENCE(plan->keys, plan->n_keys, record->original);
	struct key_slot *copy = find_unmatched(&verification->destination, pairing, record->copy);
	struct key_slot *original;

	if (!key || key->waiver == WAIVER_NONE)
		return;
	original = &pairing->originals[key - plan->keys];
	if (copy && !original->partner &&
	    verify_may_be_wrapped_copy(key->on_source ? key->on_source : &key->facts, copy->key))
		key_pair(original, copy);
	if (original->partner && original->partner->key &&
	    original->partner->key->reference == record->copy)
		confirm_copy(key, original->partner);
}

/*
 * Finds the copies of excluded and unmovable keys that the plan doesn't show. Keep these rules in
 * sync with scripts/migrate/runbook/earlier_copies.py.
 */
static void pair_waived_keys(struct verification *verification, struct key_pairing *pairing)
{
	struct planned_key *keys = verification->plan.keys;
	struct key_slot *originals = pairing->originals;

	for (size_t i = 0; i < verification->n_recorded_copies; i++)
		pair_by_record(verification, pairing, &verification->recorded_copies[i]);
	for (size_t i = 0; i < pairing->n_originals; i++) {
		const bool is_wanted = keys[i].waiver != WAIVER_NONE && !originals[i].partner &&
				       keys[i].wanted.label[0] != '\0';

		originals[i].key = is_wanted ? &keys[i].wanted : NULL;
	}
	key_pair_rounds(&verification->pool, pairing, waived_rounds, ARRAY_LENGTH(waived_rounds));
	for (size_t i = 0; i < pairing->n_originals; i++) {
		if (originals[i].key && originals[i].partner)
			confirm_copy(&keys[i], originals[i].partner);
	}
}

void verify_pair_keys(struct verification *verification)
{
	const struct migration_plan *plan = &verification->plan;
	const struct verify_side *side = &verification->destination;
	struct pool *pool = &verification->pool;
	struct key_pairing pairing = {pool_array(pool, plan->n_keys, sizeof(struct key_slot)),
	    key_slots(pool, side->keys, side->n_keys), plan->n_keys, side->n_keys, is_candidate,
	    NULL, verification};

	if (!pairing.originals || !pairing.copies)
		return;
	pair_by_reference(verification, &pairing);
	exclude_from_matching(verification, &pairing);
	for (size_t i = 0; i < ARRAY_LENGTH(rounds); i++) {
		if (rounds[i].purpose == KEY_IN_RESULTS)
			pair_by_results(verification, &pairing, rounds[i].facts);
		else
			key_pair_rounds(pool, &pairing, &rounds[i], 1);
	}
	pair_waived_keys(verification, &pairing);
	for (size_t i = 0; i < side->n_keys; i++) {
		const struct key_slot *original = pairing.copies[i].partner;

		side->is_paired[i] = original != NULL;
		if (original)
			plan->keys[original - pairing.originals].copy = &side->keys[i];
	}
}

bool verify_keeps_reference(const struct migration_plan *plan, const struct planned_key *key)
{
	if (route_moves(key->route))
		return route_copies(key->route);
	/*
	 * A key that was copied by wrapping gets a new key reference, even if the destination is a
	 * clone of the source cluster.
	 */
	if (key->earlier_copy != 0 && key->earlier_copy != key->facts.reference &&
	    !key->lacks_attributes)
		return false;
	return is_in_place(plan) || is_clone(plan);
}

bool verify_is_preexisting(const struct verification *verification, const struct key_record *key)
{
	const struct preexisting_key *before = find_preexisting(verification, key);

	return before && key_differences(&before->facts, key, NAME_AND_TYPE_FACTS) == 0;
}
