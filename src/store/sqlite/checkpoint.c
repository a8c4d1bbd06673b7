/*
 * Runs checkpoints, which copy committed changes from the write-ahead log (WAL) into the main
 * database file.
 *
 * A checkpoint also truncates the WAL if there are no readers. Without truncation, a series of
 * short-lived commands would make the WAL grow without limit. Each new process would append to the
 * WAL, because it can't tell which part was already checkpointed.
 */
#include "store/sqlite/private.h"

/*
 * A checkpoint runs when the WAL reaches this many frames. It takes about 40 HSM logins to write
 * that many, so only one login in 40 has to wait for a checkpoint.
 */
#define FRAMES_MAX 256
/*
 * After COMMITS_FEW commits, we assume that the process is long-running, and run checkpoints less
 * often. The WAL can then grow to BYTES_MAX_LATER bytes, and is truncated when the process exits.
 * The size limit keeps recovery fast if the process is killed.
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
	db->has_untruncated_wal = mode != SQLITE_CHECKPOINT_TRUNCATE;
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

static bool needs_checkpoint(const struct sqlite_db *db, int frames)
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
	if (!needs_checkpoint(db, frames))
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
 * Returns true if our reads might have blocked another connection's checkpoint. That is possible if
 * another connection has committed and the WAL is still not empty.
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
	if (db->has_flushed || db->has_untruncated_wal || db->frames >= FRAMES_MAX ||
	    may_have_blocked_checkpoint(db))
		checkpoint_run(db);
}

void checkpoint_install_hook(struct sqlite_db *db)
{
	sqlite3_wal_hook(db->sqlite, committed, db);
}
