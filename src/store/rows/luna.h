/*
 * Stores CloudHSM Classic (Luna) resources. The rows form trees, and deleting a row deletes its
 * descendants. Each row's contents are encrypted, and its other columns are authenticated. Reading
 * a row that was tampered with returns ERR_ESTATE_ALTERED.
 */
#ifndef LOCALHSM_STORE_ROWS_LUNA_H
#define LOCALHSM_STORE_ROWS_LUNA_H

#include "base/attributes.h"
#include "base/secret.h"
#include "store/store.h"

#include <stddef.h>
#include <stdint.h>

/* These values are stored in the database, so don't renumber them. */
enum luna_kind {
	LUNA_ROW_APPLIANCE = 1,
	LUNA_ROW_PARTITION, /* A partition, whose parent is an appliance */
	LUNA_ROW_CLIENT,    /* A registered client, whose parent is an appliance */
	LUNA_ROW_SYSLOG,    /* A syslog entry, whose parent is an appliance */
	LUNA_ROW_OBJECT,    /* A key or other object, whose parent is a partition */
	LUNA_ROW_GROUP,     /* A high-availability (HA) group */
	LUNA_ROW_COUNTER,   /* A counter for assigning object handles or serial numbers */
	LUNA_ROW_API_HSM, /* The LUNA_ROW_API_* types are resources of the CloudHSM Classic API. */
	LUNA_ROW_API_HAPG,
	LUNA_ROW_API_CLIENT,
	LUNA_ROW_KINDS
};

#define LUNA_ROW_NAME_MAX 255

struct luna_row {
	/*
	 * Row ID, assigned in creation order and never reused. It is 0 if the row is not yet
	 * stored.
	 */
	int64_t number;
	enum luna_kind kind;
	int64_t owner; /* Row ID of the parent, or 0 if there is none */
	/*
	 * The name is unique among rows that have the same type and parent. It is empty for an
	 * unnamed row.
	 */
	char name[LUNA_ROW_NAME_MAX + 1];
	uint64_t size; /* Number of bytes of HSM storage that the object uses */
	struct secret record;
};
void luna_row_done(struct luna_row *row);
void luna_rows_free(struct luna_row *rows, size_t count);

/*
 * Inserts the row and sets row->number if that field is 0. Otherwise updates the existing row.
 * Stores 'record' instead of row->record, and then wipes 'record'.
 */
MUST_CHECK int store_luna_write(
    struct store *store, struct luna_row *row, struct bytes *record, struct error *err);
/*
 * These two functions get a row by name or by row ID. The caller must always call luna_row_done(),
 * even on failure.
 */
MUST_CHECK int store_luna_get(struct store *store, enum luna_kind kind, int64_t owner,
    const char *name, struct luna_row *row, bool *found, struct error *err);
MUST_CHECK int store_luna_at(struct store *store, enum luna_kind kind, int64_t number,
    struct luna_row *row, bool *found, struct error *err);
/*
 * Lists the rows that have the specified type and parent, in creation order. Free the result with
 * luna_rows_free().
 */
MUST_CHECK int store_luna_list(struct store *store, enum luna_kind kind, int64_t owner,
    struct luna_row **rows, size_t *count, struct error *err);
/* Counts the matching rows and sums their sizes, without decrypting them. */
MUST_CHECK int store_luna_usage(struct store *store, enum luna_kind kind, int64_t owner,
    uint64_t *count, uint64_t *size, struct error *err);
/* Increments a named counter, and stores its new value in *value. The first value is 1. */
MUST_CHECK int store_luna_count(
    struct store *store, int64_t owner, const char *name, uint64_t *value, struct error *err);

/* Deletes a row and all of its descendants. */
MUST_CHECK int store_luna_remove(struct store *store, int64_t number, struct error *err);
/* Deletes the rows that have the specified type and parent, except for the newest 'keep' rows. */
MUST_CHECK int store_luna_clear(
    struct store *store, enum luna_kind kind, int64_t owner, size_t keep, struct error *err);

/* Verifies that every row can be decrypted. */
MUST_CHECK int store_luna_check(struct store *store, struct error *err);

/* Selects the type of transaction for store_luna_begin(). */
enum luna_access { LUNA_READ, LUNA_WRITE };
struct luna_transaction {
	struct store *store;
	enum luna_access access;
	bool is_own;
};
/*
 * Begins a transaction, or joins the one that is already open. LUNA_WRITE can't join a read
 * transaction. Always call store_luna_end() afterward, even on failure.
 */
MUST_CHECK int store_luna_begin(
    struct store *store, enum luna_access access, struct luna_transaction *tx, struct error *err);
/*
 * Ends the transaction if store_luna_begin() started it, and commits only if 'rc' is 0. Returns
 * 'rc', or the error from the commit.
 */
MUST_CHECK int store_luna_end(const struct luna_transaction *tx, int rc, struct error *err);

#endif
