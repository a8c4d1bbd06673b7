/*
 * Rows of CloudHSM Classic. They form trees: a row is removed with its owner. Each record is sealed
 * together with the other columns, so a row that was edited or moved is ERR_ESTATE_ALTERED.
 */
#ifndef LOCALHSM_STORE_ROWS_LUNA_H
#define LOCALHSM_STORE_ROWS_LUNA_H

#include "base/attributes.h"
#include "base/secret.h"
#include "store/store.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Stored by these numbers. */
enum luna_kind {
	LUNA_ROW_APPLIANCE = 1,
	LUNA_ROW_PARTITION, /* of an appliance */
	LUNA_ROW_CLIENT,    /* of an appliance */
	LUNA_ROW_SYSLOG,    /* of an appliance */
	LUNA_ROW_OBJECT,    /* of a partition */
	LUNA_ROW_GROUP,     /* an HA group */
	LUNA_ROW_COUNTER,   /* the last handle or serial number that was given out */
	LUNA_ROW_API_HSM,   /* resources of the Classic API */
	LUNA_ROW_API_HAPG,
	LUNA_ROW_API_CLIENT,
	LUNA_ROW_KINDS
};

#define LUNA_ROW_NAME_MAX 255

struct luna_row {
	int64_t number; /* in order of creation, and never used again; 0: not stored yet */
	enum luna_kind kind;
	int64_t owner;                    /* the number of another row; 0: none */
	char name[LUNA_ROW_NAME_MAX + 1]; /* unique for a kind and an owner; "": it has none */
	uint64_t size;                    /* the bytes that it takes in the HSM */
	struct secret record;
};
void luna_row_done(struct luna_row *row);
void luna_rows_free(struct luna_row *rows, size_t count);

/* Adds the row and sets its number, or replaces the row of that number. */
MUST_CHECK int store_luna_put(struct store *store, struct luna_row *row, struct error *err);
/* The same with a record that the caller has written. Wipes record, and ignores row->record. */
MUST_CHECK int store_luna_write(
    struct store *store, struct luna_row *row, struct bytes *record, struct error *err);
/* Both always leave *row for luna_row_done. */
MUST_CHECK int store_luna_get(struct store *store, enum luna_kind kind, int64_t owner,
    const char *name, struct luna_row *row, bool *found, struct error *err);
MUST_CHECK int store_luna_at(struct store *store, enum luna_kind kind, int64_t number,
    struct luna_row *row, bool *found, struct error *err);
/* In order of creation. */
MUST_CHECK int store_luna_list(struct store *store, enum luna_kind kind, int64_t owner,
    struct luna_row **rows, size_t *count, struct error *err);
/* Counts rows and adds up their sizes, without opening them. */
MUST_CHECK int store_luna_usage(struct store *store, enum luna_kind kind, int64_t owner,
    uint64_t *count, uint64_t *size, struct error *err);
/* Adds 1 to a counter that starts at 0, and returns it. */
MUST_CHECK int store_luna_count(
    struct store *store, int64_t owner, const char *name, uint64_t *value, struct error *err);

MUST_CHECK int store_luna_remove(struct store *store, int64_t number, struct error *err);
/* Removes the rows of a kind and an owner, except the newest keep. */
MUST_CHECK int store_luna_clear(
    struct store *store, enum luna_kind kind, int64_t owner, size_t keep, struct error *err);

/* Opens every row. */
MUST_CHECK int store_luna_check(struct store *store, struct error *err);

/*
 * A transaction that joins the caller's if one is open, which must then be one for writing if this
 * one is. Always call store_luna_end: it commits if rc is 0, and returns rc or the commit's error.
 */
enum luna_access { LUNA_READ, LUNA_WRITE };
struct luna_transaction {
	struct store *store;
	enum luna_access access;
	bool is_own;
};
MUST_CHECK int store_luna_begin(
    struct store *store, enum luna_access access, struct luna_transaction *tx, struct error *err);
MUST_CHECK int store_luna_end(const struct luna_transaction *tx, int rc, struct error *err);

#endif
