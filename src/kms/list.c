/* Decodes the rows that match a query into an array of structs. */
#include "kms/kms.h"

#include "store/rows/kms.h"

#include <stdlib.h>

int kms_list(struct store *store, const struct kms_query *query, const struct kms_reader *reader,
    void **items, size_t *count, struct error *err)
{
	struct kms_row *rows = NULL;
	size_t n = 0, read = 0;
	char *array;
	int rc = store_kms_list(store, query, &rows, &n, err);

	if (rc != 0)
		return rc;
	array = calloc(n + 1, reader->size);
	if (!array)
		rc = error_raise(err, ERR_MEMORY);
	for (; rc == 0 && read < n; read++)
		rc = reader->read(&rows[read], array + read * reader->size, err);
	kms_rows_free(rows, n);
	if (rc != 0) {
		kms_items_free(reader, array, read);
		return rc;
	}
	*items = array;
	*count = n;
	return 0;
}

void kms_items_free(const struct kms_reader *reader, void *items, size_t count)
{
	for (size_t i = 0; reader->done && i < count; i++)
		reader->done((char *)items + i * reader->size);
	free(items);
}
