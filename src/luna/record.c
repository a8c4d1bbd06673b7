/*
 * Serializes and parses the stored records of appliances and partitions. Add new fields only at the
 * end of a record.
 */
#include "luna/record.h"

#include <inttypes.h>
#include <stdio.h>

int luna_record_check(const struct bytes_reader *reader, struct error *err)
{
	return reader->failed ? error_raise(err, ERR_ESTATE_ALTERED,
				    "a row in the 'luna' table failed its integrity check")
			      : 0;
}

static void write_pin(struct bytes *record, const struct luna_pin *pin)
{
	bytes_append_u64(record, pin->cost);
	bytes_append_blob(record, pin->salt, sizeof(pin->salt));
	bytes_append_blob(record, pin->verifier, sizeof(pin->verifier));
	bytes_append_u32(record, pin->failures);
	bytes_append_u32(record, pin->is_locked);
}

static void read_pin(struct bytes_reader *reader, struct luna_pin *pin)
{
	pin->cost = bytes_read_u64(reader);
	bytes_read_exactly(reader, pin->salt, sizeof(pin->salt));
	bytes_read_exactly(reader, pin->verifier, sizeof(pin->verifier));
	pin->failures = bytes_read_u32(reader);
	pin->is_locked = bytes_read_u32(reader) != 0;
}

/*
 * Looks up the database row of an appliance or partition by serial number. For a partition, 'owner'
 * is the row ID of its appliance. For an appliance, 'owner' is 0.
 */
static int fetch(
    struct store *store, int64_t owner, uint64_t serial, struct luna_row *row, struct error *err)
{
	char name[24];
	bool found = false;
	int rc;

	(void)snprintf(name, sizeof(name), "%" PRIu64, serial);
	rc = store_luna_get(
	    store, owner ? LUNA_ROW_PARTITION : LUNA_ROW_APPLIANCE, owner, name, row, &found, err);
	if (rc == 0 && !found)
		rc = error_raisef(err, ERR_LUNA_MISSING, "There is no %s with the serial number %s",
		    owner ? "partition" : "appliance", name);
	return rc;
}

static void complete_appliance(struct store *store, struct appliance_record *hsm)
{
	hsm->view.is_initialized = hsm->so.cost != 0;
	hsm->view.has_auditor = hsm->auditor.cost != 0;
	hsm->view.so_attempts_left = LUNA_SO_ATTEMPTS - hsm->so.failures;
	hsm->view.is_reachable =
	    !hsm->view.is_cut_off && store_monotonic_now(store) >= hsm->unreachable_until;
}

int luna_appliance_save(struct store *store, struct appliance_record *hsm, struct error *err)
{
	struct luna_appliance *view = &hsm->view;
	struct luna_row row = {.number = view->row, .kind = LUNA_ROW_APPLIANCE};
	struct bytes record = BYTES_INIT;
	int rc;

	(void)snprintf(row.name, sizeof(row.name), "%" PRIu64, view->serial);
	bytes_append_u64(&record, view->serial);
	bytes_append_text_blob(&record, view->address);
	bytes_append_text_blob(&record, view->label);
	bytes_append_u32(&record, (uint32_t)view->firmware);
	bytes_append_u32(&record, view->is_cut_off);
	bytes_append_u64(&record, view->epoch);
	bytes_append_blob(&record, view->policies, sizeof(view->policies));
	write_pin(&record, &hsm->so);
	write_pin(&record, &hsm->auditor);
	bytes_append_blob(&record, hsm->domain, sizeof(hsm->domain));
	bytes_append_u64(&record, (uint64_t)hsm->unreachable_until);
	bytes_append_u32(&record, view->was_reset);
	rc = store_luna_write(store, &row, &record, err);
	view->row = row.number;
	complete_appliance(store, hsm);
	return rc;
}

int luna_appliance_read(struct store *store, const struct luna_row *row,
    struct appliance_record *hsm, struct error *err)
{
	struct luna_appliance *view = &hsm->view;
	struct bytes_reader reader;

	*hsm = (struct appliance_record){.view.row = row->number};
	bytes_reader_init(&reader, row->record.data, row->record.len);
	view->serial = bytes_read_u64(&reader);
	bytes_read_text(&reader, view->address, sizeof(view->address));
	bytes_read_text(&reader, view->label, sizeof(view->label));
	view->firmware = (enum luna_firmware)bytes_read_u32(&reader);
	view->is_cut_off = bytes_read_u32(&reader) != 0;
	view->epoch = bytes_read_u64(&reader);
	bytes_read_exactly(&reader, view->policies, sizeof(view->policies));
	read_pin(&reader, &hsm->so);
	read_pin(&reader, &hsm->auditor);
	bytes_read_exactly(&reader, hsm->domain, sizeof(hsm->domain));
	hsm->unreachable_until = (int64_t)bytes_read_u64(&reader);
	view->was_reset = bytes_read_u32(&reader) != 0;
	complete_appliance(store, hsm);
	return luna_record_check(&reader, err);
}

int luna_appliance_load(
    struct store *store, uint64_t serial, struct appliance_record *hsm, struct error *err)
{
	struct luna_row row;
	int rc = fetch(store, 0, serial, &row, err);

	if (rc == 0)
		rc = luna_appliance_read(store, &row, hsm, err);
	luna_row_done(&row);
	return rc;
}

static void complete_partition(struct partition_record *partition)
{
	struct luna_partition *view = &partition->view;
	unsigned allowed = view->policies[LUNA_MAX_FAILED_LOGINS],
		 failures = partition->officer.failures;

	view->is_locked = partition->officer.is_locked;
	/*
	 * The failure count can exceed the limit if the security officer has lowered the limit.
	 * Report one remaining login attempt in that case, unless the partition is already locked.
	 */
	view->attempts_left = allowed > failures ? allowed - failures : 1;
	if (view->is_locked)
		view->attempts_left = 0;
	view->has_crypto_user = partition->user.cost != 0;
}

int luna_partition_save(struct store *store, struct partition_record *partition, struct error *err)
{
	struct luna_partition *view = &partition->view;
	struct luna_row row = {.number = view->row,
	    .kind = LUNA_ROW_PARTITION,
	    .owner = view->appliance.row,
	    .size = view->size + LUNA_PARTITION_OVERHEAD};
	struct bytes record = BYTES_INIT;
	int rc;

	(void)snprintf(row.name, sizeof(row.name), "%" PRIu64, view->serial);
	bytes_append_u64(&record, view->serial);
	bytes_append_text_blob(&record, view->name);
	bytes_append_blob(&record, view->domain, sizeof(view->domain));
	bytes_append_blob(&record, view->policies, sizeof(view->policies));
	write_pin(&record, &partition->officer);
	write_pin(&record, &partition->user);
	rc = store_luna_write(store, &row, &record, err);
	view->row = row.number;
	complete_partition(partition);
	return rc;
}

int luna_partition_read(const struct luna_appliance *appliance, const struct luna_row *row,
    struct partition_record *partition, struct error *err)
{
	struct luna_partition *view = &partition->view;
	struct bytes_reader reader;

	*partition =
	    (struct partition_record){.view = {.row = row->number, .appliance = *appliance}};
	view->size = row->size - LUNA_PARTITION_OVERHEAD;
	bytes_reader_init(&reader, row->record.data, row->record.len);
	view->serial = bytes_read_u64(&reader);
	bytes_read_text(&reader, view->name, sizeof(view->name));
	bytes_read_exactly(&reader, view->domain, sizeof(view->domain));
	bytes_read_exactly(&reader, view->policies, sizeof(view->policies));
	read_pin(&reader, &partition->officer);
	read_pin(&reader, &partition->user);
	complete_partition(partition);
	return luna_record_check(&reader, err);
}

int luna_partition_load(struct store *store, const struct luna_appliance *appliance,
    uint64_t serial, struct partition_record *partition, struct error *err)
{
	struct luna_row row;
	int rc = fetch(store, appliance->row, serial, &row, err);

	if (rc == 0)
		rc = luna_partition_read(appliance, &row, partition, err);
	luna_row_done(&row);
	return rc;
}
