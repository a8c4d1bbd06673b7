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

/* Without a key check value, only the owner tells the namesakes of different users apart. */
static int by_name(const void *left, const void *right)
{
	const struct shared_key *a = left, *b = right;
	const int order = by_evidence(&a->record, &b->record);
	const uint64_t owner = key_evidence(&a->record).digits ? 0 : FACT(FACT_OWNER);

	return order != 0 ? order
			  : key_order(&a->record, &b->record, BY_NAME | FACT(ATTR_CLASS) | owner);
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

/*
 * Returns true if keys with the same name are generic secrets that might all be copies of one key.
 * Within a cluster and its clones, such copies would have the same key reference.
 */
static bool may_be_copies(const struct shared_key *keys, size_t count)
{
	for (const struct shared_key *a = keys; a < keys + count; a++) {
		for (const struct shared_key *b = keys; b < a; b++) {
			if ((a->lineage == b->lineage && *a->material != *b->material) ||
			    key_same_material(&a->record, &b->record, NULL) != MATCH_UNKNOWN)
				return false;
		}
	}
	return keys->record.spec.type == KEY_GENERIC_SECRET;
}

/* Joins keys with the same name. Returns true if it had to assume that they are copies. */
static bool join_namesakes(const struct shared_key *keys, size_t count, size_t *parents)
{
	const bool assumes_copies = may_be_copies(keys, count);
	bool has_assumed = false;

	for (size_t i = 1; i < count; i++) {
		const size_t one = find_root(parents, *keys[i - 1].material);
		const size_t other = find_root(parents, *keys[i].material);

		has_assumed |= assumes_copies && one != other;
		if (assumes_copies ||
		    key_same_material(&keys[i - 1].record, &keys[i].record, NULL) == MATCH_SAME)
			parents[one > other ? one : other] = one > other ? other : one;
	}
	return has_assumed;
}

static void join_copies(
    struct saved_inventory *saved, struct shared_key *items, size_t count, size_t *parents)
{
	bool has_assumed = false;

	array_sort(items, count, sizeof(*items), by_name);
	for (size_t first = 0, end = 1; end <= count; end++) {
		if (end == count || by_name(&items[first], &items[end]) != 0) {
			has_assumed |= join_namesakes(&items[first], end - first, parents);
			first = end;
		}
	}
	if (has_assumed)
		reader_note(saved, NULL, "generic secret keys",
		    "the inventory has no key check values for these keys, so localhsm assumes "
		    "that keys in different clusters are copies if they have the same owner, "
		    "label, and length. A real migration compares their key material instead");
}

static void number_materials(
    struct saved_inventory *saved, struct pool *pool, struct shared_key *items, size_t count)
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
	join_copies(saved, items, count, parents);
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
	number_materials(saved, &pool, items, count);
	rc = pool_check(&pool, err);
	pool_done(&pool);
	return rc;
}
