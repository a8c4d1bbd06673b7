/* The key stores of a region: finding and changing them, and their passwords. */
#include "api/kms/key-store.h"

#include "base/error.h"
#include "store/rows/kms.h"

#include <stdio.h>
#include <string.h>

#define PURPOSE_MAX 64

int key_store_find(struct estate *estate, const char *id, struct key_store *row, struct error *err)
{
	bool found = false;
	int rc =
	    key_store_get(estate_store(estate), estate_chosen_region(estate), id, row, &found, err);

	if (rc != 0 || found)
		return rc;
	return error_raisef(err, ERR_KMS_STORE_MISSING, "There is no custom key store %s.", id);
}

static int read_item(const struct kms_row *raw, void *item, struct error *err)
{
	return key_store_decode(raw, item, err);
}

static void item_done(void *item)
{
	key_store_done(item);
}

static const struct kms_reader reader = {sizeof(struct key_store), read_item, item_done};

int key_store_list(struct estate *estate, struct key_store **rows, size_t *count, struct error *err)
{
	const struct kms_query query = {
	    .kind = KMS_KEY_STORE, .region = estate_chosen_region(estate)};
	void *items = NULL;
	int rc = kms_list(estate_store(estate), &query, &reader, &items, count, err);

	if (rc == 0)
		*rows = items;
	return rc;
}

void key_stores_free(struct key_store *rows, size_t count)
{
	kms_items_free(&reader, rows, count);
}

static void purpose_of(const struct key_store *row, char purpose[PURPOSE_MAX])
{
	(void)snprintf(purpose, PURPOSE_MAX, "kms key store %s", row->id);
}

int key_store_seal(
    struct store *store, struct key_store *row, const struct secret *password, struct error *err)
{
	char purpose[PURPOSE_MAX];

	purpose_of(row, purpose);
	bytes_clear(&row->password);
	return store_seal(store, purpose, password, &row->password, err);
}

int key_store_unseal(
    struct store *store, const struct key_store *row, struct secret *password, struct error *err)
{
	char purpose[PURPOSE_MAX];

	purpose_of(row, purpose);
	return store_unseal(store, purpose, row->password.data, row->password.len, password, err);
}

int key_store_read(struct estate *estate, const char *id, struct key_store *row, struct error *err)
{
	int rc = store_begin_read(estate_store(estate), err);

	*row = (struct key_store){.password = BYTES_INIT};
	if (rc != 0)
		return rc;
	rc = key_store_find(estate, id, row, err);
	store_end_read(estate_store(estate));
	return rc;
}

int key_store_change(struct estate *estate, const char *id, key_store_change_fn *change,
    void *context, struct error *err)
{
	bool is_nested = store_is_bundling(estate_store(estate));
	struct key_store row;
	int rc = is_nested ? 0 : estate_bundle_begin(estate, err);

	if (rc != 0)
		return rc;
	rc = key_store_read(estate, id, &row, err);
	if (rc == 0)
		rc = change(estate, &row, context, err);
	key_store_done(&row);
	return is_nested ? rc : estate_bundle_end(estate, rc, err);
}
