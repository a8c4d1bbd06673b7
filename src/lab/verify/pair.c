/*
 * Finds the copy of each key on a cluster. A wrapped key has a new reference, and labels need not
 * be unique. So the rounds go from keys that are equal in everything to those that only look alike,
 * and a key that was changed cannot take the copy of another.
 */
#include "lab/verify/private.h"

#include <stdlib.h>
#include <string.h>

#define NAME_FACTS (FACT(FACT_OWNER) | FACT(ATTR_LABEL))

struct round {
	uint64_t facts;
	enum {
		ANY_KEY,
		CLAIMED_KEY,   /* the one that the CSV names, by the facts that are known of both */
		WITH_MATERIAL, /* keys whose material is shown */
		BRIEF_KEY,     /* keys of which the lists show only the label */
	} among;
};

static const struct round rounds[] = {
    {ALL_FACTS, CLAIMED_KEY},
    {ALL_FACTS & ~ORIGIN_FACTS, ANY_KEY},
    /* Attributes were changed. */
    {NAME_FACTS | KIND_FACTS | MATERIAL_FACTS, CLAIMED_KEY},
    {NAME_FACTS | KIND_FACTS | MATERIAL_FACTS, ANY_KEY},
    /* So was the label. */
    {FACT(FACT_OWNER) | KIND_FACTS | MATERIAL_FACTS, CLAIMED_KEY},
    {FACT(FACT_OWNER) | KIND_FACTS | MATERIAL_FACTS, WITH_MATERIAL},
    /* Another key took its place. */
    {ALL_FACTS & ~ORIGIN_FACTS & ~MATERIAL_FACTS, ANY_KEY},
    {NAME_FACTS | FACT(ATTR_CLASS), ANY_KEY},
    {FACT(ATTR_LABEL), BRIEF_KEY},
};

/* A key that lacks its copy, or one of the destination that is free. */
struct entry {
	const struct key_facts *facts;
	uint64_t compared;
	struct planned_key *planned; /* NULL: of the destination */
	struct key_facts *listed;
};

static void pair(struct planned_key *key, struct key_facts *copy)
{
	key->copy = copy;
	copy->is_paired = true;
}

static int compare_facts(const struct entry *a, const struct entry *b)
{
	for (unsigned fact = 0; fact < FACTS; fact++) {
		const char *one = a->facts->of[fact], *other = b->facts->of[fact];
		int order;

		if (!(a->compared & FACT(fact)) || one == other)
			continue;
		order = one && other ? strcmp(one, other) : (one != NULL) - (other != NULL);
		if (order != 0)
			return order;
	}
	return 0;
}

/* Among equal keys, those of the plan come first. */
static int by_facts(const void *a, const void *b)
{
	const struct entry *one = a, *other = b;
	int order = compare_facts(one, other);

	if (order == 0)
		order = (one->planned == NULL) - (other->planned == NULL);
	if (order == 0)
		order = COMPARE(one->facts->reference, other->facts->reference);
	return order;
}

static bool shows_material(const struct key_facts *facts)
{
	return facts_proof(facts, facts) != NULL;
}

/* The run has compared such a key with the original, and only its CSV tells what it found. */
static bool may_be_earlier_copy(
    const struct verification *verification, const struct key_facts *key)
{
	const struct migration_plan *plan = &verification->plan;
	const struct key_facts *before =
	    FIND_REFERENCE(plan->foreign_keys, plan->n_foreign_keys, key->reference);

	return before && before->may_be_copy && verification->n_claims == 0;
}

static bool is_candidate(
    const struct verification *verification, const struct round *round, const struct key_facts *key)
{
	const bool is_by_material = (round->facts & MATERIAL_FACTS) && shows_material(key);

	if (key->is_paired || facts_are_of_transport_key(key) ||
	    (round->among == WITH_MATERIAL && !is_by_material) ||
	    (round->among == BRIEF_KEY && key->of[ATTR_KEY_TYPE]))
		return false;
	return is_by_material || !verify_was_there(verification, key) ||
	       may_be_earlier_copy(verification, key);
}

static bool lacks_copy(const struct planned_key *key)
{
	return key->must_arrive && !key->copy;
}

static void pair_equal(
    struct verification *verification, const struct round *round, struct entry *entries)
{
	const struct migration_plan *plan = &verification->plan;
	const struct side *side = &verification->destination;
	size_t count = 0, waiting = 0;

	for (size_t i = 0; i < plan->n_keys; i++) {
		struct planned_key *key = &plan->keys[i];

		if (lacks_copy(key))
			entries[count++] = (struct entry){&key->wanted, round->facts, key};
	}
	for (size_t i = 0; count > 0 && i < side->n_keys; i++) {
		struct key_facts *key = &side->keys[i];

		if (is_candidate(verification, round, key))
			entries[count++] = (struct entry){key, round->facts, NULL, key};
	}
	qsort(entries, count, sizeof(*entries), by_facts);
	for (size_t i = 1; i < count; i++) {
		if (compare_facts(&entries[i - 1], &entries[i]) != 0)
			waiting = i;
		else if (entries[i].listed && entries[waiting].planned)
			pair(entries[waiting++].planned, entries[i].listed);
	}
}

static void pair_claimed(const struct verification *verification, const struct round *round)
{
	const struct side *side = &verification->destination;

	for (size_t i = 0; i < verification->plan.n_keys; i++) {
		struct planned_key *key = &verification->plan.keys[i];
		struct key_facts *copy = NULL;
		uint64_t reference = 0;

		if (lacks_copy(key) && key->claim &&
		    read_reference(key->claim->new_reference, &reference))
			copy = FIND_REFERENCE(side->keys, side->n_keys, reference);
		if (copy && !copy->is_paired && !facts_are_of_transport_key(copy) &&
		    !(facts_differing(&key->wanted, copy) & round->facts))
			pair(key, copy);
	}
}

/* After a clone was made, it can give a free reference to a key of its own. */
static void pair_by_reference(const struct verification *verification)
{
	const struct side *side = &verification->destination;

	for (size_t i = 0; i < verification->plan.n_keys; i++) {
		struct planned_key *key = &verification->plan.keys[i];
		struct key_facts *copy =
		    FIND_REFERENCE(side->keys, side->n_keys, key->facts.reference);

		if (!copy || !verify_keeps_reference(&verification->plan, key))
			continue;
		if (key->must_arrive || facts_differing(&key->wanted, copy) == 0)
			pair(key, copy);
	}
}

void verify_pair_keys(struct verification *verification)
{
	struct entry *entries = calloc(
	    verification->plan.n_keys + verification->destination.n_keys + 1, sizeof(*entries));

	if (!entries) {
		verification->pool.failed = true;
		return;
	}
	pair_by_reference(verification);
	for (size_t i = 0; i < ARRAY_LENGTH(rounds); i++) {
		if (rounds[i].among == CLAIMED_KEY)
			pair_claimed(verification, &rounds[i]);
		else
			pair_equal(verification, &rounds[i], entries);
	}
	free(entries);
}

bool verify_keeps_reference(const struct migration_plan *plan, const struct planned_key *key)
{
	if (route_moves(key->route))
		return route_copies(key->route);
	return plan->kind == DESTINATION_IN_PLACE || is_clone(plan);
}

bool verify_was_there(const struct verification *verification, const struct key_facts *key)
{
	const struct migration_plan *plan = &verification->plan;
	const struct key_facts *before =
	    FIND_REFERENCE(plan->foreign_keys, plan->n_foreign_keys, key->reference);

	return before && !(facts_differing(before, key) & (NAME_FACTS | KIND_FACTS));
}
