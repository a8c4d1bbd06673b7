/* Rows of the control plane's calls, in the order in which they were made. */
#include "base/bytes.h"
#include "base/time.h"
#include "localhsm/api.h"
#include "store/private.h"
#include "store/rows/estate.h"
#include "store/rows/summary.h"

#include <stdlib.h>

static void call_fields(struct bytes *data, int64_t at, const char *region, const char *record)
{
	bytes_append_text(data, "api_call");
	bytes_append_u64(data, (uint64_t)at);
	row_mac_text(data, region);
	row_mac_text(data, record);
}

/* How many records are added between two looks at the old ones, and how many go at once. */
#define LOOK_PERIOD 100
#define PURGED_AT_ONCE 1000

/* Removes what is too old, and makes room under the cap for the records until the next look. */
static int purge(struct store *store, int64_t now, struct error *err)
{
	int64_t number = 1;
	/* Where the number would cost a round trip, only the statement looks at it. */
	int rc = db_appends_unlocked(store->db) ? 0 : db_last_id(store->db, &number, err);

	_Static_assert(API_LOG_MAX % LOOK_PERIOD == 0, "the first call beyond the cap looks");
	if (rc || number % LOOK_PERIOD != 1)
		return rc;
	return db_run(store->db, err,
	    "DELETE FROM api_call WHERE (SELECT max(number) FROM api_call) % ? = 1"
	    " AND number IN (SELECT number FROM api_call ORDER BY number LIMIT ?)"
	    " AND (at < ? OR number < (SELECT max(number) FROM api_call) - ?)",
	    "iiii", (int64_t)LOOK_PERIOD, (int64_t)PURGED_AT_ONCE,
	    now - API_LOG_DAYS * USEC_PER_DAY, (int64_t)API_LOG_MAX - LOOK_PERIOD);
}

int store_api_call_add(
    struct store *store, const char *region, const char *record, struct error *err)
{
	struct bytes data = BYTES_INIT;
	unsigned char mac[32];
	int64_t at = store_now(store), before = db_own_changes(store->db);
	int rc;

	call_fields(&data, at, region, record);
	rc = row_mac(store, &data, mac, err);
	if (!rc)
		rc = db_run(store->db, err,
		    "INSERT INTO api_call (at, region, record, mac) VALUES (?, ?, ?, ?)", "ittb",
		    at, region, record, mac, sizeof(mac));
	if (!rc)
		rc = purge(store, at, err);
	mark_skip(store, MARK_LOGS, before);
	return rc;
}

static int read_call(
    struct store *store, struct db_rows *s, const void *context, void *item, struct error *err)
{
	struct api_call_row *row = item;
	struct bytes data = BYTES_INIT;
	int rc = sql_text(s, 2, row->region, sizeof(row->region), err);

	(void)context;
	row->number = db_int64(s, 0);
	row->at = db_int64(s, 1);
	if (!rc)
		rc = sql_text_copy(s, 3, &row->record, err);
	if (!rc) {
		call_fields(&data, row->at, row->region, row->record);
		rc = row_mac_check(store, "api_call", &data, s, 4, err);
	}
	return rc;
}

static void call_done(void *item)
{
	struct api_call_row *row = item;

	free(row->record);
}

static const struct sql_reader call_reader = {sizeof(struct api_call_row), read_call, call_done};

int store_api_call_list(struct store *store, int64_t beyond, bool backwards, size_t most,
    struct api_call_row **rows, size_t *count, struct error *err)
{
	static const char older[] = "SELECT number, at, region, record, mac FROM api_call"
				    " WHERE number < ? ORDER BY number DESC LIMIT ?";
	static const char newer[] = "SELECT number, at, region, record, mac FROM api_call"
				    " WHERE number > ? ORDER BY number LIMIT ?";
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s, backwards ? older : newer, "ii", beyond, (int64_t)most);

	return rc ? rc : sql_list(store, s, &call_reader, NULL, rows, count, err);
}

/*
 * A purge writes to no other table, so the numbers must tell: the first one is gone, and the rest
 * fill the cap, except for a batch and for numbers that a server has skipped.
 */
int store_api_call_dropped(struct store *store, int64_t *before, struct error *err)
{
	return db_query_number(store->db, err, before,
	    "SELECT at FROM api_call WHERE number = (SELECT min(number) FROM api_call)"
	    " AND number > ? AND number < (SELECT max(number) FROM api_call) - ?",
	    "ii", (int64_t)LOOK_PERIOD, (int64_t)API_LOG_MAX - PURGED_AT_ONCE);
}

int store_api_call_latest(struct store *store, size_t most, struct api_call_row **rows,
    size_t *count, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT number, at, region, record, mac FROM api_call"
	    " WHERE number > (SELECT max(number) FROM api_call) - 10000 AND instr(record, ?) > 0"
	    " ORDER BY number DESC LIMIT ?",
	    "ti", "\"readOnly\":false", (int64_t)most);

	return rc ? rc : sql_list(store, s, &call_reader, NULL, rows, count, err);
}

void api_call_rows_free(struct api_call_row *rows, size_t count)
{
	for (size_t i = 0; i < count; i++)
		free(rows[i].record);
	free(rows);
}
