/*
 * Pairs the keys of one cluster with their copies in another cluster.
 *
 * An unwrapped copy has a new key reference, and labels need not be unique, so no single value
 * identifies a copy. Keys are therefore matched in several rounds, whose criteria range from strict
 * to loose. Exact matches are paired first, so that a modified key isn't mistakenly paired with the
 * copy of another key.
 */
#include "lab/key/private.h"

#include "base/pool.h"

struct key_slot *key_slots(struct pool *pool, const struct key_record *keys, size_t count)
{
	struct key_slot *slots = pool_array(pool, count, sizeof(*slots));

	for (size_t i = 0; slots && i < count; i++)
		slots[i].key = &keys[i];
	return slots;
}

void key_pair(struct key_slot *original, struct key_slot *copy)
{
	original->partner = copy;
	copy->partner = original;
}

static bool is_unpaired(const struct key_slot *slot)
{
	return slot->key && !slot->partner;
}

/* The state of a search for the copy of one key in the other cluster. */
struct round_search {
	const struct key_pairing *pairing;
	const struct key_round *round;
	size_t original;
};

static bool passes_material_test(
    enum material_test test, const struct key_record *a, const struct key_record *b)
{
	if (test == ANY_MATERIAL || test == EQUAL_FINGERPRINT)
		return true;
	return key_same_material(a, b, NULL) >=
	       (test == SAME_MATERIAL ? MATCH_SAME : MATCH_UNKNOWN);
}

static enum candidate_result check_candidate(
    const struct key_search *search, const struct key_entry *entry)
{
	const struct round_search *current = search->context;
	const struct key_pairing *pairing = current->pairing;

	if (pairing->copies[entry->position].partner)
		return CANDIDATE_PAIRED;
	if (!passes_material_test(current->round->material, search->key, entry->key) ||
	    (pairing->accepts && !pairing->accepts(pairing->context, current->round,
				     current->original, entry->position)))
		return CANDIDATE_REJECTED;
	return CANDIDATE_ACCEPTED;
}

static void run_round(struct pool *pool, struct key_pairing *pairing, const struct key_round *round)
{
	struct key_index index = {*round};
	struct round_search current = {pairing, round};

	while (current.original < pairing->n_originals &&
	       !is_unpaired(&pairing->originals[current.original]))
		current.original++;
	for (size_t i = 0; current.original < pairing->n_originals && i < pairing->n_copies; i++) {
		if (is_unpaired(&pairing->copies[i]) &&
		    (!pairing->offers || pairing->offers(pairing->context, round, i)))
			key_index_add_at(pool, &index, pairing->copies[i].key, i);
	}
	key_index_sort(&index);
	for (; index.count > 0 && current.original < pairing->n_originals; current.original++) {
		struct key_slot *original = &pairing->originals[current.original];
		const struct key_search search = {
		    original->key, round->material, check_candidate, &current};
		const struct key_entry *found =
		    is_unpaired(original) ? key_index_search(&index, &search) : NULL;

		if (found)
			key_pair(original, &pairing->copies[found->position]);
	}
}

void key_pair_rounds(
    struct pool *pool, struct key_pairing *pairing, const struct key_round *rounds, size_t count)
{
	for (size_t i = 0; !pool->failed && i < count; i++) {
		struct pool scratch = {0};

		run_round(&scratch, pairing, &rounds[i]);
		pool->failed = scratch.failed;
		pool_done(&scratch);
	}
}
