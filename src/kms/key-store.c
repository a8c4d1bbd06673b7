/* Key stores as rows of the store. */
#include "kms/kms.h"

#include "base/error.h"
#include "store/rows/kms.h"

#include <stdio.h>
#include <string.h>

void key_store_done(struct key_store *row)
{
	bytes_done(&row->password);
}

static void append_text(struct bytes *record, const char *text)
{
	bytes_append_blob(record, text, strlen(text));
}

int key_store_put(struct store *store, struct key_store *row, struct error *err)
{
	struct kms_row raw = {.number = row->number, .kind = KMS_KEY_STORE, .record = BYTES_INIT};
	int rc;

	memcpy(raw.region, row->region, sizeof(raw.region));
	memcpy(raw.name, row->id, sizeof(row->id));
	append_text(&raw.record, row->name);
	append_text(&raw.record, row->cluster_id);
	bytes_append_u32(&raw.record, (uint32_t)row->state);
	append_text(&raw.record, row->error);
	bytes_append_u64(&raw.record, (uint64_t)row->created);
	bytes_append_blob(&raw.record, row->password.data, row->password.len);
	rc = store_kms_put(store, &raw, err);
	row->number = raw.number;
	kms_row_done(&raw);
	return rc;
}

static void read_text(struct bytes_reader *reader, char *text, size_t size)
{
	size_t len = 0;
	const unsigned char *data = bytes_read_blob(reader, &len);

	if (len >= size)
		reader->failed = true;
	else if (len > 0)
		memcpy(text, data, len);
}

int key_store_decode(const struct kms_row *raw, struct key_store *row, struct error *err)
{
	struct bytes_reader reader;
	const unsigned char *password;
	size_t len = 0;

	*row = (struct key_store){.number = raw->number, .password = BYTES_INIT};
	memcpy(row->region, raw->region, sizeof(row->region));
	(void)snprintf(row->id, sizeof(row->id), "%.*s", KMS_STORE_ID_LEN, raw->name);
	bytes_reader_init(&reader, raw->record.data, raw->record.len);
	read_text(&reader, row->name, sizeof(row->name));
	read_text(&reader, row->cluster_id, sizeof(row->cluster_id));
	row->state = (enum key_store_state)bytes_read_u32(&reader);
	read_text(&reader, row->error, sizeof(row->error));
	row->created = (int64_t)bytes_read_u64(&reader);
	password = bytes_read_blob(&reader, &len);
	if (reader.failed || row->state >= KEY_STORE_STATES)
		return error_raise(err, ERR_ESTATE_ALTERED, "a row of table kms");
	bytes_append(&row->password, password, len);
	return bytes_failed(&row->password) ? error_raise(err, ERR_MEMORY) : 0;
}

int key_store_get(struct store *store, const char *region, const char *id, struct key_store *row,
    bool *found, struct error *err)
{
	struct kms_row raw;
	int rc = store_kms_get(store, KMS_KEY_STORE, region, id, &raw, found, err);

	*row = (struct key_store){.password = BYTES_INIT};
	if (rc != 0 || !*found)
		return rc;
	rc = key_store_decode(&raw, row, err);
	kms_row_done(&raw);
	return rc;
}
