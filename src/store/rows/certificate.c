/* Reads and writes the certificate objects that applications save in an HSM. */
#include "store/rows/certificate.h"

#include "base/bytes.h"
#include "store/private.h"

#include <limits.h>
#include <stdlib.h>

static void fields(struct bytes *data, int64_t partition, const struct certificate *row)
{
	bytes_append_text(data, "certificate");
	bytes_append_u64(data, (uint64_t)partition);
	bytes_append_u32(data, row->reference);
	bytes_append_blob(data, row->attributes.data, row->attributes.len);
}

int store_certificate_put(
    struct store *store, int64_t partition, const struct certificate *row, struct error *err)
{
	struct bytes data = BYTES_INIT;
	unsigned char mac[32];
	int rc;

	fields(&data, partition, row);
	rc = row_mac(store, &data, mac, err);
	return rc ? rc
		  : db_run(store->db, err,
			"INSERT INTO certificate (partition, reference, attributes, mac)"
			" VALUES (?, ?, ?, ?) ON CONFLICT (partition, reference) DO UPDATE"
			" SET attributes = excluded.attributes, mac = excluded.mac",
			"iibb", partition, (int64_t)row->reference, row->attributes.data,
			row->attributes.len, mac, sizeof(mac));
}

static void done(void *item)
{
	bytes_done(&((struct certificate *)item)->attributes);
}

void certificates_free(struct certificate *certificates, size_t count)
{
	for (size_t i = 0; i < count; i++)
		done(&certificates[i]);
	free(certificates);
}

static int read_row(
    struct store *store, struct db_rows *s, const void *partition, void *item, struct error *err)
{
	struct certificate *row = item;
	struct bytes data = BYTES_INIT;
	const void *attributes = NULL;
	int reference = 0;
	size_t len = 0;
	int rc = sql_enum(s, 0, INT_MAX, &reference, err);

	row->reference = (uint32_t)reference;
	if (!rc)
		rc = db_blob(s, 1, &attributes, &len, err);
	if (rc)
		return rc;
	bytes_append(&row->attributes, attributes, len);
	if (bytes_failed(&row->attributes))
		return error_raise(err, ERR_MEMORY);
	fields(&data, *(const int64_t *)partition, row);
	return row_mac_check(store, "certificate", &data, s, 2, err);
}

int store_certificate_list(struct store *store, int64_t partition, struct certificate **rows,
    size_t *count, struct error *err)
{
	static const struct sql_reader reader = {sizeof(struct certificate), read_row, done};
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT reference, attributes, mac FROM certificate WHERE partition = ? ORDER BY "
	    "number",
	    "i", partition);

	return rc ? rc : sql_list(store, s, &reader, &partition, rows, count, err);
}

int store_certificate_remove(
    struct store *store, int64_t partition, uint32_t reference, struct error *err)
{
	return db_run(store->db, err,
	    "DELETE FROM certificate WHERE partition = ? AND reference = ?", "ii", partition,
	    (int64_t)reference);
}

int store_certificate_copy(struct store *store, int64_t from, int64_t to, struct error *err)
{
	struct certificate *rows = NULL;
	size_t count = 0;
	int rc = store_certificate_list(store, from, &rows, &count, err);

	for (size_t i = 0; !rc && i < count; i++)
		rc = store_certificate_put(store, to, &rows[i], err);
	certificates_free(rows, count);
	return rc;
}
