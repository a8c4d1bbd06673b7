/* Reads the rows of a query result in PostgreSQL's binary format. */
#include "store/postgres/private.h"

#include <stdlib.h>

void pg_result_release(struct pg_result *result)
{
	if (!result || --result->references > 0)
		return;
	pq.clear(result->pq);
	bytes_done(&result->parameters);
	free(result);
}

/*
 * Decodes an integer, Boolean, or timestamp, all of which are signed and big-endian. Returns 0 for
 * NULL.
 */
int64_t pg_integer(const PGresult *result, int row, int column)
{
	const unsigned char *bytes = (const unsigned char *)pq.getvalue(result, row, column);
	int len = pq.getlength(result, row, column);
	uint64_t value = len > 0 && bytes[0] >= 0x80 ? UINT64_MAX : 0;

	for (int i = 0; i < len; i++)
		value = value << 8 | bytes[i];
	return (int64_t)value;
}

bool pg_rows_open(struct pg_statement *statement, struct pg_result *result, struct db_rows **rows)
{
	struct pg_rows **place = &statement->rows;

	while (*place && (*place)->result)
		place = &(*place)->next;
	if (!*place)
		*place = calloc(1, sizeof(**place));
	if (!*place) {
		pg_result_release(result);
		return false;
	}
	**place = (struct pg_rows){{&postgres_driver}, result, -1, (*place)->next};
	*rows = &(*place)->base;
	return true;
}

static struct pg_rows *rows_of(struct db_rows *handle)
{
	return (struct pg_rows *)handle;
}

int postgres_next(struct db_rows *handle, bool *found, struct error *err UNUSED)
{
	struct pg_rows *rows = rows_of(handle);

	*found = rows->result && ++rows->row < pq.ntuples(rows->result->pq);
	if (!*found)
		postgres_done(handle);
	return 0;
}

void postgres_done(struct db_rows *handle)
{
	struct pg_rows *rows = rows_of(handle);

	pg_result_release(rows->result);
	rows->result = NULL;
}

size_t postgres_n_columns(struct db_rows *handle)
{
	return (size_t)pq.nfields(rows_of(handle)->result->pq);
}

enum db_type postgres_type(struct db_rows *handle, int column)
{
	const struct pg_rows *rows = rows_of(handle);
	Oid type = pq.ftype(rows->result->pq, column);

	if (pq.getisnull(rows->result->pq, rows->row, column))
		return DB_NULL;
	if (type == OID_TEXT)
		return DB_TEXT;
	return type == OID_BYTEA ? DB_BLOB : DB_INTEGER;
}

int64_t postgres_integer(struct db_rows *handle, int column)
{
	const struct pg_rows *rows = rows_of(handle);

	return pg_integer(rows->result->pq, rows->row, column);
}

/* libpq NUL-terminates every value, so no copy is needed. */
int postgres_text(
    struct db_rows *handle, int column, const char **text, size_t *len, struct error *err UNUSED)
{
	const struct pg_rows *rows = rows_of(handle);
	const PGresult *result = rows->result->pq;

	*text =
	    pq.getisnull(result, rows->row, column) ? NULL : pq.getvalue(result, rows->row, column);
	*len = *text && pq.ftype(result, column) == OID_TEXT
		   ? strlen(*text)
		   : (size_t)pq.getlength(result, rows->row, column);
	return 0;
}

int postgres_blob(
    struct db_rows *handle, int column, const void **data, size_t *len, struct error *err)
{
	const char *text = NULL;
	int rc = postgres_text(handle, column, &text, len, err);

	*data = text;
	return rc;
}
