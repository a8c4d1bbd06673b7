/* The token keys of two clusters: which there are, and which of them form pairs. */
#include "base/error.h"
#include "base/ports.h"
#include "lab/compare/private.h"

#include <string.h>

static int reserve_pairs(struct compare *compare, struct key_pairs *pairs, struct error *err)
{
	const size_t most = compare->sides[SIDE_SOURCE].cluster.merged_keys.count +
			    compare->sides[SIDE_DESTINATION].cluster.merged_keys.count;

	pairs->items = pool_array(&compare->pool, most, sizeof(*pairs->items));
	return pool_check(&compare->pool, err);
}

static void pair_by_reference(struct compare *compare, struct key_pairs *pairs)
{
	const struct merged_keys *source = &compare->sides[SIDE_SOURCE].cluster.merged_keys;
	const struct merged_keys *other = &compare->sides[SIDE_DESTINATION].cluster.merged_keys;
	size_t i = 0, j = 0;

	while (i < source->count || j < other->count) {
		struct merged_pair pair = {.compare = compare};
		const struct merged_key *a = i < source->count ? &source->keys[i] : NULL;
		const struct merged_key *b = j < other->count ? &other->keys[j] : NULL;

		if (a && (!b || a->handle <= b->handle)) {
			pair.merged[SIDE_SOURCE] = a;
			i++;
		}
		if (b && (!a || b->handle <= a->handle)) {
			pair.merged[SIDE_DESTINATION] = b;
			j++;
		}
		pairs->items[pairs->count++] = pair;
	}
}

/* A twin is no clone of its original, and a snapshot of this estate holds no such original. */
static int may_be_twins(const struct compare *compare, bool *may, struct error *err)
{
	const struct inventory *source = &compare->sides[SIDE_SOURCE].cluster;
	struct topology_cluster own;
	bool found = false;
	int rc;

	*may = compare->is_apart;
	if (!*may)
		return 0;
	rc = topology_find(compare->store, source->cluster_id, NULL, 0, &own, &found, err);
	if (rc != 0 || !found)
		return rc;
	*may = memcmp(own.lineage, source->lineage, sizeof(own.lineage)) != 0;
	topology_cluster_done(&own);
	return 0;
}

/*
 * Replaces the pairs by reference with pairs by material, except for twins. A twin usually has its
 * original's id. Otherwise it is known by its keys: they have its references, and not its material.
 */
static int pair_unrelated(struct compare *compare, struct error *err)
{
	struct key_pairs pairs = {NULL, 0};
	bool twins = false;
	int rc = may_be_twins(compare, &twins, err);

	compare->has_other_keys =
	    twins && strcmp(compare->sides[SIDE_SOURCE].cluster.cluster_id,
			 compare->sides[SIDE_DESTINATION].cluster.cluster_id) == 0;
	if (rc != 0 || compare->has_other_keys)
		return rc;
	rc = reserve_pairs(compare, &pairs, err);
	if (rc == 0)
		rc = compare_pair_by_material(compare, &pairs, err);
	/* The shorter list has more keys that both sides hold. */
	compare->has_other_keys = twins && compare->pairs.count <= pairs.count;
	if (rc != 0 || compare->has_other_keys)
		return rc;
	compare->pairs = pairs;
	compare->by_material = true;
	return 0;
}

int compare_open_keys(struct compare *compare, struct error *err)
{
	int rc = compare_open_twins(compare, err);

	if (rc == 0)
		rc = reserve_pairs(compare, &compare->pairs, err);
	if (rc != 0)
		return rc;
	pair_by_reference(compare, &compare->pairs);
	rc = compare->clones ? 0 : pair_unrelated(compare, err);
	/* Beside its original, a twin stands for itself. */
	compare->by_lists = compare->by_lists && !compare->has_other_keys;
	return rc;
}

typedef int visit_fn(const struct merged_pair *pair, struct error *err);

static int walk(const struct compare *compare, visit_fn *visit, struct error *err)
{
	const struct key_pairs *pairs = &compare->pairs;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < pairs->count; i++) {
		ports_progress(store_ports(compare->store), "Comparing keys", i, pairs->count);
		rc = visit(&pairs->items[i], err);
	}
	return rc;
}

/* Whether a key of the destination may be deleted to be replicated again. */
static bool may_exchange(const struct compare *compare)
{
	for (size_t i = 0; compare->clones && !compare->is_apart && i < compare->pairs.count; i++) {
		const struct merged_key *a = compare->pairs.items[i].merged[SIDE_SOURCE];
		const struct merged_key *b = compare->pairs.items[i].merged[SIDE_DESTINATION];

		if (a && b && (a->version != b->version || b->differs))
			return true;
	}
	return false;
}

int compare_keys(struct compare *compare, struct error *err)
{
	int rc = may_exchange(compare) ? walk(compare, compare_count_missing, err) : 0;

	compare->found->by_material = compare->by_material;
	compare->found->paired_keys = compare->sides[SIDE_SOURCE].cluster.merged_keys.count +
				      compare->sides[SIDE_DESTINATION].cluster.merged_keys.count - compare->pairs.count;
	return rc == 0 ? walk(compare, compare_merged_pair, err) : rc;
}
