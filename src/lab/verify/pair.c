/* Finds the copy of each key on a cluster. */
#include "lab/verify/private.h"

#define NAME_FACTS (FACT(FACT_OWNER) | FACT(ATTR_LABEL))
#define NAMESAKE (NAME_FACTS | KIND_FACTS)

enum purpose {
	ANY_KEY,
	CLAIMED_KEY, /* the one that the CSV names, by the facts that are known of both */
	BRIEF_KEY,   /* keys of which the lists show only the label */
};

static const struct key_round rounds[] = {
    {ALL_FACTS, ANY_MATERIAL, CLAIMED_KEY},
    {NAMESAKE | SETTING_FACTS, SAME_MATERIAL},
    /* Attributes were changed. */
    {NAMESAKE | MATERIAL_FACTS, ANY_MATERIAL, CLAIMED_KEY},
    {NAMESAKE, SAME_MATERIAL},
    /* So was the label. */
    {FACT(FACT_OWNER) | KIND_FACTS | MATERIAL_FACTS, ANY_MATERIAL, CLAIMED_KEY},
    {FACT(FACT_OWNER) | KIND_FACTS, ALIKE_MATERIAL},
    /* The lists show too little of the material. */
    {NAMESAKE | SETTING_FACTS, POSSIBLE_MATERIAL},
    {NAMESAKE, POSSIBLE_MATERIAL},
    /* Another key took its place. */
    {ALL_FACTS & ~ORIGIN_FACTS & ~MATERIAL_FACTS, ANY_MATERIAL},
    {NAME_FACTS | FACT(ATTR_CLASS), ANY_MATERIAL},
    {FACT(ATTR_LABEL), ANY_MATERIAL, BRIEF_KEY},
};

static const struct foreign_key *find_foreign(
    const struct verification *verification, const struct key_record *key)
{
	const struct migration_plan *plan = &verification->plan;

	return FIND_REFERENCE(plan->foreign_keys, plan->n_foreign_keys, key->reference);
}

static bool is_candidate(void *context, const struct key_round *round, size_t copy)
{
	const struct verification *verification = context;
	const struct key_record *key = &verification->destination.keys[copy];

	if (round->purpose == BRIEF_KEY && key_knows(key, FACT(ATTR_KEY_TYPE)))
		return false;
	if (round->material == SAME_MATERIAL || round->material == ALIKE_MATERIAL ||
	    !verify_was_there(verification, key))
		return true;
	/* The run has compared such a key with the original, and only its CSV tells what it found.
	 */
	return find_foreign(verification, key)->may_be_copy && verification->n_claims == 0;
}

/* NULL if the destination has no such key, or it is paired or left out. */
static struct key_slot *find_free(
    const struct verify_side *side, const struct key_pairing *pairing, uint64_t reference)
{
	const struct key_record *key = FIND_REFERENCE(side->keys, side->n_keys, reference);
	struct key_slot *slot = key ? &pairing->copies[key - side->keys] : NULL;

	return slot && slot->key && !slot->partner ? slot : NULL;
}

static void pair_claimed(
    const struct verification *verification, struct key_pairing *pairing, uint64_t facts)
{
	for (size_t i = 0; i < pairing->n_originals; i++) {
		const struct claim *claim = verification->plan.keys[i].claim;
		struct key_slot *original = &pairing->originals[i], *copy = NULL;
		uint64_t reference = 0;

		if (original->key && !original->partner && claim &&
		    read_reference(claim->new_reference, &reference))
			copy = find_free(&verification->destination, pairing, reference);
		if (copy && key_differences(original->key, copy->key, facts) == 0)
			key_pair(original, copy);
	}
}

/* After a clone was made, it can give a free reference to a key of its own. */
static void pair_by_reference(const struct verification *verification, struct key_pairing *pairing)
{
	for (size_t i = 0; i < pairing->n_originals; i++) {
		const struct planned_key *key = &verification->plan.keys[i];
		struct key_slot *copy =
		    find_free(&verification->destination, pairing, key->facts.reference);

		pairing->originals[i].key = key->must_arrive ? &key->wanted : NULL;
		if (copy && verify_keeps_reference(&verification->plan, key) &&
		    (key->must_arrive ||
			key_differences(&key->wanted, copy->key,
			    ALL_FACTS & ~key_stricter_facts(&key->wanted, copy->key)) == 0))
			key_pair(&pairing->originals[i], copy);
	}
}

/*
 * Neither a transport key nor the copy of a key that does not move can stand for a key that does.
 * Such a copy is still judged, unless the user has waived its key.
 */
static void leave_out(const struct verification *verification, struct key_pairing *pairing)
{
	const struct verify_side *side = &verification->destination;

	for (size_t i = 0; i < pairing->n_originals; i++) {
		const struct planned_key *key = &verification->plan.keys[i];
		struct key_slot *copy = find_free(side, pairing, key->earlier_copy);
		const enum key_match match =
		    copy ? key_same_material(&key->wanted, copy->key, NULL) : MATCH_DIFFERENT;

		if (key->must_arrive || match == MATCH_DIFFERENT || pairing->originals[i].partner)
			continue;
		/* A namesake that an HSM has generated is a replacement, and no copy. */
		if (key->route < ROUTES && key->waiver != WAIVER_USER &&
		    (!key->may_be_other ||
			(key_is_described(copy->key) && !copy->key->is_generated)))
			key_pair(&pairing->originals[i], copy);
		else
			copy->key = NULL;
	}
	for (size_t i = 0; i < side->n_keys; i++) {
		if (plan_is_transport_key(&side->keys[i]))
			pairing->copies[i].key = NULL;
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
	leave_out(verification, &pairing);
	for (size_t i = 0; i < ARRAY_LENGTH(rounds); i++) {
		if (rounds[i].purpose == CLAIMED_KEY)
			pair_claimed(verification, &pairing, rounds[i].facts);
		else
			key_pair_rounds(pool, &pairing, &rounds[i], 1);
	}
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
	/* A key can also have been wrapped into a clone. */
	if (key->earlier_copy != 0 && key->earlier_copy != key->facts.reference && !key->is_unseen)
		return false;
	return is_in_place(plan) || is_clone(plan);
}

bool verify_was_there(const struct verification *verification, const struct key_record *key)
{
	const struct foreign_key *before = find_foreign(verification, key);

	return before && key_differences(&before->facts, key, NAMESAKE) == 0;
}
