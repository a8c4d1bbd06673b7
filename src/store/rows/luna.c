/* Reads and writes the rows that store CloudHSM Classic (Luna) resources. */
#include "store/rows/luna.h"

#include "base/bytes.h"
#include "store/private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define PURPOSE_SIZE (LUNA_ROW_NAME_MAX + 96)
#define SELECT "SELECT number, kind, owner, name, size, sealed FROM luna"

/* Formats the row's columns as the additional authenticated data for its encrypted record. */
static void purpose_of(const struct luna_row *row, char purpose[PURPOSE_SIZE])
{
	(void)snprintf(purpose, PURPOSE_SIZE, "luna %" PRId64 " %d %" PRId64 " %" PRIu64 " %s",
	    row->number, (int)row->kind, row->owner, row->size, row->name);
}

void luna_row_done(struct luna_row *row)
{
	secret_done(&row->record);
}

void luna_rows_free(struct luna_row *rows, size_t count)
{
	for (size_t i = 0; i < count; i++)
		luna_row_done(&rows[i]);
	free(rows);
}

/*
 * Inserts an empty row to obtain its ID. The ID is needed first, because it is authenticated when
 * the record is encrypted.
 */
static int reserve(struct store *store, struct luna_row *row, struct error *err)
{
	int rc = db_run(store->db, err, "INSERT INTO luna (kind, owner, size) VALUES (?, ?, 0)",
	    "ii", (int64_t)row->kind, row->owner);

	if (rc == 0)
		rc = db_last_id(store->db, &row->number, err);
	return rc;
}

static int put(
    struct store *store, struct luna_row *row, const struct secret *record, struct error *err)
{
	struct bytes sealed = BYTES_INIT;
	char purpose[PURPOSE_SIZE];
	int rc = row->number == 0 ? reserve(store, row, err) : 0;

	purpose_of(row, purpose);
	if (rc == 0)
		rc = store_seal(store, purpose, record, &sealed, err);
	if (rc == 0)
		rc = db_run(store->db, err,
		    "UPDATE luna SET owner = ?, name = ?, size = ?, sealed = ? WHERE number = ?",
		    "itibi", row->owner, row->name[0] ? row->name : NULL, (int64_t)row->size,
		    sealed.data, sealed.len, row->number);
	bytes_done(&sealed);
	return rc;
}

int store_luna_write(
    struct store *store, struct luna_row *row, struct bytes *record, struct error *err)
{
	const struct secret borrowed = {record->data, record->len, record->capacity};
	int rc =
	    bytes_failed(record) ? error_raise(err, ERR_MEMORY) : put(store, row, &borrowed, err);

	bytes_wipe(record);
	return rc;
}

static int open_row(struct store *store, struct db_rows *s, const void *context UNUSED, void *item,
    struct error *err)
{
	struct luna_row *row = item;
	char purpose[PURPOSE_SIZE];
	const void *sealed = NULL;
	size_t len = 0;
	int kind = 0, rc = sql_enum(s, 1, LUNA_ROW_KINDS - 1, &kind, err);

	row->number = db_int64(s, 0);
	row->kind = (enum luna_kind)kind;
	row->owner = db_int64(s, 2);
	row->size = (uint64_t)db_int64(s, 4);
	if (rc == 0)
		rc = sql_text(s, 3, row->name, sizeof(row->name), err);
	if (rc == 0)
		rc = db_blob(s, 5, &sealed, &len, err);
	purpose_of(row, purpose);
	if (rc == 0)
		rc = store_unseal(store, purpose, sealed, len, &row->record, err);
	return rc == ERR_ESTATE_ALTERED
		   ? error_raise(err, ERR_ESTATE_ALTERED,
			 "a row in the 'luna' table failed its integrity check")
		   : rc;
}

static int open_next(
    struct store *store, struct db_rows *s, struct luna_row *row, bool *found, struct error *err)
{
	int rc = db_next(s, found, err);

	return rc == 0 && *found ? open_row(store, s, NULL, row, err) : rc;
}

int store_luna_get(struct store *store, enum luna_kind kind, int64_t owner, const char *name,
    struct luna_row *row, bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s, SELECT " WHERE owner = ? AND kind = ? AND name = ?",
	    "iit", owner, (int64_t)kind, name);

	*row = (struct luna_row){.kind = kind, .owner = owner};
	if (rc == 0)
		rc = open_next(store, s, row, found, err);
	db_done(s);
	return rc;
}

int store_luna_at(struct store *store, enum luna_kind kind, int64_t number, struct luna_row *row,
    bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s, SELECT " WHERE number = ? AND kind = ?", "ii", number,
	    (int64_t)kind);

	*row = (struct luna_row){.kind = kind};
	if (rc == 0)
		rc = open_next(store, s, row, found, err);
	db_done(s);
	return rc;
}

static void item_done(void *item)
{
	luna_row_done(item);
}

int store_luna_list(struct store *store, enum luna_kind kind, int64_t owner, struct luna_row **rows,
    size_t *count, struct error *err)
{
	static const struct sql_reader reader = {sizeof(struct luna_row), open_row, item_done};
	struct sql_items items = {NULL, 0};
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    SELECT " WHERE owner = ? AND kind = ? ORDER BY number", "ii", owner, (int64_t)kind);

	if (rc == 0)
		rc = sql_collect(store, s, &reader, NULL, &items, err);
	*rows = items.items;
	*count = items.count;
	return rc;
}

int store_luna_usage(struct store *store, enum luna_kind kind, int64_t owner, uint64_t *count,
    uint64_t *size, struct error *err)
{
	struct db_rows *s = NULL;
	bool found = false;
	int rc = db_query(store->db, err, &s,
	    "SELECT count(*), CAST(coalesce(sum(size), 0) AS BIGINT) FROM luna WHERE owner = ? AND "
	    "kind = ?",
	    "ii", owner, (int64_t)kind);

	if (rc == 0)
		rc = db_next(s, &found, err);
	*count = found ? (uint64_t)db_int64(s, 0) : 0;
	*size = found ? (uint64_t)db_int64(s, 1) : 0;
	db_done(s);
	return rc;
}

int store_luna_count(
    struct store *store, int64_t owner, const char *name, uint64_t *value, struct error *err)
{
	struct bytes record = BYTES_INIT;
	struct bytes_reader reader;
	struct luna_row row;
	bool found = false;
	int rc = store_luna_get(store, LUNA_ROW_COUNTER, owner, name, &row, &found, err);

	if (rc == 0) {
		bytes_reader_init(&reader, row.record.data, row.record.len);
		*value = found ? bytes_read_u64(&reader) + 1 : 1;
		(void)snprintf(row.name, sizeof(row.name), "%s", name);
		bytes_append_u64(&record, *value);
		rc = store_luna_write(store, &row, &record, err);
	}
	luna_row_done(&row);
	return rc;
}

/* Builds an SQL statement that deletes whole trees of rows. 'roots' is a query for their roots. */
#define DELETE_TREES(roots)                                                                        \
	"WITH RECURSIVE gone (number) AS (" roots                                                  \
	" UNION SELECT luna.number FROM luna JOIN gone ON luna.owner = gone.number)"               \
	" DELETE FROM luna WHERE number IN (SELECT number FROM gone)"

int store_luna_remove(struct store *store, int64_t number, struct error *err)
{
	return db_run(
	    store->db, err, DELETE_TREES("SELECT number FROM luna WHERE number = ?"), "i", number);
}

int store_luna_clear(
    struct store *store, enum luna_kind kind, int64_t owner, size_t keep, struct error *err)
{
	return db_run(store->db, err,
	    DELETE_TREES("SELECT number FROM luna WHERE owner = ?1 AND kind = ?2 AND number <="
			 " (SELECT number FROM luna WHERE owner = ?1 AND kind = ?2"
			 " ORDER BY number DESC LIMIT 1 OFFSET ?3)"),
	    "iii", owner, (int64_t)kind, (int64_t)keep);
}

int store_luna_check(struct store *store, struct error *err)
{
	struct db_rows *s = NULL;
	bool found = true;
	int rc = db_query(store->db, err, &s, SELECT, "");

	while (rc == 0 && found) {
		struct luna_row row = {.number = 0};

		rc = open_next(store, s, &row, &found, err);
		luna_row_done(&row);
	}
	db_done(s);
	return rc;
}

int store_luna_begin(
    struct store *store, enum luna_access access, struct luna_transaction *tx, struct error *err)
{
	int rc;

	*tx = (struct luna_transaction){store, access, false};
	if (store->state == STORE_READING && access == LUNA_WRITE)
		return error_raise(
		    err, ERR_INTERNAL, "the database was modified in a read-only transaction");
	if (store->state != STORE_IDLE)
		return 0;
	rc = access == LUNA_WRITE ? store_begin(store, STORE_FLUSH, err)
				  : store_begin_read(store, err);
	tx->is_own = rc == 0;
	return rc;
}

int store_luna_end(const struct luna_transaction *tx, int rc, struct error *err)
{
	if (!tx->is_own)
		return rc;
	if (tx->access != LUNA_READ)
		return store_end(tx->store, rc, err);
	store_end_read(tx->store);
	return rc;
}
