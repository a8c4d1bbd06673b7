/* Creates, opens, and frees connection handles for the PostgreSQL driver. */
#include "store/postgres/private.h"

#include "base/descriptor.h"
#include "base/files.h"
#include "store/db-server.h"

#include <stdio.h>
#include <stdlib.h>

const struct db_driver postgres_driver = {.now = postgres_now,
    .expect = postgres_expect,
    .warm_up = postgres_warm_up,
    .slot_check = postgres_slot_check,
    .appends_unlocked = true,
    DB_FUNCTIONS(DB_ENTRY, postgres)};

int postgres_make(const struct db_location *place, struct db **handle, struct error *err)
{
	struct pg_db *db = calloc(1, sizeof(*db));
	int rc;

	if (!db)
		return error_raise(err, ERR_MEMORY);
	db->base.driver = &postgres_driver;
	db->ports = place->ports;
	db->wait_ms = DB_WAIT_MS;
	db->revision = db_new_revision();
	db->home = strdup(place->home);
	db->address_path = path_join(place->home, STORE_ADDRESS_FILE);
	memcpy(db->address.name, place->address->name, sizeof(db->address.name));
	(void)snprintf(db->schema, sizeof(db->schema), "\"localhsm_%s\"", db->address.name);
	if (!db->home || !db->address_path ||
	    secret_copy(&db->address.database, &place->address->database) != 0 ||
	    secret_copy(&db->address.variables, &place->address->variables) != 0)
		rc = error_raise(err, ERR_MEMORY);
	else
		rc = store_address_describe(&db->address, &db->server, err);
	if (rc == 0)
		*handle = &db->base;
	else
		postgres_free(&db->base);
	return rc;
}

void postgres_free(struct db *handle)
{
	struct pg_db *db = pg_of(handle);

	/*
	 * Read any pending responses first, because the server logs an error if we disconnect
	 * without reading them.
	 */
	if (db->state == PG_IDLE && descriptor_verify(db->socket))
		(void)pg_wait(db);
	pg_disconnect(db);
	pg_end(db);
	pg_cache_clear(db);
	pg_statements_free(db);
	store_address_done(&db->address);
	bytes_done(&db->envelope);
	free(db->home);
	free(db->address_path);
	free(db);
}

static struct stat address_file(const struct pg_db *db)
{
	struct stat file;

	return stat(db->address_path, &file) == 0 ? file : (struct stat){0};
}

int postgres_open(struct db *handle, struct error *err)
{
	struct pg_db *db = pg_of(handle);

	db->address_file = address_file(db);
	(void)pg_start(db, pg_head_check);
	return pg_report(db, err);
}

/*
 * Returns true if this host is still configured to use the same database, by checking that its
 * address file is unchanged. This doesn't contact the server. pg_head_read() detects whether the
 * tables on the server were replaced.
 */
bool postgres_is_in_place(struct db *handle)
{
	const struct pg_db *db = pg_of(handle);
	const struct stat now = address_file(db), *then = &db->address_file;

	return !db->is_replaced && now.st_ino == then->st_ino &&
	       now.st_mtim.tv_sec == then->st_mtim.tv_sec &&
	       now.st_mtim.tv_nsec == then->st_mtim.tv_nsec;
}

int postgres_in_place(struct db *handle, struct error *err)
{
	return postgres_is_in_place(handle)
		   ? 0
		   : error_raise(err, ERR_ESTATE_REPLACED, pg_of(handle)->home);
}

const struct bytes *db_envelope(struct db *handle)
{
	return &pg_of(handle)->envelope;
}
