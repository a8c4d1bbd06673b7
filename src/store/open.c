/* Opening and closing a store: the database and the estate's key, which belong together. */
#include "base/secret.h"
#include "store/private.h"

#include <stdlib.h>
#include <string.h>

/* Under the lock, so that two processes that create at once, or a crash, leave a complete estate.
 */
static int create_locked(struct store *store, struct error *err)
{
	bool exists = false, is_fresh = false;
	int rc = db_prepare(store->db, &exists, err);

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

	if (rc)
		return rc;
	rc = estate_key_load(store, false, err);
	if (!rc)
		rc = estate_key_confirm(store, false, err);
	/* The database and the key belong together if the database was in its place before and
	 * after. */
	if (db_in_place(store->db, &replaced) == 0)
		return rc;
	*err = replaced;
	return ERR_ESTATE_REPLACED;
}

/* NULL on failure. */
static struct store *make(const struct db_place *place, struct error *err)
{
	struct store *store = calloc(1, sizeof(*store));

	if (!store) {
		error_raise(err, ERR_MEMORY);
		return NULL;
	}
	store->ports = place->ports;
	if (place->owner) {
		store->has_owner = true;
		store->owner = *place->owner;
	}
	store->home = strdup(place->home);
	if (!store->home)
		error_raise(err, ERR_MEMORY);
	else if (db_new(place, &store->db, err) == 0)
		return store;
	store_close(store);
	return NULL;
}

/* Times that an estate may be replaced while it is being opened. */
#define OPEN_TRIES 3

int store_open(const char *home, bool create, const struct file_owner *owner,
    const struct ports *ports, struct store **out, struct error *err)
{
	const struct db_place place = {home, owner, ports};
	int rc = 0;

	for (int tries = 0; tries < OPEN_TRIES; tries++) {
		struct store *store = make(&place, err);

		if (!store)
			return (int)err->code;
		rc = create ? directory_make(home, owner, err) : 0;
		if (!rc)
			rc = create ? open_or_create(store, err) : open_existing(store, err);
		if (!rc) {
			*out = store;
			return 0;
		}
		store_close(store);
		if (rc != ERR_ESTATE_REPLACED)
			break;
	}
	return rc;
}

void store_close(struct store *store)
{
	if (!store)
		return;
	db_free(store->db);
	crypto_mac_done(&store->kept_mac);
	secret_wipe(store->seal_key, sizeof(store->seal_key));
	secret_wipe(store->mac_key, sizeof(store->mac_key));
	secret_wipe(store->digest_key, sizeof(store->digest_key));
	for (size_t i = 0; i < store->n_texts; i++)
		free(store->texts[i]);
	free(store->texts);
	free(store->key_tallies);
	free(store->kept_audit);
	free(store->home);
	free(store);
}
