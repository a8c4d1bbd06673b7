/* Finds which clusters are clones, and which keys have the same material. */
#include "lab/lists/private.h"

#include "base/array.h"

#include <stdlib.h>
#include <string.h>

static int order_bytes(const struct bytes *a, const struct bytes *b)
{
	if (a->len != b->len)
		return COMPARE(a->len, b->len);
	return a->len ? memcmp(a->data, b->data, a->len) : 0;
}

/* Clones */

struct item {
	const struct listed_cluster *cluster;
	struct listed_key *key;
};

/* Keys of all clusters; the caller frees them. NULL: no memory. */
static struct item *list_items(const struct lists *lists, size_t *count)
{
	struct item *items;
	size_t n = 0;

	*count = 0;
	for (size_t i = 0; i < lists->n_clusters; i++)
		n += lists->clusters[i].n_keys;
	items = calloc(n ? n : 1, sizeof(*items));
	for (size_t i = 0; items && i < lists->n_clusters; i++) {
		for (size_t j = 0; j < lists->clusters[i].n_keys; j++)
			items[(*count)++] =
			    (struct item){&lists->clusters[i], &lists->clusters[i].keys[j]};
	}
	return items;
}

static void unite(struct lists *lists, size_t one, size_t other)
{
	for (size_t i = 0; i < lists->n_clusters; i++) {
		if (lists->clusters[i].lineage == other)
			lists->clusters[i].lineage = one;
	}
}

/* Whether the cluster was made from a backup of the other, or both from the same one. */
static bool descends(const struct listed_cluster *cluster, const struct listed_cluster *other)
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
	int by = COMPARE(one->reference, other->reference);

	if (!by)
		by = COMPARE(one->type, other->type);
	return by ? by : memcmp(one->check_value, other->check_value, sizeof(one->check_value));
}

/* Clones have one cluster certificate. */
static bool has_certificate_of(
    const struct listed_cluster *cluster, const struct listed_cluster *other)
{
	return cluster->certificate && other->certificate &&
	       strcmp(cluster->certificate, other->certificate) == 0;
}

/* A key that was imported into two clusters may have got the same reference by chance. */
static void presume_clones(struct lists *lists, const struct item *one, const struct item *other)
{
	const size_t mine = one->cluster->lineage, yours = other->cluster->lineage;

	if (mine == yours || (one->cluster->certificate && other->cluster->certificate))
		return;
	lists_note(lists, other->cluster, "clones",
	    "no list shows the certificates of this cluster and of %s. They have a key of the same "
	    "reference and check value, and are presumed to be clones",
	    one->cluster->cluster_id);
	unite(lists, mine, yours);
	for (size_t i = 0; i < lists->n_clusters; i++) {
		if (lists->clusters[i].lineage == mine)
			lists->clusters[i].shown &= ~(unsigned)SHOWN_CLONES;
	}
}

static void find_clones(struct lists *lists, struct item *items, size_t count)
{
	struct listed_cluster *clusters = lists->clusters;

	for (size_t i = 0; i < lists->n_clusters; i++) {
		clusters[i].lineage = i + 1;
		clusters[i].shown |= SHOWN_CLONES;
	}
	for (size_t i = 0; i < lists->n_clusters; i++) {
		for (size_t j = 0; j < lists->n_clusters; j++) {
			if (i != j && (descends(&clusters[i], &clusters[j]) ||
					  has_certificate_of(&clusters[i], &clusters[j])))
				unite(lists, clusters[i].lineage, clusters[j].lineage);
		}
	}
	qsort(items, count, sizeof(*items), by_identity);
	for (size_t i = 1; i < count; i++) {
		if (items[i].key->view.has_check_value && items[i - 1].key->view.has_check_value &&
		    by_identity(&items[i - 1], &items[i]) == 0)
			presume_clones(lists, &items[i - 1], &items[i]);
	}
}

/* Material */

/* Whether a list shows what tells the key from all others. */
static bool is_public(const struct key_view *view)
{
	return view->modulus.len > 0 || view->ec_point.len > 0;
}

/* By what the lists show of the material. */
static int by_shown(const struct key_view *mine, const struct key_view *yours)
{
	int by = COMPARE(mine->type, yours->type);

	if (!by)
		by = COMPARE(is_public(mine), is_public(yours));
	if (!by)
		by = COMPARE(mine->curve, yours->curve);
	if (!by)
		by = COMPARE(mine->mldsa_algorithm, yours->mldsa_algorithm);
	if (!by)
		by = COMPARE(key_view_spec(mine).size, key_view_spec(yours).size);
	if (by)
		return by;
	if (is_public(mine)) {
		by = order_bytes(&mine->modulus, &yours->modulus);
		return by ? by : order_bytes(&mine->ec_point, &yours->ec_point);
	}
	by = memcmp(mine->check_value, yours->check_value, sizeof(mine->check_value));
	return by ? by : COMPARE(mine->has_check_value, yours->has_check_value);
}

/* Keys that compare as equal get the same material. */
static int by_material(const void *a, const void *b)
{
	const struct item *one = a, *other = b;
	const struct key_view *mine = &one->key->view, *yours = &other->key->view;
	int by = by_shown(mine, yours);

	if (by || is_public(mine))
		return by;
	by = COMPARE(one->cluster->lineage, other->cluster->lineage);
	/* Of DSA and ML-DSA keys nothing else is shown that both halves have. */
	if (!by && (!mine->has_check_value || (mine->type != KEY_ML_DSA && mine->type != KEY_DSA)))
		by = COMPARE(mine->reference, yours->reference);
	return by;
}

/* So do these, if they have a check value: twin_pair takes them for the same. */
static int by_name(const void *a, const void *b)
{
	const struct key_view *mine = &((const struct item *)a)->key->view,
			      *yours = &((const struct item *)b)->key->view;
	char one[KEY_REFERENCE_SIZE], other[KEY_REFERENCE_SIZE];
	int by = by_shown(mine, yours);

	return by ? by : strcmp(listed_label_of(mine, one), listed_label_of(yours, other));
}

/* leaders has for each number of a material a lower one that is the same, or itself. */
static size_t find_leader(size_t *leaders, size_t number)
{
	while (leaders[number] != number) {
		leaders[number] = leaders[leaders[number]];
		number = leaders[number];
	}
	return number;
}

static void join_namesakes(struct item *items, size_t count, size_t *leaders)
{
	qsort(items, count, sizeof(*items), by_name);
	for (size_t i = 1; i < count; i++) {
		size_t one = find_leader(leaders, items[i - 1].key->material);
		size_t other = find_leader(leaders, items[i].key->material);

		if (items[i].key->view.has_check_value && by_name(&items[i - 1], &items[i]) == 0)
			leaders[one > other ? one : other] = one > other ? other : one;
	}
}

/* Numbers them from 1, without holes. Returns false if memory runs out. */
static bool number_materials(struct item *items, size_t count)
{
	size_t *leaders = calloc(2 * (count + 1), sizeof(*leaders)), *numbers, n = 0, last = 0;

	if (!leaders)
		return false;
	numbers = leaders + count + 1;
	qsort(items, count, sizeof(*items), by_material);
	for (size_t i = 0; i < count; i++) {
		n += i == 0 || by_material(&items[i - 1], &items[i]) != 0;
		items[i].key->material = leaders[n] = n;
	}
	join_namesakes(items, count, leaders);
	for (size_t i = 1; i <= n; i++)
		numbers[i] = leaders[i] == i ? ++last : numbers[leaders[i]];
	for (size_t i = 0; i < count; i++)
		items[i].key->material = numbers[items[i].key->material];
	free(leaders);
	return true;
}

void lists_match(struct lists *lists)
{
	size_t count = 0;
	struct item *items = list_items(lists, &count);

	if (!items) {
		lists->no_memory = true;
		return;
	}
	find_clones(lists, items, count);
	if (!number_materials(items, count))
		lists->no_memory = true;
	free(items);
}
