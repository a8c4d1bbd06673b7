/*
 * Finds a grant by its terms, through an index.
 *
 * An entry of the index is a row that the grant owns, so it is deleted with the grant. Its name is
 * a digest of the key and the terms. It has no region, so no list shows it. Each search first
 * enters the grants that are newer than the last entry: versions without the index may share the
 * estate.
 */
#include "kms/kms.h"

#include "base/error.h"
#include "store/rows/kms.h"

#include <string.h>

#define NO_REGION ""

/* Fills in the entry for the terms. Its owner is 0 if the index lacks it. */
static int look_up(struct store *store, const struct kms_key *key, const void *terms, size_t len,
    struct kms_row *entry, struct error *err)
{
	struct bytes data = BYTES_INIT, name = BYTES_INIT;
	unsigned char digest[32] = {0};
	bool found = false;
	int rc;

	bytes_append_format(&data, "kms grant %s ", key->id);
	bytes_append(&data, terms, len);
	rc = store_mac(store, data.data, data.len, digest, err);
	bytes_append_hex(&name, digest, sizeof(digest));
	if (rc == 0 && (bytes_failed(&data) || bytes_failed(&name)))
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = store_kms_get(
		    store, KMS_GRANT, NO_REGION, bytes_text(&name), entry, &found, err);
	if (rc == 0 && !found) {
		*entry = (struct kms_row){.kind = KMS_GRANT, .region = NO_REGION};
		memcpy(entry->name, bytes_text(&name), name.len);
	}
	bytes_done(&name);
	bytes_done(&data);
	return rc;
}

static int enter(
    struct store *store, const struct kms_key *key, const struct kms_row *grant, struct error *err)
{
	struct kms_row entry = {.number = 0};
	int rc = look_up(store, key, grant->record.data + KMS_GRANT_TERMS_AT,
	    grant->record.len - KMS_GRANT_TERMS_AT, &entry, err);

	/* Grants without a name may have equal terms. Each needs an entry, to count as entered. */
	if (entry.owner != 0) {
		entry.number = 0;
		memcpy(entry.name, grant->name, sizeof(entry.name));
	}
	entry.owner = grant->number;
	if (rc == 0)
		rc = store_kms_put(store, &entry, err);
	kms_row_done(&entry);
	return rc;
}

static int update_index(struct store *store, const struct kms_key *key, struct error *err)
{
	struct kms_query query = {.kind = KMS_GRANT, .owner = key->number};
	struct kms_row last, *grants = NULL;
	size_t count = 0;
	bool found = false;
	int rc = store_kms_last_owning(store, KMS_GRANT, key->number, &last, &found, err);

	if (rc == 0 && found) {
		query.after = last.number;
		kms_row_done(&last);
	}
	if (rc == 0)
		rc = store_kms_list(store, &query, &grants, &count, err);
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = enter(store, key, &grants[i], err);
	kms_rows_free(grants, count);
	return rc;
}

int kms_grant_find(struct store *store, const struct kms_key *key, const struct bytes *terms,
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
