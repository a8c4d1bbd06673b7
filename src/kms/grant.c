/*
 * Stores KMS grants. A grant's "terms" are its principals, operations, and constraints. As on AWS,
 * the ID of a named grant is a hash of its terms, so a repeated request returns the same grant.
 *
 * Earlier localhsm releases used random grant IDs, so an index is needed to find those grants by
 * their terms. Each index entry is a database row named after a hash of kms_unique_name() and the
 * terms. The entry is deleted along with its grant. It has no Region, so it never appears in list
 * results.
 *
 * An older release may share the database and add grants without indexing them. Each lookup
 * therefore starts by adding any missing grants to the index.
 */
#include "kms/kms.h"

#include "base/ports.h"
#include "store/rows/kms.h"

#include <stdio.h>
#include <string.h>

#define NO_REGION ""
/* Offset of the grant's JSON in its database record. The JSON follows an 8-byte creation time. */
#define TERMS_AT 8

/* Loads an index entry. If there is none, initializes a new one with entry->owner set to 0. */
static int get_entry(
    struct store *store, const char *name, struct kms_row *entry, struct error *err)
{
	bool found = false;
	const int rc = store_kms_get(store, KMS_GRANT, NO_REGION, name, entry, &found, err);

	if (rc == 0 && !found) {
		*entry = (struct kms_row){.kind = KMS_GRANT, .region = NO_REGION};
		(void)snprintf(entry->name, sizeof(entry->name), "%s", name);
	}
	return rc;
}

/* Calls get_entry() for the key's grant that has these terms, which are in JSON. */
static int look_up(struct store *store, const struct kms_key *key, const void *terms, size_t len,
    struct kms_row *entry, struct error *err)
{
	struct bytes data = BYTES_INIT, name = BYTES_INIT;
	unsigned char digest[32] = {0};
	char key_name[KMS_UNIQUE_NAME_SIZE];
	int rc;

	bytes_append_format(&data, "kms grant %s ", kms_unique_name(key, key_name));
	bytes_append(&data, terms, len);
	rc = store_mac(store, data.data, data.len, digest, err);
	bytes_append_hex(&name, digest, sizeof(digest));
	if (rc == 0 && (bytes_failed(&data) || bytes_failed(&name)))
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = get_entry(store, bytes_text(&name), entry, err);
	bytes_done(&name);
	bytes_done(&data);
	return rc;
}

static int look_up_grant(struct store *store, const struct kms_key *key,
    const struct kms_row *grant, struct kms_row *entry, struct error *err)
{
	return look_up(
	    store, key, grant->record.data + TERMS_AT, grant->record.len - TERMS_AT, entry, err);
}

static int add_to_index(
    struct store *store, const struct kms_key *key, const struct kms_row *grant, struct error *err)
{
	struct kms_row entry = {.number = 0};
	int rc = look_up_grant(store, key, grant, &entry, err);

	/*
	 * Two unnamed grants can be identical, so the index entry that we found might belong to
	 * another grant. In that case, add a separate entry under this grant's ID. If this grant
	 * had no entry of its own, every later lookup would try to index it again.
	 */
	if (rc == 0 && entry.owner != 0 && entry.owner != grant->number) {
		kms_row_done(&entry);
		rc = get_entry(store, grant->name, &entry, err);
	}
	if (rc == 0 && entry.owner == 0) {
		entry.owner = grant->number;
		rc = store_kms_put(store, &entry, err);
	}
	kms_row_done(&entry);
	return rc;
}

/*
 * Sets *number to the row ID of the key's newest indexed grant, or to 0 if all grants must be
 * indexed. An entry counts only if look_up() finds it, because earlier releases left the Region out
 * of the hash for a multi-Region key.
 */
static int find_last_indexed(
    struct store *store, const struct kms_key *key, int64_t *number, struct error *err)
{
	struct kms_row last = {.number = 0}, entry = {.number = 0};
	bool found = false;
	int rc = store_kms_last_owning(store, KMS_GRANT, key->number, &last, &found, err);

	if (rc == 0 && found)
		rc = look_up_grant(store, key, &last, &entry, err);
	*number = entry.owner != 0 ? last.number : 0;
	kms_row_done(&entry);
	kms_row_done(&last);
	return rc;
}

static int update_index(struct store *store, const struct kms_key *key, struct error *err)
{
	struct kms_query query = {.kind = KMS_GRANT, .owner = key->number};
	struct kms_row *grants = NULL;
	size_t count = 0;
	int rc = find_last_indexed(store, key, &query.after, err);

	if (rc == 0)
		rc = store_kms_list(store, &query, &grants, &count, err);
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = add_to_index(store, key, &grants[i], err);
	kms_rows_free(grants, count);
	return rc;
}

static int find_by_terms(struct store *store, const struct kms_key *key, const struct bytes *terms,
    struct kms_row *grant, bool *found, struct error *err)
{
	struct kms_row entry = {.number = 0};
	int rc = update_index(store, key, err);

	*found = false;
	if (rc == 0)
		rc = look_up(store, key, terms->data, terms->len, &entry, err);
	if (rc == 0 && entry.owner != 0)
		rc = store_kms_at(store, entry.owner, grant, found, err);
	kms_row_done(&entry);
	return rc;
}

static void copy_id(const struct kms_row *row, char id[KMS_GRANT_ID_LEN + 1])
{
	(void)snprintf(id, KMS_GRANT_ID_LEN + 1, "%.*s", KMS_GRANT_ID_LEN, row->name);
}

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
	if (rc == 0 && identity && !found)
		rc = find_by_terms(store, key, terms, &row, &found, err);
	if (rc != 0)
		return rc;
	if (!found)
		return add(store, key, terms, id, err);
	copy_id(&row, id);
	kms_row_done(&row);
	return 0;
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
	copy_id(row, grant->id);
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
	const struct kms_query query = {KMS_GRANT, range->region, id, range->key, range->after,
	    range->limit, range->after_name};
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
