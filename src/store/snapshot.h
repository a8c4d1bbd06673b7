/*
 * Exports, loads, and removes an entire database.
 *
 * To load a snapshot, call store_loading_begin() and store_loading_open(), validate the data, and
 * then call store_loading_place(). Always finish with store_loading_free().
 *
 * The database, its WAL, and its key are separate files, but they must be replaced together. The
 * new files are therefore staged in a directory that is renamed to "estate.new" when complete. Any
 * process that finds this directory moves its files into place before opening the database.
 */
#ifndef LOCALHSM_STORE_SNAPSHOT_H
#define LOCALHSM_STORE_SNAPSHOT_H

#include "base/attributes.h"
#include "store/store.h"

struct source;

/*
 * Exposes a consistent image of the database through 'image'. Don't use the store for anything else
 * until store_image_close().
 */
MUST_CHECK int store_image_open(struct store *store, struct source *image, struct error *err);
void store_image_close(struct store *store);
/* Returns the estate's directory. */
const char *store_home(const struct store *store);
/* Appends the master key that the store was opened with to 'key'. */
MUST_CHECK int store_estate_key(struct store *store, struct secret *key, struct error *err);
/*
 * Checks the database's structure and the MACs of its settings. Call this in a read transaction on
 * a snapshot that is being loaded.
 */
MUST_CHECK int store_check(struct store *store, struct error *err);

/*
 * The state of a snapshot that is being loaded to replace the current database. Other writers are
 * blocked until this object is freed.
 */
struct store_loading;
/*
 * Acquires the write lock, and starts loading a snapshot into the directory 'home'. Sets *existed
 * to true if the directory already contains a database. Returns ERR_LAB if it does and 'replace' is
 * false.
 */
MUST_CHECK int store_loading_begin(const char *home, bool replace, const struct file_owner *owner,
    const struct ports *ports, struct store_loading **loading, bool *existed, struct error *err);
/*
 * Writes the key and database image to a staging directory, and opens them as *store. 'loading'
 * owns that store, so don't close it.
 */
MUST_CHECK int store_loading_open(struct store_loading *loading, const struct secret *key,
    const struct source *image, struct store **store, struct error *err);
/*
 * Replaces the current database with the staged one. Don't use the store from store_loading_open()
 * after this call.
 */
MUST_CHECK int store_loading_place(struct store_loading *loading, struct error *err);
/*
 * Releases the write lock, and removes any staged files that were not installed. 'loading' may be
 * NULL.
 */
void store_loading_free(struct store_loading *loading);

/*
 * Removes the database files in 'home'. For a shared database, also drops its tables on the server.
 * Returns ERR_ESTATE_MISSING if there is nothing to remove.
 */
MUST_CHECK int store_remove(
    const char *home, const struct file_owner *owner, const struct ports *ports, struct error *err);

#endif
