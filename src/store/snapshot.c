/* Exports, validates, loads, and removes database snapshots. */
#include "store/snapshot.h"

#include "base/secret.h"
#include "store/db-file.h"
#include "store/private.h"
#include "store/schema.h"
#include "store/share.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

int store_image_open(struct store *store, struct source *image, struct error *err)
{
	const struct db_location place = {store->home, NULL, store->ports};
	/*
	 * Beginning a transaction runs any scheduled tasks that are due, so the exported database
	 * will be up to date.
	 */
	int rc = store_begin_read(store, err);

	if (!rc && store->is_shared)
		rc = db_memory_copy(&place, store->db, SCHEMA_VERSION, &store->copy, err);
	store_end_read(store);
	if (!rc)
		rc = db_image_open(store->is_shared ? store->copy : store->db, image, err);
	if (rc)
		store_image_close(store);
	return rc;
}

void store_image_close(struct store *store)
{
	if (!store->is_shared || store->copy)
		db_image_close(store->is_shared ? store->copy : store->db);
	db_free(store->copy);
	store->copy = NULL;
}

const char *store_home(const struct store *store)
{
	return store->home;
}

int store_estate_key(struct store *store, struct secret *key, struct error *err)
{
	int rc = estate_key_read(store, key, err);

	return rc ? rc : estate_key_belongs(store, key, err);
}

static int read_name(struct store *store UNUSED, struct db_rows *statement,
    const void *context UNUSED, void *item, struct error *err)
{
	return sql_text_copy(statement, 0, item, err);
}

static void free_name(void *item)
{
	free(*(char **)item);
}

static int check_settings(struct store *store, struct error *err)
{
	static const struct sql_reader reader = {sizeof(char *), read_name, free_name};
	struct sql_items names;
	struct db_rows *statement = NULL;
	int rc = db_query(store->db, err, &statement, "SELECT name FROM setting", "");

	if (!rc)
		rc = sql_collect(store, statement, &reader, NULL, &names, err);
	if (rc)
		return rc;
	for (size_t i = 0; i < names.count; i++) {
		char *name = ((char **)names.items)[i], *value = NULL;

		if (!rc)
			rc = name ? store_setting_get(store, name, &value, err)
				  : error_raise(err, ERR_ESTATE_ALTERED, "a setting has no name");
		free(value);
		free(name);
	}
	free(names.items);
	return rc;
}

int store_check(struct store *store, struct error *err)
{
	int rc = store->is_shared ? 0 : db_check(store->db, err);

	return rc ? rc : check_settings(store, err);
}

struct store_loading {
	struct db_loading *files;
	char *home;
	struct store *inner; /* The staged database, or NULL if it is not open */
	struct file_owner owner;
	bool has_owner;
	const struct ports *ports;
};

int store_loading_begin(const char *home, bool replace, const struct file_owner *owner,
    const struct ports *ports, struct store_loading **out, bool *existed, struct error *err)
{
	const struct db_location place = {home, owner, ports};
	struct store_loading *loading = calloc(1, sizeof(*loading));
	int rc;

	if (!loading)
		return error_raise(err, ERR_MEMORY);
	loading->ports = ports;
	loading->has_owner = owner != NULL;
	if (owner)
		loading->owner = *owner;
	loading->home = strdup(home);
	rc = loading->home ? db_loading_begin(&place, replace, &loading->files, existed, err)
			   : error_raise(err, ERR_MEMORY);
	if (rc)
		store_loading_free(loading);
	else
		*out = loading;
	return rc;
}

int store_loading_open(struct store_loading *loading, const struct secret *key,
    const struct source *image, struct store **store, struct error *err)
{
	int rc = db_loading_fill(loading->files, key, image, err);

	if (!rc)
		rc = store_open(db_loading_home(loading->files), false,
		    loading->has_owner ? &loading->owner : NULL, loading->ports, &loading->inner,
		    err);
	if (!rc)
		*store = loading->inner;
	return rc;
}

static int place_files(struct store_loading *loading, struct error *err)
{
	int rc = db_flush_wal(loading->inner->db, err);

	store_close(loading->inner);
	loading->inner = NULL;
	return rc ? rc : db_loading_place(loading->files, err);
}

int store_loading_place(struct store_loading *loading, struct error *err)
{
	struct store_address address;
	const struct db_location place = {loading->home, NULL, loading->ports, &address};
	bool is_shared = false;
	int rc = store_address_read(loading->home, &is_shared, &address, err);

	assert(loading->inner);
	if (!rc)
		rc = is_shared ? share_replace(&place, loading->inner, err)
			       : place_files(loading, err);
	store_address_done(&address);
	return rc;
}

void store_loading_free(struct store_loading *loading)
{
	if (!loading)
		return;
	store_close(loading->inner);
	db_loading_free(loading->files);
	free(loading->home);
	free(loading);
}

int store_remove(
    const char *home, const struct file_owner *owner, const struct ports *ports, struct error *err)
{
	struct store_address address;
	struct db_location place = {home, owner, ports, &address};
	bool is_shared = false;
	int rc = store_address_read(home, &is_shared, &address, err);

	if (!rc && is_shared)
		rc = share_remove(&place, err);
	store_address_done(&address);
	place.address = NULL;
	return rc ? rc : db_remove(&place, err);
}
