/*
 * Runs checkpoints, which copy committed changes from the write-ahead log (WAL) into the main
 * database file.
 *
 * We also truncate the WAL when it has no readers. A new process can't tell how much of the WAL was
 * checkpointed, so it always appends. Without truncation, a series of short-lived commands would
 * make the WAL grow without limit.
 */
#include "store/sqlite/private.h"

/*
 * Number of WAL frames that triggers a checkpoint. About 40 HSM logins write this many frames, so
 * only one login in 40 has to wait for the disk.
 */
#define FRAMES_MAX 256
/*
 * After COMMITS_FEW commits, a process is treated as long-running, and lets the WAL grow to
 * BYTES_MAX_LATER between checkpoints. It truncates the WAL when it exits. If it is killed, the
 * next process has to read at most 8 MiB.
 */
#define COMMITS_FEW 16
#define BYTES_MAX_LATER (INT64_C(8) << 20)
/*
 * How long a checkpoint waits for the write lock. After a timeout, the checkpoint is left to a
 * later writer.
 */
#define WAIT_MS 250

static void checkpoint_locked(struct sqlite_db *db, int mode)
{
	changes_begin_write(db);
	/*
	 * Disable the busy handler so that we don't wait for readers. A later checkpoint can finish
	 * the work.
	 */
	sqlite3_busy_handler(db->sqlite, NULL, NULL);
	if (sqlite3_wal_checkpoint_v2(db->sqlite, NULL, mode, NULL, NULL) == SQLITE_OK)
		vfs_claim(&db->vfs, false);
	sqlite3_busy_handler(db->sqlite, lock_wait_for_sqlite, db);
	changes_checkpointed(db);
	db->frames = 0;
	db->has_long_log = mode != SQLITE_CHECKPOINT_TRUNCATE;
}

/*
 * The write lock is held during the checkpoint, so that no other process can restart the WAL or
 * replace the files.
 */
void checkpoint_run(struct sqlite_db *db)
{
	if (db->is_locked) {
		checkpoint_locked(db, SQLITE_CHECKPOINT_TRUNCATE);
	} else if (db_in_place(&db->base, NULL) == 0 && lock_try(db, WAIT_MS)) {
		/*
		 * Check again, because the files might have been removed while we waited for the
		 * lock.
		 */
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
	/*
	 * Restart the WAL instead of truncating it, because overwriting a file is faster than
	 * growing it.
	 */
	if (db->commits == COMMITS_FEW && db->is_locked)
		checkpoint_locked(db, SQLITE_CHECKPOINT_RESTART);
	else
		checkpoint_run(db);
	return SQLITE_OK;
}

/*
 * Returns true if the WAL contains changes and another connection has been writing. Our reads might
 * have prevented that connection from running its checkpoint.
 */
static bool may_have_blocked_checkpoint(struct sqlite_db *db)
{
	if (!db->header.is_known || wal_index_is_truncated(db, false))
		return false;
	changes_observe(db, NULL);
	return db->has_seen_change && db->header.words[WAL_HEADER_FRAMES] > 0;
}

void checkpoint_before_close(struct sqlite_db *db)
{
	if (db->has_flushed || db->has_long_log || db->frames >= FRAMES_MAX ||
	    may_have_blocked_checkpoint(db))
		checkpoint_run(db);
}

void checkpoint_install_hook(struct sqlite_db *db)
{
	sqlite3_wal_hook(db->sqlite, committed, db);
}
