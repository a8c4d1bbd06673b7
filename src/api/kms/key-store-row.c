/* Provides transactions for reading and changing a custom key store. */
#include "api/kms/key-store.h"

int key_store_read(struct estate *estate, const char *id, struct key_store *row, struct error *err)
{
	int rc = store_begin_read(estate_store(estate), err);

	*row = (struct key_store){.password = BYTES_INIT};
	if (rc != 0)
		return rc;
	rc = key_store_find(estate_store(estate), estate_chosen_region(estate), id, row, err);
	store_end_read(estate_store(estate));
	return rc;
}

int key_store_change(struct estate *estate, const char *id, key_store_change_fn *change,
    void *context, struct error *err)
{
	bool is_nested = store_is_bundling(estate_store(estate));
	struct key_store row;
	int rc = is_nested ? 0 : estate_bundle_begin_brief(estate, err);

	if (rc != 0)
		return rc;
	rc = key_store_read(estate, id, &row, err);
	if (rc == 0)
		rc = change(estate, &row, context, err);
	key_store_done(&row);
	return is_nested ? rc : estate_bundle_end(estate, rc, err);
}
