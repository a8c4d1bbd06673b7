/* Reads and writes Client SDK 3 quorum tokens and their approvals. */
#include "store/rows/held-token.h"

#include "base/bytes.h"
#include "store/private.h"

#include <string.h>

#define COLUMNS "id, service, handle, username, created, record, approvers, mac"

static size_t approvers_len(const struct held_token_row *row)
{
	return row->approvers.count * sizeof(row->approvers.names[0]);
}

static void append_fields(struct bytes *data, int64_t partition, const struct held_token_row *row)
{
	bytes_append_text(data, "held");
	token_row_fields(data, partition, &row->token);
	bytes_append_u64(data, (uint64_t)row->token.id);
	bytes_append_blob(data, row->approvers.names, approvers_len(row));
}

int store_held_token_put(
    struct store *store, int64_t partition, const struct held_token_row *row, struct error *err)
{
	const struct token_row *token = &row->token;
	struct bytes data = BYTES_INIT;
	unsigned char mac[32];
	int rc;

	append_fields(&data, partition, row);
	rc = row_mac(store, &data, mac, err);
	if (rc != 0)
		return rc;
	return db_run(store->db, err,
	    "INSERT INTO held_token (partition, " COLUMNS ") VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)"
	    " ON CONFLICT (partition, id)"
	    " DO UPDATE SET approvers = excluded.approvers, mac = excluded.mac",
	    "iiiitibbb", partition, token->id, (int64_t)token->service, (int64_t)token->handle,
	    token->username, token->created, token->record, sizeof(token->record),
	    row->approvers.names, approvers_len(row), mac, sizeof(mac));
}

static int read_row(
    struct store *store, struct db_rows *s, const void *partition, void *item, struct error *err)
{
	struct held_token_row *row = item;
	struct token_row *token = &row->token;
	struct bytes data = BYTES_INIT;
	size_t len = 0;
	int service = 0;
	int rc = sql_enum(s, 1, QUORUM_SERVICES - 1, &service, err);

	memset(row, 0, sizeof(*row));
	token->id = db_int64(s, 0);
	token->service = (enum quorum_service)service;
	token->handle = (uint64_t)db_int64(s, 2);
	token->created = db_int64(s, 4);
	if (rc == 0)
		rc = sql_text(s, 3, token->username, sizeof(token->username), err);
	if (rc == 0)
		rc = sql_blob(s, 5, token->record, sizeof(token->record), err);
	if (rc == 0)
		rc = sql_blob_within(
		    s, 6, row->approvers.names, sizeof(row->approvers.names), &len, err);
	if (rc != 0)
		return rc;
	row->approvers.count = len / sizeof(row->approvers.names[0]);
	append_fields(&data, *(const int64_t *)partition, row);
	return row_mac_check(store, "held_token", &data, s, 7, err);
}

int store_held_token_list(struct store *store, int64_t partition, struct held_token_row **rows,
    size_t *count, struct error *err)
{
	static const struct sql_reader reader = {sizeof(struct held_token_row), read_row, NULL};
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT " COLUMNS " FROM held_token WHERE partition = ? ORDER BY id", "i", partition);

	return rc != 0 ? rc : sql_list(store, s, &reader, &partition, rows, count, err);
}

int store_held_token_remove(struct store *store, int64_t partition, int64_t id, struct error *err)
{
	return db_run(store->db, err, "DELETE FROM held_token WHERE partition = ? AND id = ?", "ii",
	    partition, id);
}
