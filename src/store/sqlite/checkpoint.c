/*
 * Moving what was committed from SQLite's log to the database. A log that is only copied goes on
 * growing where each command is a process of its own: the next one cannot tell how much of it was
 * copied, reads all of it, and writes after its end. So it is emptied, too, where nobody reads in
 * it.
 */
#include "store/sqlite/private.h"

/* About forty logins: one of them waits for the disk. */
#define FRAMES_MAX 256
/*
 * A process that goes on writing waits less often: it knows its log, and empties it when it ends.
 * The next one has to read at most 8 MiB if this one is killed.
 */
#define COMMITS_FEW 16
#define BYTES_MAX_LATER (INT64_C(8) << 20)
/* For the writers' lock. If it is held longer, the checkpoint is left to a later writer. */
#define WAIT_MS 250

static void checkpoint_locked(struct sqlite_db *db, int mode)
{
	changes_begin_write(db);
	/* Does not wait for readers: the next checkpoint will do. */
	sqlite3_busy_handler(db->sqlite, NULL, NULL);
	if (sqlite3_wal_checkpoint_v2(db->sqlite, NULL, mode, NULL, NULL) == SQLITE_OK)
		vfs_claim(&db->vfs, false);
	sqlite3_busy_handler(db->sqlite, lock_wait_for_sqlite, db);
	changes_checkpointed(db);
	db->frames = 0;
	db->has_long_log = mode != SQLITE_CHECKPOINT_TRUNCATE;
}

/* Under the writers' lock, so that nobody restarts the log or replaces the files meanwhile. */
void checkpoint(struct sqlite_db *db)
{
	if (db->is_locked) {
		checkpoint_locked(db, SQLITE_CHECKPOINT_TRUNCATE);
	} else if (db_in_place(&db->base, NULL) == 0 && lock_try(db, WAIT_MS)) {
		/* Again: files may have gone during the wait. */
		if (db_in_place(&db->base, NULL) == 0)
			checkpoint_locked(db, SQLITE_CHECKPOINT_TRUNCATE);
		db_unlock(&db->base);
	}
}

static bool is_long(const struct sqlite_db *db, int frames)
{
	if (db->commits < COMMITS_FEW || !db->header.is_known)
		return frames >= FRAMES_MAX;
	return frames * wal_page_size(db->header.words) >= BYTES_MAX_LATER;
}

static int committed(void *context, sqlite3 *sqlite UNUSED, const char *name UNUSED, int frames)
{
	struct sqlite_db *db = context;

	changes_committed(db);
	db->frames = frames;
	db->commits += db->commits < COMMITS_FEW;
	if (!is_long(db, frames))
		return SQLITE_OK;
	/* To write over a file takes less time than to make it grow. */
	if (db->commits == COMMITS_FEW && db->is_locked)
		checkpoint_locked(db, SQLITE_CHECKPOINT_RESTART);
	else
		checkpoint(db);
	return SQLITE_OK;
}

/* Another writer may have had to leave its changes in the log, because this connection was busy. */
static bool may_have_hindered(struct sqlite_db *db)
{
	if (!db->header.is_known || index_is_cut(db, false))
		return false;
	changes_observe(db, NULL);
	return db->has_seen_change && db->header.words[WAL_HEADER_FRAMES] > 0;
}

void checkpoint_end(struct sqlite_db *db)
{
	if (db->has_flushed || db->has_long_log || db->frames >= FRAMES_MAX ||
	    may_have_hindered(db))
		checkpoint(db);
}

void checkpoint_start(struct sqlite_db *db)
{
	sqlite3_wal_hook(db->sqlite, committed, db);
}
