/*
 * Stores and loads the real cluster's values from which a twin was built. The data is a
 * Base64-encoded binary record in the database setting "twin-facts:<cluster ID>".
 *
 * twin_write() saves the record when it creates the twin, and the record never changes afterward.
 * Other commands call twin_facts_read() to distinguish collected values from assumed defaults.
 * gaps.c separately records which data wasn't collected.
 */
#include "lab/twin.h"

#include "base/array.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pool.h"
#include "base/time.h"
#include "crypto/crypto.h"
#include "estate/private.h"
#include "lab/inventory-reader/evidence.h"
#include "localhsm/api-kms.h"
#include "localhsm/hsm-rules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Version of the record format. New fields can be appended without changing the version. */
#define FORMAT 1
#define NAME_SIZE (sizeof("twin-facts:") + RESOURCE_ID_MAX)
#define DER_OCTET_STRING 0x04

enum key_bit {
	BIT_CHECK_VALUE = 1U << 0,
	BIT_QUORUM_VALUES = 1U << 1,
	BIT_INCONSISTENT = 1U << 2,
	BIT_CONFLICT = 1U << 3,
	BIT_OMITTED = 1U << 4,
};

static const char *setting_of(const char *cluster_id, char name[NAME_SIZE])
{
	(void)snprintf(name, NAME_SIZE, "twin-facts:%s", cluster_id);
	return name;
}

int twin_certificate_sha256(const char *pem, char sha256[TWIN_SHA256_SIZE], struct error *err)
{
	struct bytes text = BYTES_INIT;
	unsigned char digest[CRYPTO_SHA256_LEN];
	int rc;

	for (; *pem != '\0'; pem++) {
		if (!strchr(" \t\n\v\f\r", *pem))
			bytes_append_char(&text, *pem);
	}
	rc = bytes_failed(&text) ? error_raise(err, ERR_MEMORY)
				 : crypto_sha256(bytes_text(&text), text.len, digest, err);
	for (size_t i = 0; rc == 0 && i < sizeof(digest); i++)
		(void)snprintf(sha256 + 2 * i, 3, "%02x", digest[i]);
	bytes_done(&text);
	return rc;
}

/*
 * Appends a key's EC point. Includes a DER header only if the real cluster's output included one.
 */

static void put_point(struct bytes *out, const struct listed_key *key)
{
	const struct bytes *point = &key->view.ec_point;
	struct bytes listed = BYTES_INIT;

	if (key->has_der_point) {
		bytes_append_u8(&listed, DER_OCTET_STRING);
		if (point->len >= 0x80)
			bytes_append_u8(&listed, 0x81);
		bytes_append_u8(&listed, (uint8_t)point->len);
	}
	bytes_append(&listed, point->data, point->len);
	bytes_append_blob(out, listed.data, listed.len);
	out->failed = out->failed || bytes_failed(&listed);
	bytes_done(&listed);
}

static void put_key(struct bytes *out, const struct listed_key *key)
{
	const struct key_view *view = &key->view;
	const uint32_t numbers[] = {view->type, view->class, view->curve, view->mldsa_algorithm,
	    view->key_length_bytes, view->modulus_size_bits, view->manage_quorum, view->use_quorum};

	bytes_append_u64(out, view->reference);
	bytes_append_u64(out, view->flags);
	bytes_append_u64(out, view->inconsistent);
	bytes_append_u64(out, key->absent);
	bytes_append_u32(out, (view->has_check_value ? BIT_CHECK_VALUE : 0) |
				  (key->has_quorum_values ? BIT_QUORUM_VALUES : 0) |
				  (key->is_inconsistent ? BIT_INCONSISTENT : 0) |
				  (key->has_conflict ? BIT_CONFLICT : 0) |
				  (key->is_omitted ? BIT_OMITTED : 0));
	for (size_t i = 0; i < ARRAY_LENGTH(numbers); i++)
		bytes_append_u32(out, numbers[i]);
	bytes_append_blob(out, key->fingerprint, sizeof(key->fingerprint));
	bytes_append_blob(out, view->check_value, sizeof(view->check_value));
	bytes_append_blob(out, view->id, view->id_len);
	bytes_append_text_blob(out, view->label);
	bytes_append_text_blob(out, view->owner);
	bytes_append_blob(out, view->modulus.data, view->modulus.len);
	bytes_append_blob(out, view->public_exponent.data, view->public_exponent.len);
	put_point(out, key);
	bytes_append_u32(out, (uint32_t)view->n_sharees);
	for (size_t i = 0; i < view->n_sharees; i++)
		bytes_append_text_blob(out, view->sharees[i].username);
}

static size_t count_key_store_gaps(
    const struct saved_inventory *saved, const struct listed_cluster *cluster)
{
	size_t count = 0;

	for (size_t i = 0; cluster->evidence->has_admin_list && i < saved->n_notes; i++)
		count += saved->notes[i].is_gap && strcmp(saved->notes[i].keys_of, KMS_USER) == 0 &&
			 strcmp(saved->notes[i].cluster_id, cluster->cluster_id) == 0;
	return count;
}

static void put_cluster(struct bytes *out, const struct listed_cluster *cluster, const char *sha256)
{
	const char *pem = cluster->evidence->certificate;

	bytes_append_u32(out, FORMAT);
	bytes_append_u32(out, cluster->shown);
	bytes_append_u64(out, (uint64_t)cluster->listed_at);
	bytes_append_text_blob(out, sha256);
	bytes_append_u32(out, cluster->mtls_level);
	bytes_append_u32(out, (uint32_t)cluster->n_key_stores);
	for (size_t i = 0; i < cluster->n_key_stores; i++) {
		bytes_append_text_blob(out, cluster->key_stores[i].id);
		bytes_append_text_blob(out, cluster->key_stores[i].name);
	}
	bytes_append_u32(out, (uint32_t)(cluster->n_keys + cluster->n_omitted));
	for (size_t i = 0; i < cluster->n_keys; i++)
		put_key(out, &cluster->keys[i]);
	for (size_t i = 0; i < cluster->n_omitted; i++)
		put_key(out, &cluster->omitted[i]);
	bytes_append_u64(out, (uint64_t)(pem ? crypto_certificate_expiry(pem) * USEC_PER_SEC : 0));
}

int twin_write_facts(struct estate *estate, const struct saved_inventory *saved,
    const struct listed_cluster *cluster, struct error *err)
{
	struct bytes data = BYTES_INIT, text = BYTES_INIT;
	char name[NAME_SIZE], sha256[TWIN_SHA256_SIZE] = "";
	int rc = store_begin(estate->store, STORE_FLUSH, err);

	if (rc != 0)
		return rc;
	if (cluster->certificate)
		rc = twin_certificate_sha256(cluster->certificate, sha256, err);
	put_cluster(&data, cluster, sha256);
	bytes_append_u64(&data, count_key_store_gaps(saved, cluster));
	bytes_append_base64(&text, data.data, data.len);
	if (rc == 0 && (bytes_failed(&data) || bytes_failed(&text)))
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = store_setting_set(
		    estate->store, setting_of(cluster->cluster_id, name), bytes_text(&text), err);
	bytes_done(&data);
	bytes_done(&text);
	return estate_finish(estate, rc, err);
}

/* Reads a 32-bit number, and marks the reader as failed unless the number is less than 'limit'. */

static uint32_t get_below(struct bytes_reader *in, size_t limit)
{
	uint32_t number = bytes_read_u32(in);

	in->failed = in->failed || number >= limit;
	return in->failed ? 0 : number;
}

static void get_numbers(struct bytes_reader *in, struct listed_key *key)
{
	struct key_view *view = &key->view;
	uint32_t bits;

	view->reference = bytes_read_u64(in);
	view->flags = bytes_read_u64(in);
	view->inconsistent = bytes_read_u64(in);
	key->absent = bytes_read_u64(in);
	bits = bytes_read_u32(in);
	view->has_check_value = bits & BIT_CHECK_VALUE;
	key->has_quorum_values = bits & BIT_QUORUM_VALUES;
	key->is_inconsistent = bits & BIT_INCONSISTENT;
	key->has_conflict = bits & BIT_CONFLICT;
	key->is_omitted = bits & BIT_OMITTED;
	view->type = (enum key_type)get_below(in, KEY_TYPES);
	view->class = (enum key_class)get_below(in, KEY_CLASSES);
	view->curve = (enum key_curve)get_below(in, KEY_CURVES);
	view->mldsa_algorithm = (enum mldsa_algorithm)get_below(in, MLDSA_ALGORITHMS);
	view->key_length_bytes = bytes_read_u32(in);
	view->modulus_size_bits = bytes_read_u32(in);
	view->manage_quorum = bytes_read_u32(in);
	view->use_quorum = bytes_read_u32(in);
}

/* Decodes one key. Returns false if memory runs out. */
static bool get_listed_key(struct bytes_reader *in, struct listed_key *key)
{
	struct key_view *view = &key->view;
	size_t count;

	get_numbers(in, key);
	bytes_read_up_to(in, key->fingerprint, sizeof(key->fingerprint));
	bytes_read_up_to(in, view->check_value, sizeof(view->check_value));
	view->id_len = bytes_read_up_to(in, view->id, sizeof(view->id));
	bytes_read_text(in, view->label, sizeof(view->label));
	bytes_read_text(in, view->owner, sizeof(view->owner));
	bytes_read_appending(in, &view->modulus);
	bytes_read_appending(in, &view->public_exponent);
	bytes_read_appending(in, &view->ec_point);
	if (bytes_failed(&view->modulus) || bytes_failed(&view->public_exponent) ||
	    bytes_failed(&view->ec_point))
		return false;
	count = get_below(in, HSM_USERS_MAX + 1);
	if (count == 0)
		return true;
	view->sharees = calloc(count, sizeof(*view->sharees));
	if (!view->sharees)
		return false;
	for (; view->n_sharees < count; view->n_sharees++)
		bytes_read_text(in, view->sharees[view->n_sharees].username, USERNAME_MAX + 1);
	return true;
}

static void get_cluster(struct bytes_reader *in, struct pool *pool, struct twin_record *record)
{
	size_t count;

	record->shown = bytes_read_u32(in);
	record->listed_at = (int64_t)bytes_read_u64(in);
	bytes_read_text(in, record->certificate_sha256, sizeof(record->certificate_sha256));
	record->mtls_level = (enum mtls_level)get_below(in, MTLS_INCONSISTENT + 1);
	for (count = get_below(in, in->len); count > 0 && !in->failed; count--) {
		struct listed_key_store *store =
		    POOL_ADD(pool, record->key_stores, record->n_key_stores);

		bytes_read_text(in, store->id, sizeof(store->id));
		bytes_read_text(in, store->name, sizeof(store->name));
	}
	count = get_below(in, in->len);
	record->keys = pool_array(pool, count, sizeof(*record->keys));
	while (record->keys && record->n_keys < count && !in->failed) {
		struct listed_key key = {0};

		pool->failed |= !get_listed_key(in, &key);
		listed_key_record(pool, &key, &record->keys[record->n_keys++]);
		key_view_done(&key.view);
	}
	/* Records from earlier releases can end before either of these fields. */
	if (!bytes_reader_at_end(in))
		record->certificate_expires = (int64_t)bytes_read_u64(in);
	if (!bytes_reader_at_end(in))
		record->key_store_gaps = bytes_read_u64(in);
}

/*
 * Reads the stored record of one twin. A record with an unknown format version is treated as
 * missing.
 */
static int read_record(
    struct store *store, struct pool *pool, struct twin_record *record, struct error *err)
{
	struct bytes data = BYTES_INIT;
	struct bytes_reader in;
	char name[NAME_SIZE], *text = NULL;
	int rc = store_setting_get(store, setting_of(record->cluster_id, name), &text, err);
	bool is_base64;

	if (rc != 0 || !text)
		return rc;
	is_base64 = bytes_from_base64(&data, text, strlen(text));
	free(text);
	bytes_reader_init(&in, data.data, data.len);
	record->has_facts = is_base64 && bytes_read_u32(&in) == FORMAT;
	if (record->has_facts)
		get_cluster(&in, pool, record);
	if (bytes_failed(&data) || pool->failed)
		rc = error_raise(err, ERR_MEMORY);
	else if (!is_base64 || in.failed)
		rc = error_raise(err, ERR_ESTATE_ALTERED, "a twin's inventory record");
	else
		array_sort(record->keys, record->n_keys, sizeof(*record->keys), compare_references);
	bytes_done(&data);
	return rc;
}

static int add_record(struct store *store, struct pool *pool, struct twin_facts *facts,
    const char *cluster_id, struct error *err)
{
	struct twin_gaps gaps;
	int rc = twin_gaps_read(store, cluster_id, &gaps, err);

	if (rc == 0 && gaps.is_twin) {
		struct twin_record *record = POOL_ADD(pool, facts->records, facts->count);

		(void)snprintf(record->cluster_id, sizeof(record->cluster_id), "%s", cluster_id);
		record->gaps = gaps.count;
		rc = read_record(store, pool, record, err);
	}
	twin_gaps_done(&gaps);
	return rc;
}

/* Orders keys by fingerprint, and then by key reference. */
static int by_fingerprint(const void *a, const void *b)
{
	const struct key_record *x = *(const struct key_record *const *)a;
	const struct key_record *y = *(const struct key_record *const *)b;
	int order = memcmp(x->fingerprint, y->fingerprint, sizeof(x->fingerprint));

	return order != 0 ? order : compare_references(x, y);
}

static void index_keys(struct pool *pool, struct twin_facts *facts)
{
	for (size_t i = 0; i < facts->count; i++) {
		const struct twin_record *record = &facts->records[i];

		for (size_t j = 0; j < record->n_keys; j++) {
			if (!record->keys[j].is_omitted)
				*POOL_ADD(pool, facts->by_fingerprint, facts->n_fingerprints) =
				    &record->keys[j];
		}
	}
	array_sort((void *)facts->by_fingerprint, facts->n_fingerprints,
	    sizeof(const struct key_record *), by_fingerprint);
}

int twin_facts_read(
    struct store *store, struct pool *pool, struct twin_facts *facts, struct error *err)
{
	struct cluster_row *clusters = NULL;
	size_t count = 0;
	int rc = store_cluster_list(store, &clusters, &count, err);

	*facts = (struct twin_facts){0};
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = add_record(store, pool, facts, clusters[i].cluster_id, err);
	cluster_rows_free(clusters, count);
	index_keys(pool, facts);
	return rc == 0 ? pool_check(pool, err) : rc;
}

const struct twin_record *twin_record_of(const struct twin_facts *facts, const char *cluster_id)
{
	for (size_t i = 0; i < facts->count; i++) {
		if (strcmp(facts->records[i].cluster_id, cluster_id) == 0)
			return &facts->records[i];
	}
	return NULL;
}

bool twin_record_shows(const struct twin_record *record, unsigned shown)
{
	return !record || (record->shown & shown) == shown;
}

const struct key_record *twin_record_key(const struct twin_record *record, uint64_t reference)
{
	return array_find(
	    &reference, record->keys, record->n_keys, sizeof(*record->keys), compare_references);
}
