/*
 * Declares the operations that only SQLite databases support: creating, exporting, replacing, and
 * removing the database files.
 */
#ifndef LOCALHSM_STORE_DB_FILE_H
#define LOCALHSM_STORE_DB_FILE_H

#include "base/attributes.h"
#include "store/db.h"

struct secret;
struct source;

/*
 * Finishes any interrupted snapshot load, and sets *exists to true if a database file exists. Call
 * this before db_create(), while holding the write lock.
 */
MUST_CHECK int db_prepare(struct db *handle, bool *exists, struct error *err);
/*
 * Opens the database, and creates it if necessary. Sets *is_fresh to true if the tables were just
 * created. In that case a transaction is still open, and the caller must add the initial rows and
 * call db_commit().
 */
MUST_CHECK int db_create(struct db *handle, bool *is_fresh, struct error *err);

/*
 * Copies the database 'from' into memory, and migrates the copy from schema 'version' to the
 * current schema. 'from' must be in a transaction. The caller must free *copy, even on failure.
 */
MUST_CHECK int db_memory_copy(const struct db_location *place, struct db *from, int64_t version,
    struct db **copy, struct error *err);

/*
 * Begins a read transaction, and exposes a consistent image of the database file through 'image'.
 * No other transaction may be open until db_image_close().
 */
MUST_CHECK int db_image_open(struct db *handle, struct source *image, struct error *err);
void db_image_close(struct db *handle);

/*
 * Checks the database's structural integrity and foreign keys. Use this only on a database that no
 * other process has open.
 */
MUST_CHECK int db_check(struct db *handle, struct error *err);

/*
 * The state of a snapshot that is being loaded to replace the current database. Other writers are
 * blocked until this object is freed.
 */
struct db_loading;
/*
 * Acquires the write lock and starts loading a snapshot. Sets *existed to true if a database
 * already exists. In that case, returns ERR_LAB unless 'replace' is true.
 */
MUST_CHECK int db_loading_begin(const struct db_location *place, bool replace,
    struct db_loading **loading, bool *existed, struct error *err);
/*
 * Writes the new key file and database to a staging directory. The caller can then open the
 * database at db_loading_home(), but must close it before calling db_loading_place().
 */
MUST_CHECK int db_loading_fill(struct db_loading *loading, const struct secret *key,
    const struct source *image, struct error *err);
const char *db_loading_home(const struct db_loading *loading);
/*
 * Moves all committed changes from the WAL into the main database file, and waits until they are on
 * disk.
 */
MUST_CHECK int db_flush_wal(struct db *handle, struct error *err);
/* Atomically replaces the current database and key file with the staged ones. */
MUST_CHECK int db_loading_place(struct db_loading *loading, struct error *err);
/*
 * Releases the write lock, and removes any staged files that were not installed. 'loading' may be
 * NULL.
 */
void db_loading_free(struct db_loading *loading);

/* Removes the open database, but keeps the key file. The caller must hold the write lock. */
MUST_CHECK int db_remove_keeping_key(struct db *handle, struct error *err);
/* Removes the database and its key file. Returns ERR_ESTATE_MISSING if neither exists. */
MUST_CHECK int db_remove(const struct db_location *place, struct error *err);

#endif
