/* Queries that sum up keys. Those of logs and tasks are with the readers of their rows. */
#include "store/rows/summary.h"

#include "store/private.h"
#include "store/rows/kms.h"

#include <string.h>

/* Databases differ in how they fold case, so the text is compared here. */
static int read_match(
    struct store *store, struct db_rows *s, const void *context, void *item, struct error *err)
{
	struct key_match *match = item;
	int rc = 0;

	(void)store;
	match->handle = (uint64_t)db_int64(s, 0);
	for (int column = 1; rc == 0 && !match->matches && column <= 2; column++) {
		const char *text = NULL;
		size_t len = 0;

		rc = db_text(s, column, &text, &len, err);
		match->matches = rc == 0 && text && strcasestr(text, context);
	}
	return rc;
}

int store_key_search(struct store *store, int64_t partition, const char *text,
    struct key_match **rows, size_t *count, struct error *err)
{
	static const struct sql_reader reader = {sizeof(struct key_match), read_match, NULL};
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT handle, label, owner FROM key WHERE partition = ? ORDER BY handle", "i",
	    partition);

	return rc == 0 ? sql_list(store, s, &reader, text, rows, count, err) : rc;
}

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
