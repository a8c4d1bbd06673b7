/* Reads and writes the database rows of KMS keys. */
#include "kms/kms.h"

#include "store/rows/kms.h"
#include "store/account.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *const kms_spec_names[] = {"SYMMETRIC_DEFAULT", "RSA_2048", "RSA_3072", "RSA_4096",
    "ECC_NIST_P256", "ECC_NIST_P384", "ECC_NIST_P521", "ECC_SECG_P256K1", "ECC_NIST_EDWARDS25519",
    "HMAC_224", "HMAC_256", "HMAC_384", "HMAC_512", "ML_DSA_44", "ML_DSA_65", "ML_DSA_87", "SM2",
    "ML_KEM_512", "ML_KEM_768", "ML_KEM_1024", NULL};
const char *const kms_usage_names[] = {"ENCRYPT_DECRYPT", "SIGN_VERIFY", "GENERATE_VERIFY_MAC",
    "KEY_AGREEMENT", "ENCAPSULATE_DECAPSULATE", NULL};
const char *const kms_origin_names[] = {
    "AWS_KMS", "EXTERNAL", "AWS_CLOUDHSM", "EXTERNAL_KEY_STORE", NULL};

void kms_key_done(struct kms_key *key)
{
	free(key->description);
	key->description = NULL;
	bytes_done(&key->public_key);
}

/*
 * Serializes a key in the order that read_key() expects. Append new fields at the end, so that
 * older records remain readable.
 */
static void write_key(const struct kms_key *key, struct bytes *record)
{
	const char *description = key->description ? key->description : "";

	bytes_append_u32(record, (uint32_t)key->spec);
	bytes_append_u32(record, (uint32_t)key->usage);
	bytes_append_u32(record, (uint32_t)key->origin);
	bytes_append_u32(record, key->is_disabled);
	bytes_append_u32(record, key->has_material);
	bytes_append_text_blob(record, key->material);
	bytes_append_u64(record, (uint64_t)key->created);
	bytes_append_u64(record, (uint64_t)key->deletion);
	bytes_append_u64(record, key->rotation_days);
	bytes_append_u64(record, (uint64_t)key->next_rotation);
	bytes_append_text_blob(record, description);
	bytes_append_blob(record, key->public_key.data, key->public_key.len);
	bytes_append_text_blob(record, key->key_store);
	bytes_append_u64(record, key->handle);
	bytes_append_u32(record, key->is_managed);
	bytes_append_u32(record, key->is_replica);
	bytes_append_u32(record, (uint32_t)key->transition);
	bytes_append_u64(record, (uint64_t)key->transition_end);
	bytes_append_u64(record, key->deletion_days);
	bytes_append_u64(record, (uint64_t)key->on_demand_start);
	bytes_append_u64(record, (uint64_t)key->on_demand_end);
}

static int damaged(struct error *err)
{
	return error_raise(
	    err, ERR_ESTATE_ALTERED, "a row in the 'kms' table failed its integrity check");
}

/* Reads the fields that were added in schema version 10. */
static void read_schema_10_fields(struct bytes_reader *reader, struct kms_key *key)
{
	key->is_managed = bytes_read_u32(reader) != 0;
	key->is_replica = bytes_read_u32(reader) != 0;
	key->transition = (enum kms_transition)bytes_read_u32(reader);
	key->transition_end = (int64_t)bytes_read_u64(reader);
	key->deletion_days = bytes_read_u64(reader);
}

static int read_key(const struct kms_row *row, struct kms_key *key, struct error *err)
{
	struct bytes_reader reader;
	const unsigned char *description, *spki;
	size_t description_len = 0, spki_len = 0;

	*key = (struct kms_key){.number = row->number, .public_key = BYTES_INIT};
	memcpy(key->region, row->region, sizeof(key->region));
	(void)snprintf(key->id, sizeof(key->id), "%.*s", KMS_KEY_ID_LEN, row->name);
	bytes_reader_init(&reader, row->record.data, row->record.len);
	key->spec = (enum kms_spec)bytes_read_u32(&reader);
	key->usage = (enum kms_usage)bytes_read_u32(&reader);
	key->origin = (enum kms_origin)bytes_read_u32(&reader);
	key->is_disabled = bytes_read_u32(&reader) != 0;
	key->has_material = bytes_read_u32(&reader) != 0;
	bytes_read_text(&reader, key->material, KMS_MATERIAL_ID_LEN + 1);
	key->created = (int64_t)bytes_read_u64(&reader);
	key->deletion = (int64_t)bytes_read_u64(&reader);
	key->rotation_days = bytes_read_u64(&reader);
	key->next_rotation = (int64_t)bytes_read_u64(&reader);
	description = bytes_read_blob(&reader, &description_len);
	spki = bytes_read_blob(&reader, &spki_len);
	/* Records from older releases end here, without the custom key store fields. */
	if (!bytes_reader_at_end(&reader)) {
		bytes_read_text(&reader, key->key_store, KMS_STORE_ID_LEN + 1);
		key->handle = bytes_read_u64(&reader);
	}
	if (!bytes_reader_at_end(&reader))
		read_schema_10_fields(&reader, key);
	if (!bytes_reader_at_end(&reader)) {
		key->on_demand_start = (int64_t)bytes_read_u64(&reader);
		key->on_demand_end = (int64_t)bytes_read_u64(&reader);
	}
	if (reader.failed || key->transition >= KMS_TRANSITIONS || key->spec >= KMS_SPECS ||
	    key->usage >= KMS_USAGES || key->origin >= KMS_ORIGINS)
		return damaged(err);
	if (description_len > 0) {
		key->description = strndup((const char *)description, description_len);
		if (!key->description)
			return error_raise(err, ERR_MEMORY);
	}
	if (spki_len > 0)
		bytes_append(&key->public_key, spki, spki_len);
	return bytes_failed(&key->public_key) ? error_raise(err, ERR_MEMORY) : 0;
}

int kms_key_put(struct store *store, struct kms_key *key, struct error *err)
{
	struct kms_row row = {.number = key->number, .kind = KMS_KEY, .record = BYTES_INIT};
	int rc;

	memcpy(row.region, key->region, sizeof(row.region));
	memcpy(row.name, key->id, sizeof(key->id));
	write_key(key, &row.record);
	rc = store_kms_put(store, &row, err);
	key->number = row.number;
	kms_row_done(&row);
	if (rc == 0)
		rc = kms_schedule_task(store, key, err);
	return rc == 0 && kms_is_primary(key) ? kms_synchronize(store, key, err) : rc;
}

/* Decodes 'row' into 'key' if the row was found, and then frees the row. */
static int decode_and_free_row(
    struct store *store, struct kms_row *row, bool found, struct kms_key *key, struct error *err)
{
	int rc = found ? read_key(row, key, err) : 0;

	if (rc == 0 && found)
		rc = store_account(store, key->account, err);
	if (rc != 0)
		kms_key_done(key);
	if (found)
		kms_row_done(row);
	return rc;
}

int kms_key_get(struct store *store, const char *region, const char *id, struct kms_key *key,
    bool *found, struct error *err)
{
	struct kms_row row;
	int rc = store_kms_get(store, KMS_KEY, region, id, &row, found, err);

	return rc == 0 ? decode_and_free_row(store, &row, *found, key, err) : rc;
}

int kms_key_at(
    struct store *store, int64_t number, struct kms_key *key, bool *found, struct error *err)
{
	struct kms_row row;
	int rc = store_kms_at(store, number, &row, found, err);

	return rc == 0 ? decode_and_free_row(store, &row, *found, key, err) : rc;
}

static int read_item(const struct kms_row *row, void *item, struct error *err)
{
	return read_key(row, item, err);
}

static void item_done(void *item)
{
	kms_key_done(item);
}

static const struct kms_reader reader = {sizeof(struct kms_key), read_item, item_done};

static int list(struct store *store, const struct kms_query *query, struct kms_key **keys,
    size_t *count, struct error *err)
{
	char account[ACCOUNT_SIZE];
	void *items = NULL;
	int rc = store_account(store, account, err);

	if (rc == 0)
		rc = kms_list(store, query, &reader, &items, count, err);
	if (rc != 0)
		return rc;
	*keys = items;
	for (size_t i = 0; i < *count; i++)
		memcpy((*keys)[i].account, account, sizeof(account));
	return 0;
}

int kms_key_list(struct store *store, const struct kms_range *range, struct kms_key **keys,
    size_t *count, struct error *err)
{
	const struct kms_query query = {
	    KMS_KEY, range->region, NULL, 0, range->limit, range->after_name};

	return list(store, &query, keys, count, err);
}

int kms_key_list_related(struct store *store, const struct kms_key *key, struct kms_key **keys,
    size_t *count, struct error *err)
{
	const struct kms_query query = {.kind = KMS_KEY, .name = key->id};

	return list(store, &query, keys, count, err);
}

void kms_keys_free(struct kms_key *keys, size_t count)
{
	kms_items_free(&reader, keys, count);
}

void kms_arn(const struct kms_key *key, char arn[KMS_ARN_SIZE])
{
	arn_format(&(struct arn_scope){"kms", key->region, key->account}, "key/", key->id, arn,
	    KMS_ARN_SIZE);
}

bool kms_is_arn_of(const struct kms_key *key, const char *text)
{
	struct arn arn;

	return arn_parse(text, &arn) && strcmp(arn.service, "kms") == 0 &&
	       strcmp(arn.region, key->region) == 0 && strncmp(arn.resource, "key/", 4) == 0 &&
	       strcmp(arn.resource + 4, key->id) == 0;
}
