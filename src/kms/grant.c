/*
 * Stores KMS grants. A grant's "terms" are its principals, operations, and constraints. As on AWS,
 * the ID of a named grant is a hash of its terms, so a repeated request returns the same grant.
 */
#include "kms/kms.h"

#include "base/ports.h"
#include "store/rows/kms.h"

#include <stdio.h>
#include <string.h>

/* Offset of the grant's JSON in its database record. The JSON follows an 8-byte creation time. */
#define TERMS_AT 8

/*
 * Generates a grant ID. An unnamed grant gets a random ID. A named grant's ID is a hash of its
 * fields, the key ID, and the Region. The Region is included because related multi-Region keys
 * share a key ID but have separate grants.
 */
static int make_id(struct store *store, const struct kms_key *key, const struct bytes *identity,
    char id[KMS_GRANT_ID_LEN + 1], struct error *err)
{
	struct bytes data = BYTES_INIT, hex = BYTES_INIT;
	unsigned char number[KMS_GRANT_ID_LEN / 2] = {0};
	int rc;

	if (identity) {
		bytes_append_format(&data, "kms grant id %s %s ", key->region, key->id);
		bytes_append(&data, identity->data, identity->len);
		rc = store_mac(store, data.data, data.len, number, err);
	} else {
		rc = ports_random(store_ports(store), number, sizeof(number), err);
	}
	bytes_append_hex(&hex, number, sizeof(number));
	if (rc == 0 && (bytes_failed(&data) || bytes_failed(&hex)))
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		memcpy(id, bytes_text(&hex), KMS_GRANT_ID_LEN + 1);
	bytes_done(&hex);
	bytes_done(&data);
	return rc;
}

static int add(struct store *store, const struct kms_key *key, const struct bytes *terms,
    const char *id, struct error *err)
{
	struct kms_row row = {.kind = KMS_GRANT, .owner = key->number, .record = BYTES_INIT};
	int64_t now = 0;
	int rc = store_stamp(store, 0, &now, err);

	if (rc != 0)
		return rc;
	memcpy(row.region, key->region, sizeof(row.region));
	memcpy(row.name, id, KMS_GRANT_ID_LEN + 1);
	bytes_append_u64(&row.record, (uint64_t)now);
	bytes_append(&row.record, terms->data, terms->len);
	rc = store_kms_put(store, &row, err);
	kms_row_done(&row);
	return rc;
}

int kms_grant_create(struct store *store, const struct kms_key *key, const struct bytes *terms,
    const struct bytes *identity, char id[KMS_GRANT_ID_LEN + 1], struct error *err)
{
	struct kms_row row = {.number = 0};
	bool found = false;
	int rc = make_id(store, key, identity, id, err);

	if (rc == 0 && identity)
		rc = store_kms_get(store, KMS_GRANT, key->region, id, &row, &found, err);
	kms_row_done(&row);
	return rc == 0 && !found ? add(store, key, terms, id, err) : rc;
}

int kms_grant_delete(struct store *store, const char *region, int64_t key, const char *id,
    bool *found, struct error *err)
{
	struct kms_row row = {.number = 0};
	int rc = store_kms_get(store, KMS_GRANT, region, id, &row, found, err);

	*found = rc == 0 && *found && (key == 0 || row.owner == key);
	if (*found)
		rc = store_kms_remove(store, row.number, err);
	kms_row_done(&row);
	return rc;
}

static int read_item(const struct kms_row *row, void *item, struct error *err)
{
	struct kms_grant *grant = item;
	struct bytes_reader record;

	*grant = (struct kms_grant){.number = row->number, .key = row->owner};
	(void)snprintf(grant->id, sizeof(grant->id), "%.*s", KMS_GRANT_ID_LEN, row->name);
	bytes_reader_init(&record, row->record.data, row->record.len);
	grant->created = (int64_t)bytes_read_u64(&record);
	bytes_append(&grant->terms, row->record.data + TERMS_AT, row->record.len - TERMS_AT);
	return bytes_failed(&grant->terms) ? error_raise(err, ERR_MEMORY) : 0;
}

static void item_done(void *item)
{
	bytes_done(&((struct kms_grant *)item)->terms);
}

static const struct kms_reader reader = {sizeof(struct kms_grant), read_item, item_done};

int kms_grant_list(struct store *store, const struct kms_range *range, const char *id,
    struct kms_grant **grants, size_t *count, struct error *err)
{
	const struct kms_query query = {
	    KMS_GRANT, range->region, id, range->key, range->limit, range->after_name};
	void *items = NULL;
	int rc = kms_list(store, &query, &reader, &items, count, err);

	if (rc == 0)
		*grants = items;
	return rc;
}

void kms_grants_free(struct kms_grant *grants, size_t count)
{
	kms_items_free(&reader, grants, count);
}
