/* Restarts a snapshot's monotonic clock at the time when the snapshot was saved. */
#include "estate/snapshot/private.h"

#include "store/rows/estate.h"
#include "store/store.h"

#include <stdlib.h>

static int find_newest_backup(struct store *store, int64_t *created, struct error *err)
{
	struct backup_row *rows = NULL;
	size_t count = 0;
	const int rc = store_backup_list(store, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (rows[i].created > *created)
			*created = rows[i].created;
	}
	free(rows);
	return rc;
}

/*
 * Dates a file of format version 1 or 2 by the last change to its database. The first release
 * recorded no time in the database either, but its newest backup is at most a day older.
 */
static int estimate_time(struct store *store, int64_t *saved_at, struct error *err)
{
	int rc = store_clock_last_seen(store, saved_at, err);

	if (rc == 0 && *saved_at == 0)
		rc = find_newest_backup(store, saved_at, err);
	if (*saved_at > store_monotonic_now(store))
		*saved_at = store_monotonic_now(store);
	return rc;
}

int snapshot_resume_clock(struct store *store, int64_t saved_at, struct error *err)
{
	int rc = store_begin(store, STORE_FLUSH, err);

	if (rc != 0)
		return rc;
	if (saved_at == 0)
		rc = estimate_time(store, &saved_at, err);
	if (rc == 0)
		rc = store_clock_resume(store, saved_at, err);
	return store_end(store, rc, err);
}
