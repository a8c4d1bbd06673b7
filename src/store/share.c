/*
 * Moves a local database to a PostgreSQL server, and connects other hosts to it. This file also
 * replaces, upgrades, and removes shared databases.
 */
#include "store/share.h"

#include "base/bytes.h"
#include "base/source.h"
#include "store/db-file.h"
#include "store/db-server.h"
#include "store/private.h"
#include "store/schema.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/*
 * A slot that no process ever takes. PostgreSQL's slots are odd, and SQLite's are at least 2^50.
 * Zero wouldn't do, because it is the slot of every process that hasn't logged in.
 */
#define UNUSED_SLOT (INT64_C(1) << 49)

/*
 * Copies every table into the server's empty tables, and commits the server's transaction.
 *
 * The copied logins are ended, because their processes can still have locks on this server. Their
 * rows remain, so that the logouts reach the audit log.
 */
static int copy_tables_and_commit(
    struct db *from, struct db *server, const struct ports *ports, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < SCHEMA_TABLES; i++) {
		ports_progress(ports, "Copying tables", i, SCHEMA_TABLES);
		rc = db_copy_table(from, server, schema_tables[i].name, err);
		if (rc == 0)
			rc = ports_check_interrupt(ports, err);
	}
	if (rc == 0)
		rc = db_run(server, err, "UPDATE login SET slot = ?", "i", UNUSED_SLOT);
	return rc != 0 ? rc : db_commit(server, err);
}

static int remove_file(const char *home, const char *name, struct error *err)
{
	char *path = path_join(home, name);
	int rc = path ? 0 : error_raise(err, ERR_MEMORY);

	if (path && unlink(path) != 0 && errno != ENOENT)
		rc = error_raise(err, ERR_ESTATE_WRITE, home, strerror(errno));
	free(path);
	return rc;
}

bool store_is_shared(const struct store *store)
{
	return store->is_shared;
}

int store_inspect(
    struct store *store, bool *lacks_identity, bool *has_other_owner, struct error *err)
{
	return db_server_inspect(store->db, lacks_identity, has_other_owner, err);
}

struct move {
	struct store *store;
	const struct store_address *address;
	store_keep_fn *keep;
	void *context;
	struct db *server;
	int64_t generation;
};

/*
 * Creates the tables on the PostgreSQL server, and tags them with a random ID (the generation). The
 * ID is also saved locally. If the move to the server is interrupted, the next attempt uses the ID
 * to recognize the leftover tables and replace them.
 */
static int begin_on_server(struct move *move, struct error *err)
{
	const struct store *store = move->store;
	struct store_address earlier;
	int64_t abandoned = 0;
	bool found = false;
	int rc = 0;

	if (address_read(store->home, &found, &earlier, &abandoned, NULL) != 0)
		abandoned = 0;
	store_address_done(&earlier);
	move->generation = abandoned;
	while (rc == 0 && move->generation == 0)
		rc = ports_random(store->ports, &move->generation, sizeof(move->generation), err);
	return rc != 0 ? rc : db_server_create(move->server, move->generation, abandoned, err);
}

static int write_address(const struct move *move, int64_t generation, struct error *err)
{
	const struct store *store = move->store;

	return address_write(
	    store->home, move->address, generation, store->has_owner ? &store->owner : NULL, err);
}

static int move_image(const struct move *move, const struct source *image, struct error *err)
{
	struct store *store = move->store;
	struct secret key = SECRET_INIT;
	int rc = estate_key_read(store, &key, err);

	if (rc == 0)
		rc = estate_key_belongs(store, &key, err);
	if (rc == 0)
		rc = move->keep(move->context, &key, image, err);
	secret_done(&key);
	if (rc == 0)
		rc = write_address(move, move->generation, err);
	return rc != 0 ? rc : copy_tables_and_commit(store->db, move->server, store->ports, err);
}

static int move_locked(struct move *move, struct error *err)
{
	struct db *local = move->store->db;
	struct source image;
	int rc = db_in_place(local, err);

	if (rc == 0)
		rc = begin_on_server(move, err);
	if (rc == 0)
		rc = db_image_open(local, &image, err);
	if (rc != 0)
		return rc;
	rc = move_image(move, &image, err);
	db_image_close(local);
	if (rc == 0)
		rc = db_remove_keeping_key(local, err);
	/*
	 * The upload to the server is complete, so clear the locally saved ID that marks it as
	 * unfinished. Otherwise, a later store_share() call would treat the server's tables as
	 * leftovers and replace them.
	 */
	if (rc == 0 && write_address(move, 0, NULL) != 0)
		ports_log(move->store->ports, LOG_LEVEL_WARN, "store",
		    "The estate is now shared, but " STORE_ADDRESS_FILE " could not be updated");
	return rc;
}

int store_share(struct store *store, const struct store_address *address, store_keep_fn *keep,
    void *context, struct error *err)
{
	const struct db_location place = {store->home, NULL, store->ports, address};
	struct move move = {store, address, keep, context};
	int rc;

	if (store->is_shared)
		return error_raisef(
		    err, ERR_SHARE, "The estate at %s is already shared", store->home);
	rc = db_new(&place, &move.server, err);
	if (rc == 0)
		rc = db_lock(store->db, DB_WAIT_MS, err);
	if (rc == 0)
		rc = move_locked(&move, err);
	db_unlock(store->db);
	db_free(move.server);
	return rc;
}

/* Checks that the shared database can be opened with 'key'. */

static int try_key(const struct db_location *place, const struct secret *key, struct error *err)
{
	struct store *store = NULL;
	int rc = store_new(place, &store, err);

	if (rc == 0)
		rc = db_open(store->db, err);
	if (rc == 0)
		rc = estate_key_use(store, key, err);
	if (rc == 0)
		rc = estate_key_confirm(store, false, err);
	store_close(store);
	return rc;
}

/*
 * Fails if 'home' contains a key file that differs from 'key'. A matching key file is accepted,
 * because an interrupted 'localhsm join' or 'localhsm destroy' can leave one behind.
 */
static int check_key_file(const char *home, const struct secret *key, struct error *err)
{
	struct secret present = SECRET_INIT;
	int rc = store_invitation_key(home, &present, err);

	if (rc == 0 && !secret_equal(&present, key))
		rc = error_raisef(err, ERR_JOIN,
		    "The directory %s contains the key of another estate. Run 'localhsm %s' first, "
		    "or set LOCALHSM_HOME to another directory",
		    home, address_exists(home) ? "leave" : "destroy");
	secret_done(&present);
	return rc == ERR_ESTATE_KEY ? 0 : rc;
}

/*
 * Fails if the directory already uses a different database. Sets *is_same to true if it already has
 * the same connection settings.
 */
static int check_home(const struct db_location *place, bool *is_same, struct error *err)
{
	struct store_address present;
	char *database = path_join(place->home, "estate.db");
	bool is_shared = false;
	int rc = store_address_read(place->home, &is_shared, &present, err);

	if (rc == 0 && !database)
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0 && file_exists(database))
		rc = error_raisef(err, ERR_JOIN,
		    "The directory %s already contains a local estate. Set LOCALHSM_HOME to "
		    "another directory, or run 'localhsm destroy' to delete the local estate first",
		    place->home);
	if (rc == 0 && is_shared && strcmp(present.name, place->address->name) != 0)
		rc = error_raisef(err, ERR_JOIN,
		    "The directory %s is already connected to the shared estate '%s'. Run "
		    "'localhsm leave' first, or set LOCALHSM_HOME to another directory",
		    place->home, present.name);
	*is_same = is_shared && secret_equal(&present.database, &place->address->database) &&
		   secret_equal(&present.variables, &place->address->variables);
	store_address_done(&present);
	free(database);
	return rc;
}

static int write_key(const struct db_location *place, const struct secret *key, struct error *err)
{
	char *path = path_join(place->home, "estate.key");
	int rc = path ? file_write(path, key->data, key->len, 0600, place->owner, err)
		      : error_raise(err, ERR_MEMORY);

	free(path);
	return rc;
}

static int join_locked(const struct db_location *place, const struct secret *key, struct error *err)
{
	bool is_same = false;
	int rc = check_home(place, &is_same, err);

	if (rc == 0)
		rc = check_key_file(place->home, key, err);
	if (rc == 0)
		rc = write_key(place, key, err);
	/*
	 * Don't rewrite an unchanged address file, because running programs would conclude that the
	 * database was replaced.
	 */
	return rc != 0 || is_same
		   ? rc
		   : address_write(place->home, place->address, 0, place->owner, err);
}

int store_join(const char *home, const struct store_address *address, const struct secret *key,
    const struct file_owner *owner, const struct ports *ports, struct error *err)
{
	const struct db_location place = {home, owner, ports, address},
				 local = {home, owner, ports};
	struct db *files = NULL;
	int rc = try_key(&place, key, err);

	if (rc == 0)
		rc = directory_make(home, owner, err);
	if (rc == 0)
		rc = db_new(&local, &files, err);
	if (rc == 0)
		rc = db_lock(files, DB_WAIT_MS, err);
	if (rc == 0)
		rc = join_locked(&place, key, err);
	db_free(files);
	return rc;
}

static int refuse_local(const char *home, struct error *err)
{
	return error_raisef(
	    err, ERR_SHARE, "The directory %s is not connected to a shared estate", home);
}

int store_leave(const char *home, struct error *err)
{
	int rc = address_exists(home) ? remove_file(home, STORE_ADDRESS_FILE, err)
				      : refuse_local(home, err);

	if (rc == 0)
		rc = remove_file(home, "estate.key", err);
	return rc != 0 ? rc : remove_file(home, "estate.lock", err);
}

/*
 * Reads this host's key file, and verifies that the key opens the shared database. The check is
 * needed because someone might have replaced the database with an unrelated one of the same name.
 */
static int read_host_key(const struct db_location *place, struct secret *key, struct error *err)
{
	int rc = store_invitation_key(place->home, key, err);

	return rc != 0 ? rc : try_key(place, key, err);
}

/*
 * Encrypts the master key of the store 'from', so that it can be saved on the server. The
 * encryption key comes from this host's key file. Every host that shares the database has the same
 * key file.
 */
static int make_envelope(
    const struct db_location *place, struct store *from, struct bytes *envelope, struct error *err)
{
	struct secret host_key = SECRET_INIT, key = SECRET_INIT;
	int rc = read_host_key(place, &host_key, err);

	if (rc == 0)
		rc = estate_key_read(from, &key, err);
	if (rc == 0)
		rc = estate_key_envelope(&host_key, &key, envelope, err);
	secret_done(&host_key);
	secret_done(&key);
	return rc;
}

int share_replace(const struct db_location *place, struct store *from, struct error *err)
{
	struct bytes envelope = BYTES_INIT;
	struct db *server = NULL;
	int rc = make_envelope(place, from, &envelope, err);

	if (rc == 0)
		rc = db_new(place, &server, err);
	if (rc == 0)
		rc = db_begin(server, DB_WRITE_BUNDLE, err);
	if (rc == 0)
		rc = db_server_empty(server, &envelope, err);
	if (rc == 0)
		rc = copy_tables_and_commit(from->db, server, place->ports, err);
	db_free(server);
	bytes_done(&envelope);
	return rc;
}

/*
 * Checks that this host has the shared database's key, before the database is deleted. If the
 * database has a different schema version, the key can't be verified, so the check passes.
 */
static int check_owner(const struct db_location *place, struct error *err)
{
	struct secret key = SECRET_INIT;
	int rc = read_host_key(place, &key, err);

	secret_done(&key);
	return rc == ERR_DATABASE_SCHEMA ? 0 : rc;
}

int share_remove(const struct db_location *place, struct error *err)
{
	struct db *server = NULL;
	int64_t version;
	int rc = check_owner(place, err);

	if (rc == 0)
		rc = db_new(place, &server, err);
	if (rc == 0)
		rc = db_server_begin(server, false, &version, err);
	if (rc == 0)
		rc = db_server_drop(server, err);
	if (rc == 0)
		rc = db_commit(server, err);
	db_free(server);
	return rc;
}

static int upgrade(const struct db_location *place, int64_t *version, struct error *err)
{
	struct db *server = NULL, *copy = NULL;
	int rc = db_new(place, &server, err);

	if (rc == 0)
		rc = db_server_begin(server, true, version, err);
	if (rc == 0 && *version < SCHEMA_VERSION) {
		rc = db_memory_copy(place, server, *version, &copy, err);
		if (rc == 0)
			rc = db_server_rebuild(server, err);
		if (rc == 0)
			rc = copy_tables_and_commit(copy, server, place->ports, err);
	} else if (rc == 0) {
		rc = db_commit(server, err);
	}
	db_free(copy);
	db_free(server);
	return rc;
}

int store_upgrade(
    const char *home, const struct ports *ports, int *from, int *to, struct error *err)
{
	struct store_address address;
	const struct db_location place = {home, NULL, ports, &address};
	int64_t version = 0;
	bool is_shared = false;
	int rc = store_address_read(home, &is_shared, &address, err);

	if (rc == 0)
		rc = is_shared ? upgrade(&place, &version, err) : refuse_local(home, err);
	store_address_done(&address);
	*from = (int)version;
	*to = SCHEMA_VERSION;
	return rc;
}
