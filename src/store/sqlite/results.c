/*
 * Caches query results, so that they can be reread without running the statement. See
 * db_query_cached().
 */
#include "store/sqlite/private.h"

#include "base/array.h"

#include <stdlib.h>
#include <string.h>

/* A result with more rows than this is freed after it has been read. */
#define ROWS_MAX 64

static void clear(struct result *result)
{
	for (size_t i = 0; i < result->n_values; i++)
		sqlite3_value_free(result->values[i]);
	free((void *)result->values);
	bytes_done(&result->parameters);
	/*
	 * Reset the result, but keep its pointer to the SQLite driver. The caller might still call
	 * db_done() on the result's cursor, which uses that pointer.
	 */
	*result = (struct result){.rows.base = {&sqlite_driver}, .parameters = BYTES_INIT};
}

void results_free(struct sqlite_db *db)
{
	for (size_t i = 0; i < RESULT_CACHE; i++)
		clear(&db->results[i]);
	bytes_done(&db->parameters);
}

static bool matches_query(
    const struct result *result, const char *text, const struct bytes *parameters)
{
	return result->rows.text == text && result->parameters.len == parameters->len &&
	       (parameters->len == 0 ||
		   memcmp(result->parameters.data, parameters->data, parameters->len) == 0);
}

struct result *result_find(
    struct sqlite_db *db, int64_t version, const char *text, const struct bytes *parameters)
{
	struct result *oldest = NULL;

	for (struct result *result = db->results; result < db->results + RESULT_CACHE; result++) {
		if (result->is_open)
			continue;
		if (matches_query(result, text, parameters)) {
			if (result->version == version)
				return result;
			oldest = result;
			break;
		}
		if (!oldest || result->used < oldest->used)
			oldest = result;
	}
	if (oldest)
		clear(oldest);
	return oldest;
}

static bool add_row(struct result *result, sqlite3_stmt *statement)
{
	for (size_t i = 0; i < result->n_columns; i++) {
		sqlite3_value **values = (sqlite3_value **)array_grow(
		    (void *)result->values, result->n_values, sizeof(sqlite3_value *));

		if (!values)
			return false;
		result->values = values;
		values[result->n_values] =
		    sqlite3_value_dup(sqlite3_column_value(statement, (int)i));
		if (!values[result->n_values])
			return false;
		result->n_values++;
	}
	return true;
}

int result_fill(struct result *result, struct sqlite_rows *rows, int64_t version,
    struct bytes *parameters, struct error *err)
{
	bool more = false;
	int rc = sqlite_next(&rows->base, &more, err);

	result->n_columns = (size_t)sqlite3_column_count(rows->statement);
	while (rc == 0 && more)
		rc = add_row(result, rows->statement) ? sqlite_next(&rows->base, &more, err)
						      : error_raise(err, ERR_MEMORY);
	sqlite_done(&rows->base);
	if (rc != 0) {
		clear(result);
		return rc;
	}
	result->rows = (struct sqlite_rows){
	    .base = rows->base, .db = rows->db, .text = rows->text, .result = result};
	result->version = version;
	result->parameters = *parameters;
	*parameters = (struct bytes)BYTES_INIT;
	return 0;
}

struct sqlite_rows *result_open(struct result *result)
{
	result->is_open = true;
	result->next = 0;
	result->used = ++result->rows.db->result_uses;
	return &result->rows;
}

bool result_next(struct result *result)
{
	if (result->next == result->n_values) {
		result_close(result);
		return false;
	}
	result->next += result->n_columns;
	return true;
}

sqlite3_value *result_value(const struct result *result, int column)
{
	return result->values[result->next - result->n_columns + (size_t)column];
}

void result_close(struct result *result)
{
	result->is_open = false;
	if (result->n_values > ROWS_MAX * result->n_columns)
		clear(result);
}
