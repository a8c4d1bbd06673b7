/* Copies a table from one database to another, row by row. */
#include "base/bytes.h"
#include "base/error.h"
#include "store/driver.h"

/* Copies the SQL in 'text' to a string that lasts as long as the connection, and frees 'text'. */
static int intern_sql(struct db *db, struct bytes *text, const char **kept, struct error *err)
{
	*kept = bytes_failed(text) ? NULL : db_keep_text(db, bytes_text(text));
	bytes_done(text);
	return *kept ? 0 : error_raise(err, ERR_MEMORY);
}

static int open_source(struct db *from, const char *table, struct db_rows **rows, struct error *err)
{
	struct bytes text = BYTES_INIT;
	const char *select;
	int rc;

	bytes_append_format(&text, "SELECT * FROM \"%s\"", table);
	rc = intern_sql(from, &text, &select, err);
	return rc != 0 ? rc : db_query(from, err, rows, select, "");
}

static int make_insert(
    struct db *to, const char *table, size_t n_columns, struct db_query *insert, struct error *err)
{
	struct bytes text = BYTES_INIT;

	if (n_columns > DB_VALUES_MAX)
		return error_raise(err, ERR_ESTATE_ALTERED, "a table has too many columns");
	bytes_append_format(&text, "INSERT INTO \"%s\" VALUES (?", table);
	for (size_t i = 1; i < n_columns; i++)
		bytes_append_text(&text, ", ?");
	bytes_append_char(&text, ')');
	insert->n_values = n_columns;
	return intern_sql(to, &text, &insert->text, err);
}

static int read_value(struct db_rows *rows, int column, struct db_value *value, struct error *err)
{
	int rc = 0;

	*value = (struct db_value){rows->driver->type(rows, column)};
	if (value->type == DB_INTEGER) {
		value->number = db_int64(rows, column);
	} else if (value->type != DB_NULL) {
		rc = db_blob(rows, column, &value->data, &value->len, err);
		if (!value->data)
			value->data = "";
	}
	return rc;
}

static int copy_rows(struct db_rows *rows, struct db *to, const char *table, struct error *err)
{
	struct db_query insert = {.text = NULL};
	bool more = false;
	int rc = make_insert(to, table, rows->driver->n_columns(rows), &insert, err);

	while (rc == 0) {
		rc = db_next(rows, &more, err);
		if (rc != 0 || !more)
			break;
		for (size_t i = 0; rc == 0 && i < insert.n_values; i++)
			rc = read_value(rows, (int)i, &insert.values[i], err);
		if (rc == 0)
			rc = to->driver->run(to, &insert, err);
	}
	return rc;
}

int db_copy_table(struct db *from, struct db *to, const char *table, struct error *err)
{
	struct db_rows *rows = NULL;
	int64_t last = 0;
	int rc = open_source(from, table, &rows, err);

	if (rc == 0)
		rc = copy_rows(rows, to, table, err);
	db_done(rows);
	if (rc == 0)
		rc = from->driver->counter(from, table, &last, err);
	return rc != 0 ? rc : to->driver->set_counter(to, table, last, err);
}
