/* Opens and closes a store, which consists of a database and the key file that protects it. */
#include "base/secret.h"
#include "store/db-file.h"
#include "store/private.h"
#include "store/share.h"

#include <stdlib.h>
#include <string.h>

/*
 * Opens the database, and creates it and its key file if necessary. The caller holds the write
 * lock, so that concurrent processes can't create mismatched files.
 */
static int create_locked(struct store *store, struct error *err)
{
	bool exists = false, is_fresh = false;
	int rc = db_prepare(store->db, &exists, err);

	/*
	 * Fail if another process moved the database to a PostgreSQL server while we were waiting
	 * for the write lock.
	 */
	if (!rc && !exists && address_exists(store->home))
		return error_raise(err, ERR_ESTATE_REPLACED, store->home);
	if (!rc)
		rc = estate_key_load(store, !exists, err);
	if (!rc)
		rc = db_create(store->db, &is_fresh, err);
	if (!rc)
		rc = estate_key_confirm(store, is_fresh, err);
	if (!rc && is_fresh)
		rc = db_commit(store->db, err);
	if (rc)
		db_rollback(store->db);
	return rc;
}

static int open_or_create(struct store *store, struct error *err)
{
	int rc = db_lock(store->db, DB_WAIT_MS, err);

	if (!rc)
		rc = create_locked(store, err);
	db_unlock(store->db);
	return rc;
}

static int open_existing(struct store *store, struct error *err)
{
	struct error replaced = ERROR_INIT;
	int rc = db_open(store->db, err);

	if (rc == ERR_ESTATE_MISSING && address_exists(store->home))
		return error_raise(err, ERR_ESTATE_REPLACED, store->home);
	if (rc)
		return rc;
	rc = estate_key_load(store, false, err);
	if (!rc)
		rc = estate_key_confirm(store, false, err);
	/*
	 * Check that the database was not replaced while we were reading the key file. If it was,
	 * the key might belong to the new database.
	 */
	if (db_in_place(store->db, &replaced) == 0)
		return rc;
	*err = replaced;
	return ERR_ESTATE_REPLACED;
}

int store_new(const struct db_location *place, struct store **out, struct error *err)
{
	struct store *store = calloc(1, sizeof(*store));

	*out = store;
	if (!store)
		return error_raise(err, ERR_MEMORY);
	store->ports = place->ports;
	store->is_shared = place->address != NULL;
	if (place->owner) {
		store->has_owner = true;
		store->owner = *place->owner;
	}
	store->home = strdup(place->home);
	return store->home ? db_new(place, &store->db, err) : error_raise(err, ERR_MEMORY);
}

static int open_once(struct db_location place, bool create, struct store **store, struct error *err)
{
	struct store_address address;
	bool is_shared = false;
	int rc = store_address_read(place.home, &is_shared, &address, err);

	place.address = is_shared ? &address : NULL;
	if (!rc)
		rc = store_new(&place, store, err);
	store_address_done(&address);
	if (rc)
		return rc;
	if (is_shared || !create)
		return open_existing(*store, err);
	rc = directory_make(place.home, place.owner, err);
	return rc ? rc : open_or_create(*store, err);
}

/* Maximum number of attempts to open a database that other processes keep replacing. */
#define OPEN_TRIES 3

int store_open(const char *home, bool create, const struct file_owner *owner,
    const struct ports *ports, struct store **out, struct error *err)
{
	const struct db_location place = {home, owner, ports};
	int rc = ERR_ESTATE_REPLACED;

	for (int tries = 0; rc == ERR_ESTATE_REPLACED && tries < OPEN_TRIES; tries++) {
		struct store *store = NULL;

		rc = open_once(place, create, &store, err);
		if (rc)
			store_close(store);
		else
			*out = store;
	}
	return rc;
}

void store_checkpoint(struct store *store)
{
	db_checkpoint(store->db);
}

void store_close(struct store *store)
{
	if (!store)
		return;
	db_free(store->copy);
	db_free(store->db);
	crypto_mac_done(&store->kept_mac);
	secret_wipe(store->seal_key, sizeof(store->seal_key));
	secret_wipe(store->mac_key, sizeof(store->mac_key));
	secret_wipe(store->digest_key, sizeof(store->digest_key));
	free(store->key_tallies);
	free(store->kept_audit);
	free(store->home);
	free(store);
}
