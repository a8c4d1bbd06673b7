/*
 * Determines which keys in the twins must get the same dummy key material. These are the public and
 * private keys of a pair, and all copies of one key.
 */
#include "lab/twin.h"

#include "base/array.h"
#include "base/pool.h"

#include <string.h>

struct shared_key {
	struct key_record record;
	size_t lineage;
	size_t *material;
};

/*
 * Orders keys by type, size, and public key or key check value. The public and private keys of a
 * pair compare as equal.
 */
static int by_evidence(const struct key_record *a, const struct key_record *b)
{
	const struct key_evidence one = key_evidence(a), other = key_evidence(b);
	int order = COMPARE(a->spec.type, b->spec.type);

	if (order == 0)
		order = COMPARE(a->spec.curve, b->spec.curve);
	if (order == 0)
		order = COMPARE(a->spec.mldsa_algorithm, b->spec.mldsa_algorithm);
	if (order == 0)
		order = COMPARE(a->spec.size, b->spec.size);
	return order != 0 ? order
			  : strcmp(one.digits ? one.digits : "", other.digits ? other.digits : "");
}

/* Sorts keys for a twin. Two keys compare as equal if they must get the same dummy key material. */
static int by_material(const void *left, const void *right)
{
	const struct shared_key *a = left, *b = right;
	const struct key_evidence evidence = key_evidence(&a->record);
	int order = by_evidence(&a->record, &b->record);

	if (order != 0 || evidence.is_public)
		return order;
	order = COMPARE(a->lineage, b->lineage);
	/*
	 * Treat a public key and a private key as a pair if their key check values match. DSA and
	 * ML-DSA keys have no other attribute that identifies the pair.
	 */
	if (order != 0 || (evidence.digits && a->record.class != KEY_CLASS_SECRET))
		return order;
	return COMPARE(a->record.reference, b->record.reference);
}

static int by_name(const void *left, const void *right)
{
	const struct shared_key *a = left, *b = right;
	const int order = by_evidence(&a->record, &b->record);

	return order != 0 ? order : key_order(&a->record, &b->record, BY_NAME | FACT(ATTR_CLASS));
}

/*
 * Returns the root of a key's set in a union-find structure. Each set contains keys with the same
 * key material. parents[i] is a lower index in the same set, or i itself if i is the root.
 */
static size_t find_root(size_t *parents, size_t number)
{
	while (parents[number] != number) {
		parents[number] = parents[parents[number]];
		number = parents[number];
	}
	return number;
}

static void join_copies(struct shared_key *items, size_t count, size_t *parents)
{
	array_sort(items, count, sizeof(*items), by_name);
	for (size_t i = 1; i < count; i++) {
		const size_t one = find_root(parents, *items[i - 1].material);
		const size_t other = find_root(parents, *items[i].material);

		if (by_name(&items[i - 1], &items[i]) == 0 &&
		    key_same_material(&items[i - 1].record, &items[i].record, NULL) == MATCH_SAME)
			parents[one > other ? one : other] = one > other ? other : one;
	}
}

static void number_materials(struct pool *pool, struct shared_key *items, size_t count)
{
	size_t *parents = pool_array(pool, count + 1, sizeof(*parents));
	size_t *numbers = pool_array(pool, count + 1, sizeof(*numbers)), n = 0, last = 0;

	if (!parents || !numbers)
		return;
	array_sort(items, count, sizeof(*items), by_material);
	for (size_t i = 0; i < count; i++) {
		n += i == 0 || by_material(&items[i - 1], &items[i]) != 0;
		*items[i].material = parents[n] = n;
	}
	join_copies(items, count, parents);
	for (size_t i = 1; i <= n; i++)
		numbers[i] = parents[i] == i ? ++last : numbers[parents[i]];
	for (size_t i = 0; i < count; i++)
		*items[i].material = numbers[*items[i].material];
}

int twin_number_materials(struct saved_inventory *saved, struct error *err)
{
	struct pool pool = {0};
	struct shared_key *items = NULL;
	size_t count = 0;
	int rc;

	for (size_t i = 0; i < saved->n_clusters; i++) {
		struct listed_cluster *cluster = &saved->clusters[i];

		for (size_t j = 0; j < cluster->n_keys; j++) {
			struct shared_key *item = POOL_ADD(&pool, items, count);

			listed_key_record(&pool, &cluster->keys[j], &item->record);
			item->lineage = cluster->lineage;
			item->material = &cluster->keys[j].material;
		}
	}
	number_materials(&pool, items, count);
	rc = pool_check(&pool, err);
	pool_done(&pool);
	return rc;
}
