/* Statements: prepared once and kept, bound by a format, read column by column. */
#include "base/bytes.h"
#include "store/sqlite/private.h"

#include <stdio.h>

int sqlite_script(struct sqlite_db *db, const char *text, struct error *err)
{
	int result = sqlite3_exec(db->sqlite, text, NULL, NULL, NULL);

	return result == SQLITE_OK ? 0 : sqlite_fail(db, result, err);
}

static int bind_one(sqlite3_stmt *statement, int index, const struct db_value *value)
{
	if (value->type == DB_INTEGER)
		return sqlite3_bind_int64(statement, index, value->number);
	if (!value->data)
		return sqlite3_bind_null(statement, index);
	if (value->type == DB_TEXT)
		return sqlite3_bind_text64(
		    statement, index, value->data, value->len, SQLITE_STATIC, SQLITE_UTF8);
	return sqlite3_bind_blob64(statement, index, value->data, value->len, SQLITE_STATIC);
}

static int bind_all(
    struct sqlite_db *db, sqlite3_stmt *statement, const struct db_query *query, struct error *err)
{
	int result = SQLITE_OK;

	for (size_t i = 0; i < query->n_values && result == SQLITE_OK; i++)
		result = bind_one(statement, (int)i + 1, &query->values[i]);
	return result == SQLITE_OK ? 0 : sqlite_fail(db, result, err);
}

/* A free place for a statement, or that of one that is idle; NULL if all are running. */
static struct sqlite_rows *cache_place(struct sqlite_db *db)
{
	if (db->n_cached < STATEMENT_CACHE)
		return &db->cache[db->n_cached++];
	/* In turn, so that a statement that has just ended keeps its place for a while. */
	for (size_t tries = 0; tries < STATEMENT_CACHE; tries++) {
		struct sqlite_rows *place = &db->cache[db->next_evicted];

		db->next_evicted = (db->next_evicted + 1) % STATEMENT_CACHE;
		if (!sqlite3_stmt_busy(place->statement)) {
			sqlite3_finalize(place->statement);
			return place;
		}
	}
	return NULL;
}

static int prepare(
    struct sqlite_db *db, const char *text, struct sqlite_rows **rows, struct error *err)
{
	sqlite3_stmt *statement = NULL;
	struct sqlite_rows *place;
	int result;

	for (size_t i = 0; i < db->n_cached; i++) {
		if (db->cache[i].text == text && !sqlite3_stmt_busy(db->cache[i].statement)) {
			*rows = &db->cache[i];
			return 0;
		}
	}
	result =
	    sqlite3_prepare_v3(db->sqlite, text, -1, SQLITE_PREPARE_PERSISTENT, &statement, NULL);
	if (result != SQLITE_OK)
		return sqlite_fail(db, result, err);
	place = cache_place(db);
	if (!place) {
		sqlite3_finalize(statement);
		return error_raise(err, ERR_INTERNAL,
		    "too many SQL statements are running at the same time");
	}
	*place = (struct sqlite_rows){
	    .base = {&sqlite_driver}, .db = db, .text = text, .statement = statement};
	*rows = place;
	return 0;
}

int sqlite_step(struct sqlite_db *db, const char *text)
{
	struct sqlite_rows *rows = NULL;
	struct error ignored = ERROR_INIT;
	int result;

	if (prepare(db, text, &rows, &ignored))
		return sqlite3_exec(db->sqlite, text, NULL, NULL, NULL);
	result = sqlite3_step(rows->statement);
	sqlite3_reset(rows->statement);
	return result == SQLITE_DONE ? SQLITE_OK : result;
}

void statements_free(struct sqlite_db *db)
{
	for (size_t i = 0; i < db->n_cached; i++)
		sqlite3_finalize(db->cache[i].statement);
	db->n_cached = 0;
}

static int open_bound(struct sqlite_db *db, const struct db_query *query, struct sqlite_rows **rows,
    struct error *err)
{
	int rc = sqlite_check_transaction(&db->base, err);

	if (!rc)
		rc = prepare(db, query->text, rows, err);
	return rc ? rc : bind_all(db, (*rows)->statement, query, err);
}

static int open_cached(struct sqlite_db *db, const struct db_query *query,
    struct sqlite_rows **rows, struct error *err)
{
	struct bytes *parameters = &db->parameters;
	struct result *result = NULL;
	int rc = db->is_writing ? sqlite_check_transaction(&db->base, err) : 0;

	bytes_clear(parameters);
	db_encode_values(query, parameters);
	if (!bytes_failed(parameters))
		result = result_find(db, query->version, query->text, parameters);
	if (!rc && (!result || !result->rows.text)) {
		rc = open_bound(db, query, rows, err);
		if (!rc && result)
			rc = result_fill(result, *rows, query->version, parameters, err);
	}
	if (!rc && result)
		*rows = result_open(result);
	return rc;
}

int sqlite_query(
    struct db *handle, const struct db_query *query, struct db_rows **out, struct error *err)
{
	struct sqlite_rows *rows = NULL;
	int rc = query->version != 0 ? open_cached(sqlite_of(handle), query, &rows, err)
				     : open_bound(sqlite_of(handle), query, &rows, err);

	if (rows)
		*out = &rows->base;
	return rc;
}

int sqlite_run(struct db *handle, const struct db_query *query, struct error *err)
{
	struct sqlite_rows *rows = NULL;
	bool more = true;
	int rc = open_bound(sqlite_of(handle), query, &rows, err);

	while (!rc && more)
		rc = sqlite_next(&rows->base, &more, err);
	return rc;
}

int sqlite_next(struct db_rows *handle, bool *found, struct error *err)
{
	struct sqlite_rows *rows = rows_of(handle);
	int result, rc = 0;

	if (rows->result) {
		*found = result_next(rows->result);
		return 0;
	}
	result = sqlite3_step(rows->statement);
	*found = result == SQLITE_ROW;
	if (*found)
		return 0;
	if (result != SQLITE_DONE)
		rc = sqlite_fail(rows->db, result, err);
	sqlite_done(handle);
	return rc;
}

void sqlite_done(struct db_rows *handle)
{
	struct sqlite_rows *rows = rows_of(handle);

	if (rows->result)
		result_close(rows->result);
	if (!rows->statement)
		return;
	sqlite3_reset(rows->statement);
	sqlite3_clear_bindings(rows->statement);
}

int sqlite_last_id(struct db *handle, int64_t *id, struct error *err UNUSED)
{
	*id = sqlite3_last_insert_rowid(sqlite_of(handle)->sqlite);
	return 0;
}

/* Columns */

static sqlite3_value *value_of(const struct sqlite_rows *rows, int column)
{
	return rows->result ? result_value(rows->result, column)
			    : sqlite3_column_value(rows->statement, column);
}

int64_t sqlite_integer(struct db_rows *handle, int column)
{
	struct sqlite_rows *rows = rows_of(handle);

	return sqlite3_value_int64(value_of(rows, column));
}

/* SQLite gives a NULL for a value that it has no memory for, and for an empty blob. */
int sqlite_text(
    struct db_rows *handle, int column, const char **text, size_t *len, struct error *err)
{
	struct sqlite_rows *rows = rows_of(handle);
	sqlite3_value *value = value_of(rows, column);
	bool is_null = sqlite3_value_type(value) == SQLITE_NULL;

	*text = (const char *)sqlite3_value_text(value);
	if (!*text && !is_null)
		return error_raise(err, ERR_MEMORY);
	*len = (size_t)sqlite3_value_bytes(value);
	return 0;
}

int sqlite_blob(
    struct db_rows *handle, int column, const void **data, size_t *len, struct error *err)
{
	struct sqlite_rows *rows = rows_of(handle);
	sqlite3_value *value = value_of(rows, column);

	*len = (size_t)sqlite3_value_bytes(value);
	*data = sqlite3_value_blob(value);
	return !*data && *len > 0 ? error_raise(err, ERR_MEMORY) : 0;
}

size_t sqlite_n_columns(struct db_rows *handle)
{
	const struct sqlite_rows *rows = rows_of(handle);

	return rows->result ? rows->result->n_columns
			    : (size_t)sqlite3_column_count(rows->statement);
}

enum db_type sqlite_type(struct db_rows *handle, int column)
{
	switch (sqlite3_value_type(value_of(rows_of(handle), column))) {
	case SQLITE_NULL:
		return DB_NULL;
	case SQLITE_TEXT:
		return DB_TEXT;
	case SQLITE_BLOB:
		return DB_BLOB;
	default:
		return DB_INTEGER;
	}
}

/* Statements that are run once, and not kept */

/* Steps to the first row; the caller finalizes *statement, which may be NULL. */
static int step_once(struct sqlite_db *db, const char *text, sqlite3_stmt **statement, bool *found,
    struct error *err)
{
	int result = sqlite3_prepare_v2(db->sqlite, text, -1, statement, NULL);

	if (result == SQLITE_OK)
		result = sqlite3_step(*statement);
	*found = result == SQLITE_ROW;
	return result == SQLITE_ROW || result == SQLITE_DONE ? 0 : sqlite_fail(db, result, err);
}

int sqlite_number(struct sqlite_db *db, const char *text, int64_t *value, struct error *err)
{
	sqlite3_stmt *statement = NULL;
	bool found = false;
	int rc = step_once(db, text, &statement, &found, err);

	*value = found ? sqlite3_column_int64(statement, 0) : 0;
	sqlite3_finalize(statement);
	return rc;
}

int sqlite_word(struct sqlite_db *db, const char *text, char *word, size_t size, struct error *err)
{
	sqlite3_stmt *statement = NULL;
	const char *first = NULL;
	bool found = false;
	int rc = step_once(db, text, &statement, &found, err);

	if (found)
		first = (const char *)sqlite3_column_text(statement, 0);
	(void)snprintf(word, size, "%s", first ? first : "");
	sqlite3_finalize(statement);
	return rc;
}

int sqlite_explain(struct db_rows *handle, struct bytes *plan, struct error *err)
{
	struct sqlite_rows *rows = rows_of(handle);
	struct bytes text = BYTES_INIT;
	sqlite3_stmt *statement = NULL;
	bool found = false;
	int rc, result = SQLITE_DONE;

	bytes_append_format(&text, "EXPLAIN QUERY PLAN %s", sqlite3_sql(rows->statement));
	rc = bytes_failed(&text) ? error_raise(err, ERR_MEMORY)
				 : step_once(rows->db, bytes_text(&text), &statement, &found, err);
	while (found) {
		bytes_append_format(plan, "%s\n", (const char *)sqlite3_column_text(statement, 3));
		result = sqlite3_step(statement);
		found = result == SQLITE_ROW;
	}
	if (!rc && result != SQLITE_DONE)
		rc = sqlite_fail(rows->db, result, err);
	sqlite3_finalize(statement);
	bytes_done(&text);
	return rc;
}
