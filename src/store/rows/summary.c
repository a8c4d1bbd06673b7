/*
 * Lists the Regions that contain KMS resources, for status reports. The other queries that
 * summary.h declares are in the source files for their tables.
 */
#include "store/rows/summary.h"

#include "store/private.h"
#include "store/rows/kms.h"

static int read_region(
    struct store *store, struct db_rows *s, const void *context, void *item, struct error *err)
{
	struct kms_region_row *row = item;

	(void)store;
	(void)context;
	row->aliases = (uint64_t)db_int64(s, 1);
	return sql_text(s, 0, row->region, sizeof(row->region), err);
}

int store_kms_regions(
    struct store *store, struct kms_region_row **rows, size_t *count, struct error *err)
{
	static const struct sql_reader reader = {sizeof(struct kms_region_row), read_region, NULL};
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT region, count(CASE WHEN kind = ?1 THEN 1 END) FROM kms WHERE kind IN (?1, ?2, "
	    "?3) GROUP BY region ORDER BY region",
	    "iii", (int64_t)KMS_ALIAS, (int64_t)KMS_KEY, (int64_t)KMS_KEY_STORE);

	return rc == 0 ? sql_list(store, s, &reader, NULL, rows, count, err) : rc;
}
