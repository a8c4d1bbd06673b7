/* Rows of quorum tokens and of trust anchors. */
#include "store/rows/quorum.h"

#include "base/bytes.h"
#include "store/private.h"

#include <limits.h>
#include <stdlib.h>

/* Tokens */

void token_row_fields(struct bytes *data, int64_t partition, const struct token_row *row)
{
	bytes_append_text(data, "token");
	bytes_append_u64(data, (uint64_t)partition);
	bytes_append_u64(data, (uint64_t)row->login);
	bytes_append_u32(data, (uint32_t)row->service);
	bytes_append_u64(data, row->handle);
	row_mac_text(data, row->username);
	bytes_append_u64(data, (uint64_t)row->created);
	bytes_append(data, row->record, sizeof(row->record));
}

int store_token_add(
    struct store *store, int64_t partition, const struct token_row *row, struct error *err)
{
	struct bytes data = BYTES_INIT;
	unsigned char mac[32];
	int rc;

	token_row_fields(&data, partition, row);
	rc = row_mac(store, &data, mac, err);
	return rc ? rc
		  : db_run(store->db, err,
			"INSERT INTO token (partition, login, service, handle, username, created,"
			" record, mac) VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
			"iiiitibb", partition, row->login, (int64_t)row->service,
			(int64_t)row->handle, row->username, row->created, row->record,
			sizeof(row->record), mac, sizeof(mac));
}

static int read_token(
    struct store *store, struct db_rows *s, const void *partition, void *item, struct error *err)
{
	struct token_row *row = item;
	struct bytes data = BYTES_INIT;
	int service = 0;
	int rc = sql_enum(s, 2, QUORUM_SERVICES - 1, &service, err);

	row->id = db_int64(s, 0);
	row->login = db_int64(s, 1);
	row->service = (enum quorum_service)service;
	row->handle = (uint64_t)db_int64(s, 3);
	row->created = db_int64(s, 5);
	if (!rc)
		rc = sql_text(s, 4, row->username, sizeof(row->username), err);
	if (!rc)
		rc = sql_blob(s, 6, row->record, sizeof(row->record), err);
	if (!rc)
		rc = db_slot_alive(store->db, db_int64(s, 8), &row->is_alive, err);
	if (rc)
		return rc;
	token_row_fields(&data, *(const int64_t *)partition, row);
	return row_mac_check(store, "token", &data, s, 7, err);
}

int store_token_list(struct store *store, int64_t partition, struct token_row **rows, size_t *count,
    struct error *err)
{
	static const struct sql_reader reader = {sizeof(struct token_row), read_token, NULL};
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT token.id, login, service, handle, token.username, created, record, mac, slot"
	    " FROM token JOIN login ON login.id = token.login"
	    " WHERE token.partition = ? ORDER BY token.id",
	    "i", partition);

	return rc ? rc : sql_list(store, s, &reader, &partition, rows, count, err);
}

int store_token_count(
    struct store *store, int64_t partition, size_t *count, int64_t *oldest, struct error *err)
{
	struct db_rows *s = NULL;
	bool found = false;
	int rc = db_query(store->db, err, &s,
	    "SELECT (SELECT count(*) FROM token WHERE partition = ?1), created FROM token"
	    " WHERE partition = ?1 ORDER BY id LIMIT 1",
	    "i", partition);

	if (!rc)
		rc = db_next(s, &found, err);
	*count = !rc && found ? (size_t)db_int64(s, 0) : 0;
	*oldest = !rc && found ? db_int64(s, 1) : 0;
	db_done(s);
	return rc;
}

int store_token_remove(struct store *store, int64_t id, struct error *err)
{
	return db_run(store->db, err, "DELETE FROM token WHERE id = ?", "i", id);
}

/* Trust anchors */

static void anchor_fields(struct bytes *data, int64_t partition, const struct anchor_row *row)
{
	bytes_append_text(data, "anchor");
	bytes_append_u64(data, (uint64_t)partition);
	bytes_append_u32(data, row->reference);
	row_mac_text(data, row->certificate);
}

int store_anchor_add(
    struct store *store, int64_t partition, const struct anchor_row *row, struct error *err)
{
	struct bytes data = BYTES_INIT;
	unsigned char mac[32];
	int rc;

	anchor_fields(&data, partition, row);
	rc = row_mac(store, &data, mac, err);
	return rc ? rc
		  : db_run(store->db, err,
			"INSERT INTO anchor (partition, reference, certificate, mac)"
			" VALUES (?, ?, ?, ?)",
			"iitb", partition, (int64_t)row->reference, row->certificate, mac,
			sizeof(mac));
}

static void anchor_done(void *item)
{
	free(((struct anchor_row *)item)->certificate);
}

void anchor_rows_free(struct anchor_row *rows, size_t count)
{
	for (size_t i = 0; i < count; i++)
		anchor_done(&rows[i]);
	free(rows);
}

static int read_anchor(
    struct store *store, struct db_rows *s, const void *partition, void *item, struct error *err)
{
	struct anchor_row *row = item;
	struct bytes data = BYTES_INIT;
	int reference = 0;
	int rc = sql_enum(s, 0, INT_MAX, &reference, err);

	row->reference = (unsigned)reference;
	if (!rc)
		rc = sql_text_copy(s, 1, &row->certificate, err);
	if (rc)
		return rc;
	anchor_fields(&data, *(const int64_t *)partition, row);
	return row_mac_check(store, "anchor", &data, s, 2, err);
}

int store_anchor_list(struct store *store, int64_t partition, struct anchor_row **rows,
    size_t *count, struct error *err)
{
	static const struct sql_reader reader = {
	    sizeof(struct anchor_row), read_anchor, anchor_done};
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT reference, certificate, mac FROM anchor WHERE partition = ? ORDER BY reference",
	    "i", partition);

	return rc ? rc : sql_list(store, s, &reader, &partition, rows, count, err);
}

int store_anchor_remove(
    struct store *store, int64_t partition, unsigned reference, struct error *err)
{
	return db_run(store->db, err, "DELETE FROM anchor WHERE partition = ? AND reference = ?",
	    "ii", partition, (int64_t)reference);
}
