/* The driver's part in snapshots: an estate taken out as bytes, checked, put in another one's
 * place, and removed. */
#ifndef LOCALHSM_STORE_DB_SNAPSHOT_H
#define LOCALHSM_STORE_DB_SNAPSHOT_H

#include "base/attributes.h"
#include "store/db.h"

#include <stdbool.h>
#include <stddef.h>

struct secret;
struct source;

/*
 * Begins a transaction for reading, and gives the whole database as it is seen there. Outside of
 * transactions; until db_image_close there is no other one.
 */
MUST_CHECK int db_image_open(struct db *db, struct source *image, struct error *err);
void db_image_close(struct db *db);

/*
 * What the database can check by itself: its own structure, and that no row refers to a missing
 * one. Only for a database that nobody else has: it is mapped into memory from then on.
 */
MUST_CHECK int db_check(struct db *db, struct error *err);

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
MUST_CHECK int db_complete(struct db *db, struct error *err);
MUST_CHECK int db_loading_place(struct db_loading *loading, struct error *err);
/* Removes what was not placed. Takes NULL. */
void db_loading_free(struct db_loading *loading);

/* Removes the estate. ERR_ESTATE_MISSING if there is none. */
MUST_CHECK int db_remove(const struct db_place *place, struct error *err);

#endif
