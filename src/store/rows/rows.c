/*
 * Provides helpers that read and validate columns, and that collect query results into arrays.
 *
 * The other files in this directory each read and write one table or a few related tables. Unless a
 * function's comment says otherwise, the caller must begin a transaction first, as store.h
 * describes. The database may have been edited, so check the length and range of each column. The
 * helpers here return ERR_ESTATE_ALTERED for an invalid value.
 */
#include "store/private.h"

#include "base/array.h"

#include <stdlib.h>
#include <string.h>

int sql_int(struct db_rows *rows, int column)
{
	return (int)db_int64(rows, column);
}

int sql_text(struct db_rows *rows, int column, char *buffer, size_t size, struct error *err)
{
	const char *text = NULL;
	size_t len = 0;
	int rc = db_text(rows, column, &text, &len, err);

	if (rc)
		return rc;
	if (len >= size || (text && strlen(text) != len))
		return error_raise(
		    err, ERR_ESTATE_ALTERED, "a stored string is too long or contains a NUL byte");
	memcpy(buffer, text ? text : "", len);
	buffer[len] = '\0';
	return 0;
}

int sql_text_copy(struct db_rows *rows, int column, char **copy, struct error *err)
{
	const char *text = NULL;
	size_t len = 0;
	int rc = db_text(rows, column, &text, &len, err);

	*copy = NULL;
	if (rc || !text)
		return rc;
	*copy = strdup(text);
	return *copy ? 0 : error_raise(err, ERR_MEMORY);
}

int sql_text_equals(
    struct db_rows *rows, int column, const char *wanted, bool *equals, struct error *err)
{
	const char *text = NULL;
	size_t len = 0;
	int rc = db_text(rows, column, &text, &len, err);

	*equals = !rc && text && len == strlen(wanted) && memcmp(text, wanted, len) == 0;
	return rc;
}

int sql_enum(struct db_rows *rows, int column, int max, int *value, struct error *err)
{
	int64_t number = db_int64(rows, column);

	if (number < 0 || number > max)
		return error_raise(err, ERR_ESTATE_ALTERED, "a stored number is out of range");
	*value = (int)number;
	return 0;
}

int sql_blob_within(
    struct db_rows *rows, int column, void *buffer, size_t size, size_t *len, struct error *err)
{
	const void *data = NULL;
	int rc = db_blob(rows, column, &data, len, err);

	if (rc)
		return rc;
	if (*len > size)
		return error_raise(err, ERR_ESTATE_ALTERED, "a stored value has the wrong length");
	if (*len)
		memcpy(buffer, data, *len);
	return 0;
}

int sql_blob(struct db_rows *rows, int column, void *buffer, size_t len, struct error *err)
{
	size_t stored = 0;
	int rc = sql_blob_within(rows, column, buffer, len, &stored, err);

	if (!rc && stored != len)
		rc = error_raise(err, ERR_ESTATE_ALTERED, "a stored value has the wrong length");
	return rc;
}

static void *new_item(struct sql_items *items, size_t size)
{
	void *grown = array_add(items->items, &items->count, size);

	if (!grown)
		return NULL;
	items->items = grown;
	return (char *)grown + (items->count - 1) * size;
}

static void items_free(struct sql_items *items, const struct sql_reader *reader)
{
	for (size_t i = 0; reader->done && i < items->count; i++)
		reader->done((char *)items->items + i * reader->size);
	free(items->items);
	*items = (struct sql_items){NULL, 0};
}

int sql_collect(struct store *store, struct db_rows *rows, const struct sql_reader *reader,
    const void *context, struct sql_items *items, struct error *err)
{
	bool more = false;
	int rc;

	*items = (struct sql_items){NULL, 0};
	while (!(rc = db_next(rows, &more, err)) && more) {
		void *item = new_item(items, reader->size);

		rc = item ? reader->read(store, rows, context, item, err)
			  : error_raise(err, ERR_MEMORY);
		if (rc)
			break;
	}
	db_done(rows);
	if (rc)
		items_free(items, reader);
	return rc;
}

int sql_list(struct store *store, struct db_rows *rows, const struct sql_reader *reader,
    const void *context, void *array, size_t *count, struct error *err)
{
	struct sql_items items;
	int rc = sql_collect(store, rows, reader, context, &items, err);

	if (rc != 0)
		return rc;
	memcpy(array, &items.items, sizeof(items.items));
	*count = items.count;
	return 0;
}

int sql_first(struct store *store, struct db_rows *rows, const struct sql_reader *reader,
    const void *context, void *item, bool *found, struct error *err)
{
	int rc = db_next(rows, found, err);

	if (rc == 0 && *found)
		rc = reader->read(store, rows, context, item, err);
	db_done(rows);
	return rc;
}
