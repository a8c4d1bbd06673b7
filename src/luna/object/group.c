/* Stores high-availability (HA) groups and their member partitions. */
#include "luna/object/object.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * Group serial numbers have ten digits, so they can't collide with nine-digit partition serial
 * numbers.
 */
#define SERIAL_BASE 1000000000

bool luna_group_has(const struct luna_group *group, uint64_t partition)
{
	for (size_t i = 0; i < group->n_members; i++) {
		if (group->members[i] == partition)
			return true;
	}
	return false;
}

/*
 * Reads one member partition from a stored high-availability group, and adds it to 'group' if the
 * partition still exists. The partition is looked up by row ID, because serial numbers can be
 * reused.
 */
static int read_member(
    struct store *store, struct bytes_reader *reader, struct luna_group *group, struct error *err)
{
	uint64_t serial = bytes_read_u64(reader);
	struct luna_row row;
	bool found = false;
	int rc = store_luna_at(
	    store, LUNA_ROW_PARTITION, (int64_t)bytes_read_u64(reader), &row, &found, err);

	if (rc == 0 && found)
		group->members[group->n_members++] = serial;
	luna_row_done(&row);
	return rc;
}

static int decode(
    struct store *store, const struct luna_row *row, struct luna_group *group, struct error *err)
{
	struct bytes_reader reader;
	const unsigned char *label;
	size_t len = 0;
	int rc = 0;

	bytes_reader_init(&reader, row->record.data, row->record.len);
	*group = (struct luna_group){.row = row->number, .serial = bytes_read_u64(&reader)};
	label = bytes_read_blob(&reader, &len);
	if (label && len <= LUNA_NAME_MAX)
		memcpy(group->label, label, len);
	for (size_t i = 0; rc == 0 && i < LUNA_GROUP_MAX && !bytes_reader_at_end(&reader); i++)
		rc = read_member(store, &reader, group, err);
	if (rc == 0 && !bytes_reader_at_end(&reader))
		rc = error_raise(err, ERR_ESTATE_ALTERED, "a Luna HA group record is malformed");
	return rc;
}

static int check_count(size_t count, struct error *err)
{
	if (count <= LUNA_GROUP_MAX)
		return 0;
	return error_raisef(
	    err, ERR_LUNA_INPUT, "An HA group has at most %d members", LUNA_GROUP_MAX);
}

static int write_member(struct store *store, const struct luna_group *group, size_t index,
    struct bytes *record, struct error *err)
{
	struct luna_partition member = {0};
	int rc = luna_partition_get(store, group->members[index], &member, err);

	for (size_t i = 0; rc == 0 && i < index; i++) {
		if (group->members[i] == member.serial)
			rc = error_raisef(err, ERR_LUNA_EXISTS,
			    "The partition %" PRIu64 " is in the HA group already", member.serial);
	}
	bytes_append_u64(record, member.serial);
	bytes_append_u64(record, (uint64_t)member.row);
	return rc;
}

int luna_group_update(struct store *store, const struct luna_group *group, struct error *err)
{
	struct luna_row row = {.number = group->row, .kind = LUNA_ROW_GROUP};
	struct bytes record = BYTES_INIT;
	struct luna_transaction tx;
	int rc = store_luna_begin(store, LUNA_WRITE, &tx, err);

	(void)snprintf(row.name, sizeof(row.name), "%" PRIu64, group->serial);
	bytes_append_u64(&record, group->serial);
	bytes_append_text_blob(&record, group->label);
	if (rc == 0)
		rc = check_count(group->n_members, err);
	for (size_t i = 0; rc == 0 && i < group->n_members; i++)
		rc = write_member(store, group, i, &record, err);
	if (rc == 0)
		rc = store_luna_write(store, &row, &record, err);
	bytes_done(&record);
	return store_luna_end(&tx, rc, err);
}

int luna_group_get(
    struct store *store, uint64_t serial, struct luna_group *group, struct error *err)
{
	struct luna_row row = {0};
	struct luna_transaction tx;
	char name[24];
	bool found = false;
	int rc = store_luna_begin(store, LUNA_READ, &tx, err);

	(void)snprintf(name, sizeof(name), "%" PRIu64, serial);
	if (rc == 0)
		rc = store_luna_get(store, LUNA_ROW_GROUP, 0, name, &row, &found, err);
	if (rc == 0)
		rc = found ? decode(store, &row, group, err)
			   : error_raisef(err, ERR_LUNA_MISSING, "There is no HA group %s", name);
	luna_row_done(&row);
	return store_luna_end(&tx, rc, err);
}

int luna_group_create(
    struct store *store, const char *label, struct luna_group *group, struct error *err)
{
	struct luna_group made = {0};
	struct luna_transaction tx;
	int rc;

	if (label[0] == '\0' || strlen(label) > LUNA_NAME_MAX)
		return error_raisef(err, ERR_LUNA_INPUT,
		    "The label of an HA group must have 1 to %d characters", LUNA_NAME_MAX);
	(void)snprintf(made.label, sizeof(made.label), "%s", label);
	rc = store_luna_begin(store, LUNA_WRITE, &tx, err);
	if (rc == 0)
		rc = store_luna_count(store, 0, "group", &made.serial, err);
	made.serial += SERIAL_BASE;
	if (rc == 0)
		rc = luna_group_update(store, &made, err);
	if (rc == 0)
		rc = luna_group_get(store, made.serial, group, err);
	return store_luna_end(&tx, rc, err);
}

int luna_group_delete(struct store *store, uint64_t serial, struct error *err)
{
	struct luna_group group = {0};
	struct luna_transaction tx;
	int rc = store_luna_begin(store, LUNA_WRITE, &tx, err);

	if (rc == 0)
		rc = luna_group_get(store, serial, &group, err);
	if (rc == 0)
		rc = store_luna_remove(store, group.row, err);
	return store_luna_end(&tx, rc, err);
}

int luna_group_list(
    struct store *store, struct luna_group **groups, size_t *count, struct error *err)
{
	struct luna_group *list;
	struct luna_row *rows = NULL;
	struct luna_transaction tx;
	size_t n_rows = 0;
	int rc = store_luna_begin(store, LUNA_READ, &tx, err);

	if (rc == 0)
		rc = store_luna_list(store, LUNA_ROW_GROUP, 0, &rows, &n_rows, err);
	list = calloc(n_rows + 1, sizeof(*list));
	if (!list)
		rc = error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < n_rows; i++)
		rc = decode(store, &rows[i], &list[i], err);
	luna_rows_free(rows, n_rows);
	if (rc == 0) {
		*groups = list;
		*count = n_rows;
	} else {
		free(list);
	}
	return store_luna_end(&tx, rc, err);
}
