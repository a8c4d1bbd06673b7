/*
 * Declares the operations that only PostgreSQL databases support: creating, replacing, and dropping
 * the whole set of tables. The functions that modify tables run in a write transaction, which the
 * caller must end.
 */
#ifndef LOCALHSM_STORE_DB_SERVER_H
#define LOCALHSM_STORE_DB_SERVER_H

#include "store/db.h"

/*
 * Returns the encrypted copy of the database's master key, which db_open() read from the server.
 * See estate_key_envelope().
 */
const struct bytes *db_envelope(struct db *handle);

/*
 * Begins a transaction, and creates empty tables. Call this instead of db_open(). 'generation' is a
 * random ID for the new set of tables.
 *
 * Returns ERR_SHARE if the schema already contains tables. An interrupted attempt can leave tables
 * behind. To replace those tables, pass that attempt's 'generation' value as 'abandoned'.
 */
MUST_CHECK int db_server_create(
    struct db *handle, int64_t generation, int64_t abandoned, struct error *err);
/*
 * Begins a transaction, and stores the schema version in *version. Call this instead of db_open()
 * to access a database that might have a different schema version.
 *
 * If 'is_upgrade' is true, also repairs the problems that db_server_inspect() detects. An upgrade
 * fails with ERR_DATABASE_SCHEMA if the schema is too new.
 */
MUST_CHECK int db_server_begin(
    struct db *handle, bool is_upgrade, int64_t *version, struct error *err);

/*
 * Checks whether any table has no replica identity, or is owned by an individual user instead of
 * the schema's owner. Call this outside a transaction.
 */
MUST_CHECK int db_server_inspect(
    struct db *handle, bool *lacks_identity, bool *has_other_owner, struct error *err);

/*
 * The next three functions replace or remove all data. Afterward, other processes that have the
 * database open get ERR_ESTATE_REPLACED.
 */
/* Deletes all rows, without blocking readers. */
MUST_CHECK int db_server_empty(struct db *handle, const struct bytes *envelope, struct error *err);
/* Drops the tables, and re-creates them empty with the current schema. */
MUST_CHECK int db_server_rebuild(struct db *handle, struct error *err);
MUST_CHECK int db_server_drop(struct db *handle, struct error *err);

#endif
