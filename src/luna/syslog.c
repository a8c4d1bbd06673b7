/* Stores an appliance's syslog, which is kept even when the HSM is erased. */
#include "luna/record.h"

int luna_syslog_add(const struct appliance_txn *txn, const char *text, struct error *err)
{
	struct luna_row row = {.kind = LUNA_ROW_SYSLOG, .owner = txn->hsm.view.row};
	int64_t wait = txn->hsm.unreachable_until - store_monotonic_now(txn->store);
	struct bytes record = BYTES_INIT;
	int rc;

	bytes_append_u64(&record, (uint64_t)(store_now(txn->store) + (wait > 0 ? wait : 0)));
	bytes_append_text_blob(&record, text);
	rc = store_luna_write(txn->store, &row, &record, err);
	return rc == 0 ? store_luna_clear(txn->store, row.kind, row.owner, LUNA_SYSLOG_MAX, err)
		       : rc;
}

static int read_item(const struct appliance_txn *txn UNUSED, const struct luna_row *row, void *item,
    struct error *err)
{
	struct luna_log_entry *entry = item;
	struct bytes_reader reader;

	bytes_reader_init(&reader, row->record.data, row->record.len);
	entry->at = (int64_t)bytes_read_u64(&reader);
	bytes_read_text(&reader, entry->text, sizeof(entry->text));
	return luna_record_check(&reader, err);
}

int luna_syslog_read(struct store *store, uint64_t appliance, struct luna_log_entry **entries,
    size_t *count, struct error *err)
{
	static const struct luna_lister lister = {LUNA_ROW_SYSLOG, sizeof(**entries), read_item};
	void *items = NULL;
	int rc = appliance_txn_list(store, appliance, &lister, &items, count, err);

	*entries = items;
	return rc;
}

int luna_syslog_clear(struct store *store, uint64_t appliance, struct error *err)
{
	struct appliance_txn txn;
	int rc = appliance_txn_begin_write(store, appliance, &txn, err);

	if (rc == 0)
		rc = store_luna_clear(store, LUNA_ROW_SYSLOG, txn.hsm.view.row, 0, err);
	return appliance_txn_end(&txn, rc, err);
}
