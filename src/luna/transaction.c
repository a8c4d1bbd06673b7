/* A transaction with one appliance: loads it, checks who asks, saves it, and logs the change. */
#include "luna/record.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

int luna_visit_begin(struct store *store, enum luna_access access, uint64_t appliance,
    struct luna_visit *visit, struct error *err)
{
	int rc;

	*visit = (struct luna_visit){.store = store};
	rc = store_luna_begin(store, access, &visit->tx, err);
	return rc == 0 ? luna_appliance_load(store, appliance, &visit->hsm, err) : rc;
}

int luna_visit_reach(
    struct store *store, uint64_t appliance, struct luna_visit *visit, struct error *err)
{
	int rc = luna_visit_begin(store, LUNA_WRITE, appliance, visit, err);

	return rc == 0 ? luna_appliance_reach(&visit->hsm.view, err) : rc;
}

int luna_visit_enter(struct luna_visit *visit, uint64_t partition, struct error *err)
{
	return luna_partition_load(
	    visit->store, &visit->hsm.view, partition, &visit->partition, err);
}

int luna_visit_partition(
    struct store *store, uint64_t partition, struct luna_visit *visit, struct error *err)
{
	int rc = luna_visit_reach(store, partition / LUNA_SERIAL_SPAN, visit, err);

	return rc == 0 ? luna_visit_enter(visit, partition, err) : rc;
}

int luna_so_check(
    const struct luna_so *so, const struct luna_appliance *appliance, struct error *err)
{
	if (!appliance->is_initialized)
		return error_raise(err, ERR_LUNA_ZEROIZED);
	return so->epoch == appliance->epoch ? 0 : error_raise(err, ERR_LUNA_LOGIN);
}

int luna_visit_as_so(struct store *store, const struct luna_so *so, uint64_t partition,
    struct luna_visit *visit, struct error *err)
{
	int rc = luna_visit_reach(store, so->serial, visit, err);

	if (rc == 0)
		rc = luna_so_check(so, &visit->hsm.view, err);
	return rc == 0 && partition != 0 ? luna_visit_enter(visit, partition, err) : rc;
}

int luna_visit_end(const struct luna_visit *visit, int rc, struct error *err)
{
	int ended = store_luna_end(&visit->tx, rc, err);

	return rc != 0 ? rc : ended;
}

int luna_visit_save(struct luna_visit *visit, int rc, struct error *err, const char *format, ...)
{
	struct luna_log_entry entry;
	va_list arguments;

	if (rc != 0)
		return luna_visit_end(visit, rc, err);
	va_start(arguments, format);
	(void)vsnprintf(entry.text, sizeof(entry.text), format, arguments);
	va_end(arguments);
	rc = luna_appliance_save(visit->store, &visit->hsm, err);
	if (rc == 0 && visit->partition.view.row != 0)
		rc = luna_partition_save(visit->store, &visit->partition, err);
	if (rc == 0)
		rc = luna_syslog_add(visit, entry.text, err);
	return luna_visit_end(visit, rc, err);
}

int luna_visit_list(struct store *store, uint64_t serial, const struct luna_lister *lister,
    void **items, size_t *count, struct error *err)
{
	struct luna_visit visit = {.store = store};
	struct luna_row *rows = NULL;
	char *made = NULL;
	size_t n = 0;
	int rc = serial ? luna_visit_begin(store, LUNA_READ, serial, &visit, err)
			: store_luna_begin(store, LUNA_READ, &visit.tx, err);

	if (rc == 0)
		rc = store_luna_list(store, lister->kind, visit.hsm.view.row, &rows, &n, err);
	if (rc == 0) {
		made = calloc(n + 1, lister->size);
		rc = made ? 0 : error_raise(err, ERR_MEMORY);
	}
	for (size_t i = 0; rc == 0 && i < n; i++)
		rc = lister->read(&visit, &rows[i], made + i * lister->size, err);
	luna_rows_free(rows, n);
	if (rc == 0) {
		*items = made;
		*count = n;
	} else {
		free(made);
	}
	return luna_visit_end(&visit, rc, err);
}
