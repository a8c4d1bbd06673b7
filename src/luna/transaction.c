/*
 * Implements transactions on one appliance. A transaction loads the appliance, checks the login,
 * saves the changes, and writes to the syslog.
 */
#include "luna/record.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

int appliance_txn_begin(struct store *store, enum luna_access access, uint64_t appliance,
    struct appliance_txn *txn, struct error *err)
{
	int rc;

	*txn = (struct appliance_txn){.store = store};
	rc = store_luna_begin(store, access, &txn->base, err);
	return rc == 0 ? luna_appliance_load(store, appliance, &txn->hsm, err) : rc;
}

int appliance_txn_begin_write(
    struct store *store, uint64_t appliance, struct appliance_txn *txn, struct error *err)
{
	int rc = appliance_txn_begin(store, LUNA_WRITE, appliance, txn, err);

	return rc == 0 ? luna_appliance_check_reachable(&txn->hsm.view, err) : rc;
}

int appliance_txn_load_partition(struct appliance_txn *txn, uint64_t partition, struct error *err)
{
	return luna_partition_load(txn->store, &txn->hsm.view, partition, &txn->partition, err);
}

int appliance_txn_begin_partition(
    struct store *store, uint64_t partition, struct appliance_txn *txn, struct error *err)
{
	int rc = appliance_txn_begin_write(store, partition / LUNA_SERIAL_SPAN, txn, err);

	return rc == 0 ? appliance_txn_load_partition(txn, partition, err) : rc;
}

int luna_so_check(
    const struct luna_so *so, const struct luna_appliance *appliance, struct error *err)
{
	if (!appliance->is_initialized)
		return error_raise(err, ERR_LUNA_ZEROIZED);
	return so->epoch == appliance->epoch ? 0 : error_raise(err, ERR_LUNA_LOGIN);
}

int appliance_txn_begin_as_so(struct store *store, const struct luna_so *so, uint64_t partition,
    struct appliance_txn *txn, struct error *err)
{
	int rc = appliance_txn_begin_write(store, so->serial, txn, err);

	if (rc == 0)
		rc = luna_so_check(so, &txn->hsm.view, err);
	return rc == 0 && partition != 0 ? appliance_txn_load_partition(txn, partition, err) : rc;
}

int appliance_txn_end(const struct appliance_txn *txn, int rc, struct error *err)
{
	int ended = store_luna_end(&txn->base, rc, err);

	return rc != 0 ? rc : ended;
}

int appliance_txn_save(
    struct appliance_txn *txn, int rc, struct error *err, const char *format, ...)
{
	struct luna_log_entry entry;
	va_list arguments;

	if (rc != 0)
		return appliance_txn_end(txn, rc, err);
	assert(txn->base.access == LUNA_WRITE);
	va_start(arguments, format);
	(void)vsnprintf(entry.text, sizeof(entry.text), format, arguments);
	va_end(arguments);
	rc = luna_appliance_save(txn->store, &txn->hsm, err);
	if (rc == 0 && txn->partition.view.row != 0)
		rc = luna_partition_save(txn->store, &txn->partition, err);
	if (rc == 0)
		rc = luna_syslog_add(txn, entry.text, err);
	return appliance_txn_end(txn, rc, err);
}

int appliance_txn_list(struct store *store, uint64_t serial, const struct luna_lister *lister,
    void **items, size_t *count, struct error *err)
{
	struct appliance_txn txn = {.store = store};
	struct luna_row *rows = NULL;
	char *made = NULL;
	size_t n = 0;
	int rc = serial ? appliance_txn_begin(store, LUNA_READ, serial, &txn, err)
			: store_luna_begin(store, LUNA_READ, &txn.base, err);

	if (rc == 0)
		rc = store_luna_list(store, lister->kind, txn.hsm.view.row, &rows, &n, err);
	if (rc == 0) {
		made = calloc(n + 1, lister->size);
		rc = made ? 0 : error_raise(err, ERR_MEMORY);
	}
	for (size_t i = 0; rc == 0 && i < n; i++)
		rc = lister->read(&txn, &rows[i], made + i * lister->size, err);
	luna_rows_free(rows, n);
	if (rc == 0) {
		*items = made;
		*count = n;
	} else {
		free(made);
	}
	return appliance_txn_end(&txn, rc, err);
}
