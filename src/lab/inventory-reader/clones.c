/* Determines from saved command output which clusters are clones of each other. */
#include "lab/inventory-reader/private.h"

#include "base/array.h"

#include <stdlib.h>
#include <string.h>

struct item {
	const struct listed_cluster *cluster;
	struct listed_key *key;
};

/*
 * Returns an array of the keys of all clusters, which the caller must free. Returns NULL if memory
 * runs out.
 */
static struct item *list_items(const struct saved_inventory *saved, size_t *count)
{
	struct item *items;
	size_t n = 0;

	*count = 0;
	for (size_t i = 0; i < saved->n_clusters; i++)
		n += saved->clusters[i].n_keys;
	items = calloc(n ? n : 1, sizeof(*items));
	for (size_t i = 0; items && i < saved->n_clusters; i++) {
		for (size_t j = 0; j < saved->clusters[i].n_keys; j++)
			items[(*count)++] =
			    (struct item){&saved->clusters[i], &saved->clusters[i].keys[j]};
	}
	return items;
}

static void merge_lineages(struct saved_inventory *saved, size_t one, size_t other)
{
	for (size_t i = 0; i < saved->n_clusters; i++) {
		if (saved->clusters[i].lineage == other)
			saved->clusters[i].lineage = one;
	}
}

/*
 * Returns true if 'cluster' was restored from a backup of 'other', or if both were restored from
 * the same backup.
 */
static bool is_related_by_backup(
    const struct listed_cluster *cluster, const struct listed_cluster *other)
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

/*
 * Returns true if two clusters have the same cluster certificate, which means that they are clones.
 */
static bool has_certificate_of(
    const struct listed_cluster *cluster, const struct listed_cluster *other)
{
	return cluster->certificate && other->certificate &&
	       strcmp(cluster->certificate, other->certificate) == 0;
}

/*
 * Marks two clusters as clones after the caller finds a key with the same reference and key check
 * value in both. This isn't certain: a key that was imported into both clusters could get the same
 * reference by chance. Does nothing if both cluster certificates are known, because comparing them
 * is conclusive.
 */
static void assume_clones(
    struct saved_inventory *saved, const struct item *one, const struct item *other)
{
	const size_t lineage_a = one->cluster->lineage, lineage_b = other->cluster->lineage;

	if (lineage_a == lineage_b || (one->cluster->certificate && other->cluster->certificate))
		return;
	reader_note(saved, other->cluster, "clones",
	    "localhsm assumes that this cluster is a clone of cluster %s, because both clusters "
	    "have a key with the same key reference and key check value. localhsm can't confirm "
	    "this assumption, because the inventory is missing the certificate of at least one of "
	    "the clusters",
	    one->cluster->cluster_id);
	merge_lineages(saved, lineage_a, lineage_b);
	for (size_t i = 0; i < saved->n_clusters; i++) {
		if (saved->clusters[i].lineage == lineage_a)
			saved->clusters[i].shown &= ~(unsigned)SHOWN_CLONES;
	}
}

static void find_clones(struct saved_inventory *saved, struct item *items, size_t count)
{
	struct listed_cluster *clusters = saved->clusters;

	for (size_t i = 0; i < saved->n_clusters; i++) {
		clusters[i].lineage = i + 1;
		clusters[i].shown |= SHOWN_CLONES;
	}
	for (size_t i = 0; i < saved->n_clusters; i++) {
		for (size_t j = 0; j < saved->n_clusters; j++) {
			if (i != j && (is_related_by_backup(&clusters[i], &clusters[j]) ||
					  has_certificate_of(&clusters[i], &clusters[j])))
				merge_lineages(saved, clusters[i].lineage, clusters[j].lineage);
		}
	}
	qsort(items, count, sizeof(*items), by_identity);
	for (size_t i = 1; i < count; i++) {
		if (key_has_check_value(&items[i].key->view) &&
		    key_has_check_value(&items[i - 1].key->view) &&
		    by_identity(&items[i - 1], &items[i]) == 0)
			assume_clones(saved, &items[i - 1], &items[i]);
	}
}

void reader_find_clones(struct saved_inventory *saved)
{
	size_t count = 0;
	struct item *items = list_items(saved, &count);

	if (!items) {
		saved->pool.failed = true;
		return;
	}
	find_clones(saved, items, count);
	free(items);
}
