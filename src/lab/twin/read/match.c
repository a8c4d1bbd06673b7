/* Finds which clusters are clones, and which keys have the same material. */
#include "lab/twin/private.h"

#include <stdlib.h>
#include <string.h>

static int order(uint64_t a, uint64_t b)
{
	return (a > b) - (a < b);
}

static int order_bytes(const struct bytes *a, const struct bytes *b)
{
	if (a->len != b->len)
		return order(a->len, b->len);
	return a->len ? memcmp(a->data, b->data, a->len) : 0;
}

/* Clones */

struct item {
	const struct twin_cluster *cluster;
	struct twin_key *key;
};

/* Keys of all clusters; the caller frees them. NULL: no memory. */
static struct item *list_items(const struct twin *twin, size_t *count)
{
	struct item *items;
	size_t n = 0;

	*count = 0;
	for (size_t i = 0; i < twin->n_clusters; i++)
		n += twin->clusters[i].n_keys;
	items = calloc(n ? n : 1, sizeof(*items));
	for (size_t i = 0; items && i < twin->n_clusters; i++) {
		for (size_t j = 0; j < twin->clusters[i].n_keys; j++)
			items[(*count)++] =
			    (struct item){&twin->clusters[i], &twin->clusters[i].keys[j]};
	}
	return items;
}

static void unite(struct twin *twin, size_t one, size_t other)
{
	for (size_t i = 0; i < twin->n_clusters; i++) {
		if (twin->clusters[i].lineage == other)
			twin->clusters[i].lineage = one;
	}
}

/* Whether the cluster was made from a backup of the other, or both from the same one. */
static bool descends(const struct twin_cluster *cluster, const struct twin_cluster *other)
{
	if (cluster->source_backup_id[0] == '\0')
		return false;
	for (size_t i = 0; i < other->n_backups; i++) {
		if (strcmp(other->backups[i].backup_id, cluster->source_backup_id) == 0)
			return true;
	}
	return strcmp(cluster->source_backup_id, other->source_backup_id) == 0;
}

static int by_identity(const void *a, const void *b)
{
	const struct key_view *one = &((const struct item *)a)->key->view,
			      *other = &((const struct item *)b)->key->view;
	int by = order(one->reference, other->reference);

	if (!by)
		by = order(one->type, other->type);
	return by ? by : memcmp(one->check_value, other->check_value, sizeof(one->check_value));
}

/* Backups are gone after 90 days. What stays is that clones have the same keys under the same
 * references. */
static void find_clones(struct twin *twin, struct item *items, size_t count)
{
	for (size_t i = 0; i < twin->n_clusters; i++)
		twin->clusters[i].lineage = i + 1;
	for (size_t i = 0; i < twin->n_clusters; i++) {
		for (size_t j = 0; j < twin->n_clusters; j++) {
			if (i != j && descends(&twin->clusters[i], &twin->clusters[j]))
				unite(twin, twin->clusters[i].lineage, twin->clusters[j].lineage);
		}
	}
	qsort(items, count, sizeof(*items), by_identity);
	for (size_t i = 1; i < count; i++) {
		if (items[i].key->view.has_check_value && items[i - 1].key->view.has_check_value &&
		    by_identity(&items[i - 1], &items[i]) == 0)
			unite(twin, items[i - 1].cluster->lineage, items[i].cluster->lineage);
	}
}

/* Material */

/* Whether a list shows what tells the key from all others. */
static bool is_public(const struct key_view *view)
{
	return view->modulus.len > 0 || view->ec_point.len > 0;
}

/* Keys that compare as equal have the same material. */
static int by_material(const void *a, const void *b)
{
	const struct item *one = a, *other = b;
	const struct key_view *mine = &one->key->view, *yours = &other->key->view;
	int by = order(mine->type, yours->type);

	if (!by)
		by = order(is_public(mine), is_public(yours));
	if (!by)
		by = order(mine->curve, yours->curve);
	if (!by)
		by = order(mine->modulus_size_bits, yours->modulus_size_bits);
	if (by)
		return by;
	if (is_public(mine)) {
		by = order_bytes(&mine->modulus, &yours->modulus);
		return by ? by : order_bytes(&mine->ec_point, &yours->ec_point);
	}
	by = memcmp(mine->check_value, yours->check_value, sizeof(mine->check_value));
	if (!by)
		by = order(mine->has_check_value, yours->has_check_value);
	if (!by)
		by = order(one->cluster->lineage, other->cluster->lineage);
	/* Of DSA and ML-DSA keys nothing else is shown that both halves have. */
	if (!by && (!mine->has_check_value || (mine->type != KEY_ML_DSA && mine->type != KEY_DSA)))
		by = order(mine->reference, yours->reference);
	return by ? by : order(mine->mldsa_algorithm, yours->mldsa_algorithm);
}

static void number_materials(struct item *items, size_t count)
{
	size_t number = 0;

	qsort(items, count, sizeof(*items), by_material);
	for (size_t i = 0; i < count; i++) {
		number += i == 0 || by_material(&items[i - 1], &items[i]) != 0;
		items[i].key->material = number;
	}
}

void twin_match(struct twin *twin)
{
	size_t count = 0;
	struct item *items = list_items(twin, &count);

	if (!items) {
		twin->no_memory = true;
		return;
	}
	find_clones(twin, items, count);
	number_materials(items, count);
	free(items);
}
