/* Matches the keys of two clusters by their key material. */
#include "lab/compare/private.h"

#include <assert.h>

#define CLASS FACT(ATTR_CLASS)
#define LABEL FACT(ATTR_LABEL)
#define OWNER FACT(FACT_OWNER)

/*
 * If several keys have the same key material, these sets of attributes decide which keys are
 * matched. The strictest set comes first.
 */
static const uint64_t traits[] = {
    KIND_FACTS | LABEL | OWNER | SETTING_FACTS,
    KIND_FACTS | BY_NAME | OWNER | SETTING_FACTS,
    KIND_FACTS | LABEL | OWNER,
    KIND_FACTS | BY_NAME | OWNER,
    KIND_FACTS | LABEL | SETTING_FACTS,
    KIND_FACTS | LABEL,
    KIND_FACTS | OWNER | SETTING_FACTS,
    KIND_FACTS | OWNER,
    KIND_FACTS,
    CLASS | LABEL,
    CLASS,
};

/* If there is too little data to compare the key material, fall back to matching keys by label. */
static const struct key_round label_rounds[] = {
    {KIND_FACTS | BY_NAME | OWNER | SETTING_FACTS, POSSIBLE_MATERIAL},
    {KIND_FACTS | BY_NAME | OWNER, POSSIBLE_MATERIAL},
    {KIND_FACTS | BY_NAME, POSSIBLE_MATERIAL},
};

int compare_read_keys(struct compare *compare, enum side side, struct error *err)
{
	struct inventory *cluster = &compare->sides[side].cluster;

	return cluster->keys ? 0 : inventory_read_keys(cluster, compare->store, err);
}

const struct key_record *compare_record_of(const struct merged_pair *pair, enum side side)
{
	const struct inventory *cluster = &pair->compare->sides[side].cluster;

	assert(pair->merged[side] && cluster->keys);
	return &cluster->keys[pair->merged[side] - cluster->merged_keys.keys];
}

static void pair_by_traits(struct pool *pool, struct key_pairing *pairing, enum material_test test)
{
	for (size_t i = 0; i < ARRAY_LENGTH(traits); i++)
		key_pair_rounds(pool, pairing, &(struct key_round){traits[i], test}, 1);
}

int compare_pair_by_material(struct compare *compare, struct key_pairs *pairs, struct error *err)
{
	const struct inventory *source = &compare->sides[SIDE_SOURCE].cluster;
	const struct inventory *destination = &compare->sides[SIDE_DESTINATION].cluster;
	const struct merged_key *theirs = destination->merged_keys.keys;
	struct pool *pool = &compare->pool;
	struct key_pairing pairing;
	int rc = compare_read_keys(compare, SIDE_SOURCE, err);

	if (rc == 0)
		rc = compare_read_keys(compare, SIDE_DESTINATION, err);
	if (rc != 0)
		return rc;
	pairing = (struct key_pairing){key_slots(pool, source->keys, source->n_keys),
	    key_slots(pool, destination->keys, destination->n_keys), source->n_keys,
	    destination->n_keys};
	pair_by_traits(pool, &pairing, EQUAL_FINGERPRINT);
	if (compare->by_lists) {
		pair_by_traits(pool, &pairing, EQUAL_EVIDENCE);
		key_pair_rounds(pool, &pairing, label_rounds, ARRAY_LENGTH(label_rounds));
	}
	if (!pairing.originals || !pairing.copies || pool->failed)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < source->n_keys; i++) {
		const struct key_slot *copy = pairing.originals[i].partner;

		pairs->items[pairs->count++] = (struct merged_pair){compare,
		    {&source->merged_keys.keys[i], copy ? &theirs[copy - pairing.copies] : NULL}};
	}
	for (size_t i = 0; i < destination->n_keys; i++) {
		if (!pairing.copies[i].partner)
			pairs->items[pairs->count++] =
			    (struct merged_pair){compare, {NULL, &theirs[i]}};
	}
	return 0;
}

int compare_index_keys(struct compare *compare, enum side side, struct error *err)
{
	struct compared_cluster *indexed = &compare->sides[side];
	const struct key_record *keys;
	int rc = compare_read_keys(compare, side, err);

	if (rc != 0 || indexed->index.count > 0)
		return rc;
	keys = indexed->cluster.keys;
	indexed->index.round.material = compare->by_lists ? POSSIBLE_MATERIAL : EQUAL_FINGERPRINT;
	for (size_t i = 0; i < indexed->cluster.n_keys; i++) {
		/*
		 * The index is used to search for possible copies of a key. Omit the destination
		 * keys that a rehearsal copied, because their source keys are already known.
		 */
		if (side == SIDE_SOURCE || keys[i].provenance != PROVENANCE_COPY)
			key_index_add(&compare->pool, &indexed->index, &keys[i]);
	}
	key_index_sort(&indexed->index);
	return pool_check(&compare->pool, err);
}

int compare_find_in_source(struct compare *compare, const struct key_object *key,
    struct key_record *record, const struct key_record **found, struct error *err)
{
	int rc = compare_index_keys(compare, SIDE_SOURCE, err);

	if (rc == 0)
		rc = inventory_describe_key(
		    &compare->sides[SIDE_DESTINATION].cluster, key, compare->store, record, err);
	*found = rc == 0
		     ? key_index_find(&compare->sides[SIDE_SOURCE].index, record, MATCH_SAME, NULL)
		     : NULL;
	return rc;
}
