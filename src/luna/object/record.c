/*
 * Stores the objects of a Luna HSM, such as keys and certificates, in the database. Each object is
 * one row, which is identified by the object's number.
 */
#include "luna/object/object.h"

#include <inttypes.h>
#include <stdio.h>

void luna_object_done(struct luna_object *object)
{
	luna_template_done(&object->attributes);
	secret_done(&object->material);
	bytes_done(&object->spki);
}

static int check_memory(const struct luna_object *object, int rc, struct error *err)
{
	if (rc != 0 || object->attributes.failed || bytes_failed(&object->spki))
		return error_raise(err, ERR_MEMORY);
	return 0;
}

int luna_object_duplicate(struct luna_object *to, const struct luna_object *from, struct error *err)
{
	to->number = from->number;
	to->origin = from->origin;
	luna_template_merge(&to->attributes, &from->attributes);
	bytes_append(&to->spki, from->spki.data, from->spki.len);
	return check_memory(to, secret_copy(&to->material, &from->material), err);
}

/*
 * Serializes an object. The key material is appended last, so that reallocating the buffer can't
 * leave a copy of it in freed memory.
 */
static void encode(const struct luna_object *object, struct bytes *record)
{
	const struct luna_template *attributes = &object->attributes;

	bytes_append_u64(record, object->number);
	bytes_append_u64(record, (uint64_t)object->origin);
	bytes_append_u64(record, attributes->present);
	for (enum luna_attribute i = 0; i < LUNA_ATTRIBUTES; i++) {
		if (luna_has(attributes, i))
			bytes_append_blob(
			    record, attributes->values[i].data, attributes->values[i].len);
	}
	bytes_append_blob(record, object->spki.data, object->spki.len);
	bytes_append_blob(record, object->material.data, object->material.len);
}

int luna_object_decode(const struct luna_row *row, struct luna_object *object, struct error *err)
{
	struct bytes_reader reader;
	const unsigned char *data;
	size_t len = 0;

	bytes_reader_init(&reader, row->record.data, row->record.len);
	object->number = bytes_read_u64(&reader);
	object->origin = (int64_t)bytes_read_u64(&reader);
	object->attributes.present = bytes_read_u64(&reader);
	for (enum luna_attribute i = 0; i < LUNA_ATTRIBUTES; i++) {
		if (!luna_has(&object->attributes, i))
			continue;
		data = bytes_read_blob(&reader, &len);
		luna_set(&object->attributes, i, data, len);
	}
	data = bytes_read_blob(&reader, &len);
	bytes_append(&object->spki, data, len);
	data = bytes_read_blob(&reader, &len);
	if (!bytes_reader_at_end(&reader))
		return error_raise(err, ERR_ESTATE_ALTERED, "a Luna object record is malformed");
	return check_memory(object, secret_set(&object->material, data, len), err);
}

/*
 * Looks up an object's row. If the row doesn't exist, initializes 'row' so that the caller can
 * insert it.
 */
static int find_row(struct store *store, const struct luna_partition *partition, uint64_t number,
    struct luna_row *row, bool *found, struct error *err)
{
	char name[24];
	int rc;

	(void)snprintf(name, sizeof(name), "%" PRIu64, number);
	rc = store_luna_get(store, LUNA_ROW_OBJECT, partition->row, name, row, found, err);
	(void)snprintf(row->name, sizeof(row->name), "%s", name);
	return rc;
}

int luna_object_read(struct store *store, const struct luna_partition *partition, uint64_t number,
    struct luna_object *object, bool *found, struct error *err)
{
	struct luna_row row;
	int rc = find_row(store, partition, number, &row, found, err);

	if (rc == 0 && *found)
		rc = luna_object_decode(&row, object, err);
	luna_row_done(&row);
	return rc;
}

int luna_object_write(struct store *store, const struct luna_partition *partition,
    const struct luna_object *object, struct error *err)
{
	struct bytes record = BYTES_INIT;
	struct luna_row row;
	bool found = false;
	int rc = find_row(store, partition, object->number, &row, &found, err);

	if (rc == 0)
		rc = check_memory(object, 0, err);
	if (rc == 0) {
		row.size = luna_storage_size(object);
		encode(object, &record);
		rc = store_luna_write(store, &row, &record, err);
	}
	luna_row_done(&row);
	return rc;
}

int luna_object_erase(
    struct store *store, const struct luna_partition *partition, uint64_t number, struct error *err)
{
	struct luna_row row;
	bool found = false;
	int rc = find_row(store, partition, number, &row, &found, err);

	if (rc == 0 && found)
		rc = store_luna_remove(store, row.number, err);
	luna_row_done(&row);
	return rc;
}

int luna_check_capacity(
    struct store *store, const struct luna_partition *partition, struct error *err)
{
	uint64_t count = 0, size = 0;
	int rc = luna_partition_usage(store, partition, &count, &size, err);

	if (rc != 0 || size <= partition->size)
		return rc;
	return luna_refuse(err, LUNA_CKR_DEVICE_MEMORY,
	    "partition %s needs %" PRIu64
	    " more bytes of storage; destroy some objects, or run 'partition resize' in lunash",
	    partition->name, size - partition->size);
}
