/* What only an estate in SQLite has: files that are made, taken out as bytes, replaced and removed.
 */
#ifndef LOCALHSM_STORE_DB_FILE_H
#define LOCALHSM_STORE_DB_FILE_H

#include "base/attributes.h"
#include "store/db.h"

#include <stdbool.h>
#include <stddef.h>

struct secret;
struct source;

/* For db_create, between db_lock and db_unlock: puts the estate's files in order, and says if there
 * is a database. */
MUST_CHECK int db_prepare(struct db *handle, bool *exists, struct error *err);
/*
 * Opens the database, or makes it. *is_fresh says that the tables were just
 * made, in a transaction that the caller fills and ends with db_commit.
 */
MUST_CHECK int db_create(struct db *handle, bool *is_fresh, struct error *err);

/*
 * A copy in memory of another database, which has that schema version and is in a transaction. The
 * copy has this version's schema. The caller frees it, also on failure.
 */
MUST_CHECK int db_memory_copy(const struct db_place *place, struct db *from, int64_t version,
    struct db **copy, struct error *err);

/*
 * Begins a transaction for reading, and gives the whole database as it is seen there. Outside of
 * transactions; until db_image_close there is no other one.
 */
MUST_CHECK int db_image_open(struct db *handle, struct source *image, struct error *err);
void db_image_close(struct db *handle);

/*
 * What the database can check by itself: its own structure, and that no row refers to a missing
 * one. Only for a database that nobody else has: it is mapped into memory from then on.
 */
MUST_CHECK int db_check(struct db *handle, struct error *err);

/* An estate that is about to take another one's place. Writers of that one wait until this is
 * freed. */
struct db_loading;
/* Without replace, ERR_LAB if place has an estate; otherwise *existed says so. */
MUST_CHECK int db_loading_begin(const struct db_place *place, bool replace,
    struct db_loading **loading, bool *existed, struct error *err);
/* Writes the files of the new estate. It can then be opened at db_loading_home, and must be closed
 * before db_loading_place. */
MUST_CHECK int db_loading_fill(struct db_loading *loading, const struct secret *key,
    const struct source *image, struct error *err);
const char *db_loading_home(const struct db_loading *loading);
/* Moves all that was committed from side files into the database itself, and waits for the disk. */
MUST_CHECK int db_complete(struct db *handle, struct error *err);
MUST_CHECK int db_loading_place(struct db_loading *loading, struct error *err);
/* Removes what was not placed. Takes NULL. */
void db_loading_free(struct db_loading *loading);

/* Removes the open database, and leaves the estate's key. Between db_lock and db_unlock. */
MUST_CHECK int db_retire(struct db *handle, struct error *err);
/* Removes the estate. ERR_ESTATE_MISSING if there is none. */
MUST_CHECK int db_remove(const struct db_place *place, struct error *err);

#endif
