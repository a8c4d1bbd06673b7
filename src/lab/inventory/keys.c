/*
 * Reads a cluster's keys from its ACTIVE HSMs. If the cluster is a twin, its keys are dummies, so
 * this module reports the attributes of the real keys instead.
 */
#include "lab/inventory/private.h"

#include "base/array.h"
#include "base/ports.h"
#include "localhsm/key-difference.h"
#include "partition/key/trace.h"

#include <assert.h>
#include <string.h>

/*
 * A twin uses dummy keys. These properties depend on the key material, so they differ between a
 * dummy key and the real key.
 */
#define DUMMY_MATERIAL_FACTS (MATERIAL_FACTS | FACT(ATTR_KEY_LENGTH_BYTES))
/*
 * The simulator represents each key of a real cluster with a dummy key. These properties are always
 * copied from the real key to the dummy key.
 */
#define STRUCTURE_FACTS (KIND_FACTS | FACT(ATTR_LABEL) | FACT(FACT_OWNER) | FACT(FACT_SHAREES))

static uint64_t real_facts(const struct key_record *origin)
{
	switch (origin->provenance) {
	case PROVENANCE_OWN:
		break;
	case PROVENANCE_LISTED:
		return origin->listed->known & ~DUMMY_MATERIAL_FACTS;
	case PROVENANCE_COPY:
		return STRUCTURE_FACTS | FLAG_FACTS | FACT(ATTR_ID) | QUORUM_FACTS;
	case PROVENANCE_UNRECORDED:
		return STRUCTURE_FACTS;
	}
	return ALL_FACTS;
}

static void copy_real_values(struct key_record *key, const struct key_record *listed)
{
	key_record_fill_unknown(key, listed, DUMMY_MATERIAL_FACTS);
	key->presumed = listed->presumed;
	key->disputed = listed->disputed;
	key->has_conflict = listed->has_conflict;
}

int inventory_describe_key(const struct inventory *inventory, const struct key_object *object,
    struct store *fingerprints, struct key_record *key, struct error *err)
{
	const bool has_twins = inventory->facts && inventory->facts->count > 0;
	struct key_record origin = {
	    .reference = object->view.reference, .class = object->view.class};
	int rc = has_twins ? key_fingerprint(inventory->store, object, origin.fingerprint, err) : 0;

	if (rc == 0 && has_twins)
		twin_find_origin(inventory->facts, inventory->cluster_id, &origin);
	if (rc == 0 && fingerprints && !(has_twins && fingerprints == inventory->store))
		rc = key_fingerprint(fingerprints, object, origin.fingerprint, err);
	if (rc != 0)
		return rc;
	key_record_make(inventory->pool, key, &object->view, real_facts(&origin));
	memcpy(key->fingerprint, origin.fingerprint, sizeof(key->fingerprint));
	key->provenance = origin.provenance;
	key->listed = origin.listed;
	key->flags |= (object->wrap_template.len > 0 ? FACT(ATTR_WRAP_TEMPLATE) : 0) |
		      (object->unwrap_template.len > 0 ? FACT(ATTR_UNWRAP_TEMPLATE) : 0);
	if (key->provenance == PROVENANCE_LISTED)
		copy_real_values(key, key->listed);
	return pool_check(inventory->pool, err);
}

int inventory_open_key(
    const struct inventory *inventory, size_t index, struct key_object *object, struct error *err)
{
	const struct merged_key *merged = &inventory->merged_keys.keys[index];

	return partition_inspect_key(
	    &inventory->partitions[merged->first], merged->handle, object, err);
}

int inventory_key_metadata(
    const struct inventory *inventory, size_t index, struct key_object *object, struct error *err)
{
	assert(inventory->step == INVENTORY_KEYS_READ);
	key_object_init(object);
	memcpy(object->lineage, inventory->lineage, sizeof(object->lineage));
	object->is_from_hsm1 = inventory->type == HSM_TYPE_HSM1_MEDIUM;
	return key_record_view(&inventory->keys[index], &object->view, err);
}

static int find_holders(const struct inventory *cluster, const struct merged_key *key,
    struct spread *spread, struct error *err)
{
	int rc = 0;

	spread->differs = key->differs;
	for (size_t i = 0; rc == 0 && i < cluster->n_partitions; i++) {
		struct key_row row;
		bool found = key->holders == cluster->n_partitions || i == key->first;

		if (!found && key->holders > 1)
			rc = store_key_get(cluster->store, cluster->partitions[i].row.id,
			    key->handle, &row, &found, err);
		*(found ? &spread->held_by : &spread->missing_on) |= inventory_hsm_bit(cluster, i);
	}
	return rc;
}

static void note_shares(
    struct pool *pool, struct key_variance *variance, const struct key_view *key, uint64_t hsm)
{
	for (size_t i = 0; i < key->n_sharees; i++) {
		struct key_share *share = NULL;

		for (size_t j = 0; !share && j < variance->n_shares; j++) {
			if (strcmp(variance->shares[j].user, key->sharees[i].username) == 0)
				share = &variance->shares[j];
		}
		if (!share) {
			share = POOL_ADD(pool, variance->shares, variance->n_shares);
			SET_TEXT(share->user, key->sharees[i].username);
		}
		share->shared_on |= hsm;
	}
}

/*
 * Records how a key differs between the HSMs that have it. As in 'key list', the key counts as
 * shared with a user if it is shared on at least one HSM.
 */
static int compare_holders(const struct inventory *cluster, size_t first, struct key_object *key,
    struct spread *spread, struct error *err)
{
	struct key_variance *variance = pool_array(cluster->pool, 1, sizeof(*variance));
	int rc = 0;

	if (!variance)
		return error_raise(err, ERR_MEMORY);
	spread->variance = variance;
	note_shares(cluster->pool, variance, &key->view, inventory_hsm_bit(cluster, first));
	for (size_t i = first + 1; rc == 0 && i < cluster->n_partitions; i++) {
		struct key_object other;

		if (!(spread->held_by & inventory_hsm_bit(cluster, i)))
			continue;
		rc = partition_inspect_key(
		    &cluster->partitions[i], key->view.reference, &other, err);
		if (rc != 0)
			break;
		variance->attributes |= key_view_differences(&key->view, &other.view);
		note_shares(cluster->pool, variance, &other.view, inventory_hsm_bit(cluster, i));
		key_object_done(&other);
	}
	for (size_t i = 0; rc == 0 && i < variance->n_shares; i++) {
		if (!key_object_is_shared_with(key, variance->shares[i].user))
			rc = key_object_add_sharee(key, variance->shares[i].user, err);
	}
	return rc;
}

void inventory_share_keys(struct inventory *a, struct inventory *b)
{
	assert(a->store == b->store && a->pool == b->pool);
	assert(a->step != INVENTORY_KEYS_READ && b->step != INVENTORY_KEYS_READ);
	if (a->facts && a->facts->count > 0)
		return;
	a->clone = b;
	b->clone = a;
}

/*
 * Looks for the key at 'index' in the clone of 'cluster'. Returns the clone's copy of the key if
 * both clusters have the same version, and NULL otherwise.
 */
static const struct merged_key *find_shared(const struct inventory *cluster, size_t index)
{
	const struct merged_key *ours, *theirs;
	const struct merged_keys *all;

	if (!cluster->clone || cluster->merged_keys.keys[index].differs)
		return NULL;
	ours = &cluster->merged_keys.keys[index];
	all = &cluster->clone->merged_keys;
	theirs = index < all->count && all->keys[index].handle == ours->handle
		     ? &all->keys[index]
		     : array_find(ours, all->keys, all->count, sizeof(*ours), compare_references);
	return theirs && !theirs->differs && theirs->version == ours->version ? theirs : NULL;
}

bool inventory_key_is_shared(const struct inventory *inventory, size_t index)
{
	return find_shared(inventory, index) != NULL;
}

/*
 * Returns the record of an identical key in the clone of 'cluster', so that the key needn't be
 * decrypted again. Returns NULL if there is no identical key, or if the clone's keys haven't been
 * read yet.
 */
static const struct key_record *find_record(const struct inventory *cluster, size_t index)
{
	const struct merged_key *shared = find_shared(cluster, index);

	return shared && cluster->clone->n_keys > 0
		   ? &cluster->clone->keys[shared - cluster->clone->merged_keys.keys]
		   : NULL;
}

static int reuse_record(
    struct inventory *cluster, const struct key_record *record, struct error *err)
{
	struct spread *spread = &cluster->key_spreads[cluster->n_keys];
	struct key_record *key = &cluster->keys[cluster->n_keys];
	int rc = find_holders(cluster, &cluster->merged_keys.keys[cluster->n_keys], spread, err);

	*key = *record;
	key->is_inconsistent = spread->missing_on != 0;
	cluster->n_keys += rc == 0;
	return rc;
}

static int add_key(struct inventory *cluster, struct store *fingerprints, struct error *err)
{
	const struct merged_key *merged = &cluster->merged_keys.keys[cluster->n_keys];
	struct spread *spread = &cluster->key_spreads[cluster->n_keys];
	struct key_record *key = &cluster->keys[cluster->n_keys];
	struct key_object object;
	int rc = inventory_open_key(cluster, cluster->n_keys, &object, err);

	if (rc != 0)
		return rc;
	rc = find_holders(cluster, merged, spread, err);
	if (rc == 0 && merged->differs)
		rc = compare_holders(cluster, merged->first, &object, spread, err);
	if (rc == 0)
		rc = inventory_describe_key(cluster, &object, fingerprints, key, err);
	key_object_done(&object);
	key->is_inconsistent =
	    merged->differs || spread->missing_on != 0 ||
	    (cluster->twin && twin_gaps_key_is_inconsistent(&cluster->gaps, merged->handle));
	cluster->n_keys += rc == 0;
	return rc;
}

/* Tells the database which keys will be read next, so that it can fetch them in one query. */
static void prefetch_keys(const struct inventory *cluster, size_t first)
{
	const struct merged_key *keys = &cluster->merged_keys.keys[first];
	uint64_t handles[STORE_KEY_BATCH];
	size_t count = 0;

	for (size_t i = 0; i < STORE_KEY_BATCH && first + i < cluster->merged_keys.count; i++) {
		if (!find_record(cluster, first + i))
			handles[count++] = keys[i].handle;
	}
	store_key_expect(cluster->store, cluster->partitions[keys->first].row.id, handles, count);
}

static size_t count_omitted(const struct twin_record *twin)
{
	size_t count = 0;

	for (size_t i = 0; twin && i < twin->n_keys; i++)
		count += twin->keys[i].is_omitted;
	return count;
}

static void add_omitted_keys(struct inventory *cluster)
{
	for (size_t i = 0; cluster->twin && i < cluster->twin->n_keys; i++) {
		const struct key_record *key = &cluster->twin->keys[i];

		if (key->is_omitted && !inventory_key(cluster, key->reference))
			cluster->keys[cluster->n_keys + cluster->n_omitted++] = *key;
	}
}

int inventory_read_keys(struct inventory *inventory, struct store *fingerprints, struct error *err)
{
	const size_t count = inventory->merged_keys.count;
	struct pool *pool = inventory->pool;
	int rc;

	assert(inventory->step != INVENTORY_NOT_OPEN);
	inventory->step = INVENTORY_KEYS_READ;
	inventory->keys =
	    pool_array(pool, count + count_omitted(inventory->twin), sizeof(*inventory->keys));
	inventory->key_spreads = pool_array(pool, count, sizeof(*inventory->key_spreads));
	rc = pool_check(pool, err);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		const struct key_record *record = find_record(inventory, i);

		if (fingerprints)
			ports_progress(store_ports(fingerprints), "Reading keys", i, count);
		if (i % STORE_KEY_BATCH == 0)
			prefetch_keys(inventory, i);
		rc = record
			 ? reuse_record(inventory, record, err)
			 : add_key(inventory, find_shared(inventory, i) ? NULL : fingerprints, err);
	}
	store_key_expect(inventory->store, 0, NULL, 0);
	if (rc != 0)
		return rc;
	add_omitted_keys(inventory);
	key_link_pairs(pool, inventory->keys, inventory->n_keys);
	return pool_check(pool, err);
}
