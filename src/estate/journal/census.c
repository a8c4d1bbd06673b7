/*
 * This file counts resources: each user's keys by type, and each cluster's users, HSMs, and
 * backups. A set of counts is called a census. One census is saved when localhsm starts recording
 * commands, and 'localhsm report' compares it with the current counts.
 */
#include "estate/journal/private.h"

#include "base/array.h"
#include "base/error.h"
#include "partition/merged/merged.h"
#include "topology/topology.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BITS_PER_BYTE 8
/*
 * The splitmix64 constant. Multiplying by it mixes the bits of an ID, so that different sets of IDs
 * are unlikely to have the same sum.
 */
#define MIX_MULTIPLIER UINT64_C(0x9e3779b97f4a7c15)

void census_done(struct census *census)
{
	free(census->items);
	*census = (struct census){NULL, 0};
}

/*
 * Adds one resource, such as a key or a user, to the resource counts in 'census'. 'number'
 * identifies the resource, and is added to a checksum that detects changes.
 */
static int add(struct census *census, const char *cluster_id, const char *username,
    const char *kind, uint64_t number, struct error *err)
{
	struct census_item *grown = array_grow(census->items, census->count, sizeof(*grown));
	struct journal_difference *tally;

	if (!grown)
		return error_raise(err, ERR_MEMORY);
	census->items = grown;
	grown[census->count] = (struct census_item){.tally = {.after = 1},
	    .sum = (number + 1) * MIX_MULTIPLIER ^ ((number + 1) * MIX_MULTIPLIER) >> 29};
	tally = &grown[census->count++].tally;
	(void)snprintf(tally->cluster_id, sizeof(tally->cluster_id), "%s", cluster_id);
	(void)snprintf(tally->username, sizeof(tally->username), "%s", username);
	(void)snprintf(tally->kind, sizeof(tally->kind), "%s", kind);
	return 0;
}

static int compare_items(const void *a, const void *b)
{
	const struct journal_difference *x = &((const struct census_item *)a)->tally;
	const struct journal_difference *y = &((const struct census_item *)b)->tally;
	int order = strcmp(x->cluster_id, y->cluster_id);

	if (order == 0)
		order = strcmp(x->username, y->username);
	return order != 0 ? order : strcmp(x->kind, y->kind);
}

/* Sorts the resource counts, and adds up those for the same cluster, user, and resource type. */
static void join(struct census *census)
{
	size_t n = 0;

	array_sort(census->items, census->count, sizeof(*census->items), compare_items);
	for (size_t i = 0; i < census->count; i++) {
		struct census_item *item = &census->items[i];

		if (n == 0 || compare_items(&census->items[n - 1], item) != 0) {
			census->items[n++] = *item;
			continue;
		}
		census->items[n - 1].tally.after += item->tally.after;
		census->items[n - 1].sum += item->sum;
	}
	census->count = n;
}

/* Counting the keys, users, HSMs, and backups */

static void name_kind(const struct key_view *key, char kind[64])
{
	static const char *const classes[] = {[KEY_CLASS_SECRET] = "",
	    [KEY_CLASS_PUBLIC] = "public ",
	    [KEY_CLASS_PRIVATE] = "private "};
	const char *type = key_type_name(key->type), *class = classes[key->class];

	if (key->type == KEY_RSA || key->type == KEY_DSA)
		(void)snprintf(
		    kind, 64, "%s%s keys, %" PRIu32 " bits", class, type, key->modulus_size_bits);
	else if (key->type == KEY_EC)
		(void)snprintf(kind, 64, "%s%s keys, %s", class, type, key_curve_name(key->curve));
	else if (key->type == KEY_ML_DSA)
		(void)snprintf(kind, 64, "%s%s keys, %s", class, type,
		    mldsa_algorithm_name(key->mldsa_algorithm));
	else
		(void)snprintf(kind, 64, "%s%s keys, %" PRIu32 " bits", class, type,
		    BITS_PER_BYTE * key->key_length_bytes);
}

static int add_keys(struct census *census, const struct topology_cluster *cluster,
    const struct partition *hsms, struct error *err)
{
	struct merged_keys merged = {NULL, 0};
	int rc = merged_keys_list(hsms, cluster->n_hsms, &merged, err);

	for (size_t i = 0; rc == 0 && i < merged.count; i++) {
		const struct merged_key *at = &merged.keys[i];
		struct key_object key;
		char kind[64];

		rc = partition_inspect_key(&hsms[at->first], at->handle, &key, err);
		if (rc != 0)
			break;
		name_kind(&key.view, kind);
		/*
		 * Include the key's version number in the checksum. Every change to a key produces
		 * a new version number, so the checksum also reveals modified keys.
		 */
		rc = add(census, cluster->cluster_id, key.view.owner, kind,
		    at->handle ^ (uint64_t)at->version << 32, err);
		key_object_done(&key);
	}
	free(merged.keys);
	return rc;
}

static int add_users(struct census *census, const struct topology_cluster *cluster,
    const struct partition *hsms, struct error *err)
{
	struct merged_users merged = {NULL, 0};
	int rc = merged_users_list(hsms, cluster->n_hsms, &merged, err);

	for (size_t i = 0; rc == 0 && i < merged.count; i++)
		rc = add(census, cluster->cluster_id, merged.users[i].row.name,
		    user_role_name(merged.users[i].row.role), 0, err);
	merged_users_done(&merged);
	return rc;
}

static int add_content(struct estate *estate, struct census *census,
    const struct topology_cluster *cluster, struct error *err)
{
	struct partition *hsms = calloc(cluster->n_hsms + 1, sizeof(*hsms));
	char kind[64];
	int rc = hsms ? 0 : error_raise(err, ERR_MEMORY);

	(void)snprintf(kind, sizeof(kind), "HSMs, %s", hsm_type_name(cluster->type));
	for (size_t i = 0; rc == 0 && i < cluster->n_hsms; i++) {
		rc = partition_open(estate->store, cluster->hsms[i].partition, &hsms[i], err);
		if (rc == 0)
			rc = add(census, cluster->cluster_id, "", kind, 0, err);
	}
	if (rc == 0)
		rc = add_users(census, cluster, hsms, err);
	if (rc == 0)
		rc = add_keys(census, cluster, hsms, err);
	free(hsms);
	return rc;
}

static int add_cluster(
    struct estate *estate, struct census *census, const char *cluster_id, struct error *err)
{
	struct topology_cluster cluster;
	bool found = false;
	int rc = topology_find(estate->store, cluster_id, NULL, 0, &cluster, &found, err);

	if (rc != 0 || !found)
		return rc;
	if (cluster.state != CLUSTER_DELETED)
		rc = add_content(estate, census, &cluster, err);
	topology_cluster_done(&cluster);
	return rc;
}

static int add_backups(struct estate *estate, struct census *census, struct error *err)
{
	struct backup_row *rows = NULL;
	size_t count = 0;
	int rc = store_backup_list(estate->store, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (rows[i].state == BACKUP_READY)
			rc = add(census, rows[i].cluster_id, "", "backups", 0, err);
	}
	free(rows);
	return rc;
}

int census_take(struct estate *estate, struct census *census, struct error *err)
{
	struct cluster_row *clusters = NULL;
	size_t count = 0;
	int rc = store_cluster_list(estate->store, &clusters, &count, err);

	*census = (struct census){NULL, 0};
	if (rc != 0)
		return rc;
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = add_cluster(estate, census, clusters[i].cluster_id, err);
	cluster_rows_free(clusters, count);
	if (rc == 0)
		rc = add_backups(estate, census, err);
	join(census);
	return rc;
}

uint64_t census_count_hsms(const struct census *census)
{
	uint64_t count = 0;

	for (size_t i = 0; i < census->count; i++) {
		if (strncmp(census->items[i].tally.kind, "HSMs", 4) == 0)
			count += census->items[i].tally.after;
	}
	return count;
}

/* Writes one line for each item, with tab-separated fields. The fields never contain tabs. */

void census_print(const struct census *census, struct bytes *out)
{
	for (size_t i = 0; i < census->count; i++) {
		const struct census_item *item = &census->items[i];

		bytes_append_format(out, "%s\t%s\t%s\t%" PRIu64 "\t%" PRIu64 "\n",
		    item->tally.cluster_id, item->tally.username, item->tally.kind,
		    item->tally.after, item->sum);
	}
}

static void read_field(const char **text, char *field, size_t size)
{
	size_t len = strcspn(*text, "\t\n");

	(void)snprintf(field, size, "%.*s", (int)len, *text);
	*text += len;
	if (**text == '\t')
		(*text)++;
}

int census_parse(const char *text, struct census *census, struct error *err)
{
	*census = (struct census){NULL, 0};
	while (*text != '\0') {
		struct census_item *grown =
		    array_grow(census->items, census->count, sizeof(*grown));
		struct census_item *item;
		char *end;

		if (!grown)
			return error_raise(err, ERR_MEMORY);
		census->items = grown;
		item = &grown[census->count++];
		*item = (struct census_item){.sum = 0};
		read_field(&text, item->tally.cluster_id, sizeof(item->tally.cluster_id));
		read_field(&text, item->tally.username, sizeof(item->tally.username));
		read_field(&text, item->tally.kind, sizeof(item->tally.kind));
		item->tally.after = strtoull(text, &end, 10);
		item->sum = strtoull(end, &end, 10);
		text = end + strcspn(end, "\n");
		text += *text == '\n';
	}
	return 0;
}

/* Comparing two sets of resource counts */

static int add_difference(const struct census_item *item, uint64_t before,
    struct journal_report *report, struct error *err)
{
	struct journal_difference *grown;

	grown = array_grow(report->differences, report->n_differences, sizeof(*grown));
	if (!grown)
		return error_raise(err, ERR_MEMORY);
	report->differences = grown;
	grown[report->n_differences] = item->tally;
	grown[report->n_differences++].before = before;
	return 0;
}

int census_compare(const struct census *before, const struct census *after,
    struct journal_report *report, struct error *err)
{
	size_t i = 0, j = 0;
	int rc = 0;

	while (rc == 0 && (i < before->count || j < after->count)) {
		const struct census_item *a = i < before->count ? &before->items[i] : NULL;
		const struct census_item *b = j < after->count ? &after->items[j] : NULL;
		int order = j >= after->count ? -1 : i >= before->count ? 1 : compare_items(a, b);
		struct census_item gone;

		if (order < 0) {
			gone = *a;
			gone.tally.after = 0;
			rc = add_difference(&gone, a->tally.after, report, err);
		} else if (order > 0) {
			rc = add_difference(b, 0, report, err);
		} else if (a->tally.after != b->tally.after || a->sum != b->sum) {
			rc = add_difference(b, a->tally.after, report, err);
		}
		i += order <= 0;
		j += order >= 0;
	}
	return rc;
}
