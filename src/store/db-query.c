/*
 * Collects the parameters of SQL statements for the driver, and interns SQL strings that are built
 * at run time.
 */
#include "base/array.h"
#include "base/bytes.h"
#include "base/error.h"
#include "store/driver.h"

#include <assert.h>
#include <stdarg.h>
#include <string.h>

static inline void add(struct db_query *query, struct db_value value)
{
	assert(query->n_values < DB_VALUES_MAX);
	query->values[query->n_values++] = value;
}

static void collect(struct db_query *query, const char *text, const char *format, va_list values)
{
	query->text = text;
	query->version = 0;
	query->n_values = 0;
	for (const char *f = format; *f != '\0'; f++) {
		if (*f == 'i') {
			add(query, (struct db_value){DB_INTEGER, va_arg(values, int64_t)});
		} else if (*f == 't') {
			const char *data = va_arg(values, const char *);

			add(query, (struct db_value){DB_TEXT, 0, data, data ? strlen(data) : 0});
		} else if (*f == 'a') {
			const int64_t *numbers = va_arg(values, const int64_t *);
			size_t count = va_arg(values, size_t);

			for (size_t i = 0; i < count; i++)
				add(query, (struct db_value){DB_INTEGER, numbers[i]});
		} else {
			const void *data = va_arg(values, const void *);

			add(query, (struct db_value){
				       DB_BLOB, 0, data ? data : "", va_arg(values, size_t)});
		}
	}
}

/*
 * The encoding starts with one int64_t per value: the integer itself, the data length, or -1 for
 * NULL. The contents of the strings and blobs follow.
 */
void db_encode_values(const struct db_query *query, struct bytes *encoded)
{
	int64_t heads[DB_VALUES_MAX] = {0};
	size_t last_data = 0;

	for (size_t i = 0; i < query->n_values; i++) {
		const struct db_value *value = &query->values[i];

		if (value->data) {
			heads[i] = (int64_t)value->len;
			last_data = i + 1;
		} else {
			heads[i] = value->type == DB_INTEGER ? value->number : -1;
		}
	}
	bytes_append(encoded, heads, query->n_values * sizeof(*heads));
	for (size_t i = 0; i < last_data; i++) {
		if (query->values[i].data)
			bytes_append(encoded, query->values[i].data, query->values[i].len);
	}
}

void db_set_cached_read(struct db *db, bool is_cached_read)
{
	db->is_cached_read = is_cached_read;
}

int db_run(struct db *db, struct error *err, const char *text, const char *format, ...)
{
	va_list values;

	if (db->is_cached_read)
		return error_raise(
		    err, ERR_INTERNAL, "the database was modified outside a write transaction");
	va_start(values, format);
	collect(&db->query, text, format, values);
	va_end(values);
	return db->driver->run(db, &db->query, err);
}

int db_query(struct db *db, struct error *err, struct db_rows **rows, const char *text,
    const char *format, ...)
{
	va_list values;

	va_start(values, format);
	collect(&db->query, text, format, values);
	va_end(values);
	return db->driver->query(db, &db->query, rows, err);
}

int db_query_number(
    struct db *db, struct error *err, int64_t *number, const char *text, const char *format, ...)
{
	struct db_rows *rows = NULL;
	bool found = false;
	va_list values;
	int rc;

	va_start(values, format);
	collect(&db->query, text, format, values);
	va_end(values);
	rc = db->driver->query(db, &db->query, &rows, err);
	if (rc == 0)
		rc = db_next(rows, &found, err);
	*number = rc == 0 && found ? db_int64(rows, 0) : 0;
	db_done(rows);
	return rc;
}

int db_query_cached(struct db *db, struct error *err, struct db_rows **rows, int64_t version,
    const char *text, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	collect(&db->query, text, format, values);
	va_end(values);
	db->query.version = version;
	return db->driver->query(db, &db->query, rows, err);
}

void db_expect(struct db *db, const char *text, const char *format, ...)
{
	va_list values;

	if (!db->driver->expect)
		return;
	va_start(values, format);
	collect(&db->query, text, format, values);
	va_end(values);
	db->driver->expect(db, &db->query);
}

const char *db_keep_text(struct db *db, const char *text)
{
	char **grown;

	for (size_t i = 0; i < db->n_texts; i++) {
		if (strcmp(db->texts[i], text) == 0)
			return db->texts[i];
	}
	grown = (char **)array_grow((void *)db->texts, db->n_texts, sizeof(*grown));
	if (!grown)
		return NULL;
	db->texts = grown;
	grown[db->n_texts] = strdup(text);
	return grown[db->n_texts] ? grown[db->n_texts++] : NULL;
}
