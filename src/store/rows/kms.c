/* Reads and writes the rows that store KMS resources. */
#include "store/rows/kms.h"

#include "store/private.h"

#include <stdlib.h>

static void fields(struct bytes *data, const struct kms_row *row)
{
	bytes_append_text(data, "kms");
	bytes_append_u32(data, (uint32_t)row->kind);
	row_mac_text(data, row->region);
	row_mac_text(data, row->name);
	bytes_append_u64(data, (uint64_t)row->owner);
	bytes_append_blob(data, row->record.data, row->record.len);
}

static int add(
    struct store *store, struct kms_row *row, const unsigned char mac[32], struct error *err)
{
	int rc = db_run(store->db, err,
	    "INSERT INTO kms (kind, region, name, owner, record, mac) VALUES (?, ?, ?, ?, ?, ?)",
	    "ittibb", (int64_t)row->kind, row->region, row->name, row->owner, row->record.data,
	    row->record.len, mac, (size_t)32);

	if (!rc)
		rc = db_last_id(store->db, &row->number, err);
	return rc;
}

int store_kms_put(struct store *store, struct kms_row *row, struct error *err)
{
	struct bytes data = BYTES_INIT;
	unsigned char mac[32];
	int rc;

	if (bytes_failed(&row->record))
		return error_raise(err, ERR_MEMORY);
	fields(&data, row);
	rc = row_mac(store, &data, mac, err);
	if (rc)
		return rc;
	if (row->number == 0)
		return add(store, row, mac, err);
	return db_run(store->db, err,
	    "UPDATE kms SET owner = ?, record = ?, mac = ? WHERE number = ?", "ibbi", row->owner,
	    row->record.data, row->record.len, mac, sizeof(mac), row->number);
}

void kms_row_done(struct kms_row *row)
{
	bytes_done(&row->record);
}

static void done(void *item)
{
	kms_row_done(item);
}

static int read_row(struct store *store, struct db_rows *s, const void *context UNUSED, void *item,
    struct error *err)
{
	struct kms_row *row = item;
	struct bytes data = BYTES_INIT;
	const void *record = NULL;
	size_t len = 0;
	int kind = 0, rc = sql_enum(s, 1, KMS_GRANT, &kind, err);

	row->number = db_int64(s, 0);
	row->kind = (enum kms_kind)kind;
	/*
	 * Validate the row ID separately, because the MAC doesn't cover it. Callers would treat a
	 * row with an ID of 0 as not yet stored.
	 */
	if (!rc && row->number <= 0)
		rc = error_raise(
		    err, ERR_ESTATE_ALTERED, "a row in the 'kms' table has an invalid number");
	if (!rc)
		rc = sql_text(s, 2, row->region, sizeof(row->region), err);
	if (!rc)
		rc = sql_text(s, 3, row->name, sizeof(row->name), err);
	row->owner = db_int64(s, 4);
	if (!rc)
		rc = db_blob(s, 5, &record, &len, err);
	if (rc)
		return rc;
	bytes_append(&row->record, record, len);
	if (bytes_failed(&row->record))
		return error_raise(err, ERR_MEMORY);
	fields(&data, row);
	return row_mac_check(store, "kms", &data, s, 6, err);
}

static const struct sql_reader reader = {sizeof(struct kms_row), read_row, done};

#define COLUMNS "SELECT number, kind, region, name, owner, record, mac FROM kms WHERE "

/* Reads at most one row, and closes the cursor. */
static int read_one(
    struct store *store, struct db_rows *s, struct kms_row *row, bool *found, struct error *err)
{
	int rc;

	*row = (struct kms_row){.number = 0};
	rc = sql_first(store, s, &reader, NULL, row, found, err);
	if (rc || !*found)
		kms_row_done(row);
	return rc;
}

int store_kms_get(struct store *store, enum kms_kind kind, const char *region, const char *name,
    struct kms_row *row, bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s, COLUMNS "kind = ? AND region = ? AND name = ?", "itt",
	    (int64_t)kind, region, name);

	return rc ? rc : read_one(store, s, row, found, err);
}

int store_kms_at(
    struct store *store, int64_t number, struct kms_row *row, bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s, COLUMNS "number = ?", "i", number);

	return rc ? rc : read_one(store, s, row, found, err);
}

int store_kms_next(
    struct store *store, int64_t after, struct kms_row *row, bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc =
	    db_query(store->db, err, &s, COLUMNS "number > ? ORDER BY number LIMIT 1", "i", after);

	return rc ? rc : read_one(store, s, row, found, err);
}

/*
 * No index sorts one owner's rows by name. Most owners have few rows, so the first page sorts them.
 * (The concatenation stops SQLite from scanning the index of all names instead.) Later pages follow
 * the Region's index of names, so that a long list is sorted only once.
 */
static int query_sorted(struct store *store, const struct kms_query *query, int64_t limit,
    struct db_rows **rows, struct error *err)
{
	if (query->owner && query->after_name[0] == '\0')
		return db_query(store->db, err, rows,
		    COLUMNS "owner = ? AND kind = ? ORDER BY name || '' LIMIT ?", "iii",
		    query->owner, (int64_t)query->kind, limit);
	return db_query(store->db, err, rows,
	    COLUMNS "kind = ? AND region = ? AND name > ? AND ? IN (0, owner) "
		    "ORDER BY name LIMIT ?",
	    "ittii", (int64_t)query->kind, query->region, query->after_name, query->owner, limit);
}

int store_kms_list(struct store *store, const struct kms_query *query, struct kms_row **rows,
    size_t *count, struct error *err)
{
	int64_t limit = query->limit ? (int64_t)query->limit : INT64_MAX;
	struct db_rows *s = NULL;
	int rc;

	if (query->name && !query->region)
		rc = db_query(store->db, err, &s, COLUMNS "kind = ? AND name = ? ORDER BY number",
		    "it", (int64_t)query->kind, query->name);
	else if (query->name)
		rc = db_query(store->db, err, &s,
		    COLUMNS "kind = ? AND region = ? AND name = ? AND ? IN (0, owner)", "itti",
		    (int64_t)query->kind, query->region, query->name, query->owner);
	else if (query->after_name)
		rc = query_sorted(store, query, limit, &s, err);
	else if (query->owner)
		rc = db_query(store->db, err, &s,
		    COLUMNS "owner = ? AND kind = ? ORDER BY number LIMIT ?", "iii", query->owner,
		    (int64_t)query->kind, limit);
	else
		rc = db_query(store->db, err, &s,
		    COLUMNS "kind = ? AND region = ? ORDER BY number LIMIT ?", "iti",
		    (int64_t)query->kind, query->region, limit);
	return rc ? rc : sql_list(store, s, &reader, NULL, rows, count, err);
}

void kms_rows_free(struct kms_row *rows, size_t count)
{
	for (size_t i = 0; i < count; i++)
		kms_row_done(&rows[i]);
	free(rows);
}

int store_kms_remove(struct store *store, int64_t number, struct error *err)
{
	int rc = db_run(store->db, err,
	    "DELETE FROM kms WHERE owner IN (SELECT number FROM kms WHERE owner = ?)", "i", number);

	if (rc != 0)
		return rc;
	return db_run(
	    store->db, err, "DELETE FROM kms WHERE number = ?1 OR owner = ?1", "i", number);
}
