/* Implements SQLite transactions, including recovery from a commit that the disk rejects. */
#include "store/sqlite/private.h"

#include <stdio.h>

static int set_flush(struct sqlite_db *db, bool flush, struct error *err)
{
	int rc;

	if (db->flushes == flush)
		return 0;
	rc = sqlite_script(
	    db, flush ? "PRAGMA synchronous = FULL" : "PRAGMA synchronous = NORMAL", err);
	if (!rc)
		db->flushes = flush;
	return rc;
}

int sqlite_begin(struct db *handle, enum db_write kind, struct error *err)
{
	struct sqlite_db *db = sqlite_of(handle);
	int result, rc = set_flush(db, kind == DB_WRITE_FLUSHED || kind == DB_WRITE_BUNDLE, err);

	if (rc)
		return rc;
	/*
	 * SQLite detects stale cached pages by looking for a change in the WAL index header. That
	 * doesn't work if the index was just rebuilt from an empty WAL, because the header is then
	 * always the same. In that case, drop the page cache ourselves.
	 */
	if (db->header.is_known && wal_page_size(db->header.words) == 0)
		sqlite3_db_release_memory(db->sqlite);
	result = sqlite_step(db, "BEGIN IMMEDIATE");
	db->is_writing = result == SQLITE_OK;
	if (!db->is_writing)
		return sqlite_fail(db, result, err);
	lock_end_timeout(db);
	changes_begin_write(db);
	return 0;
}

/*
 * Instead of running BEGIN, we start a query and leave it open. SQLite keeps a consistent view of
 * the database for as long as a query is open.
 */
int sqlite_begin_read(struct db *handle, struct error *err)
{
	struct sqlite_db *db = sqlite_of(handle);
	struct db_rows *rows = NULL;
	struct wal_header before;
	bool found = false;
	int rc = sqlite_check_transaction(handle, err);

	if (rc)
		return rc;
	wal_header_read(db, &before);
	rc = db_query(&db->base, err, &rows, "PRAGMA data_version", "");
	if (!rc)
		rc = db_next(rows, &found, err);
	if (rc)
		return rc;
	db->snapshot = rows;
	changes_observe(db, &before);
	return 0;
}

/*
 * SQLite can roll back a transaction automatically after an error. We must detect that, or later
 * statements would be committed individually.
 */
int sqlite_check_transaction(struct db *handle, struct error *err)
{
	struct sqlite_db *db = sqlite_of(handle);

	if (db->vfs.shm.held == 0 && wal_index_is_truncated(db, true))
		return sqlite_in_place(handle, err);
	if (!db->is_writing || !sqlite3_get_autocommit(db->sqlite))
		return 0;
	return error_raise(err, ERR_ESTATE_WRITE, db->path, "the database aborted the transaction");
}

/*
 * Ensures that a failed commit can't take effect later. Returns false if that can't be guaranteed.
 *
 * If SQLite writes a commit to the WAL but the flush fails, the next process that recovers the WAL
 * would still apply the commit. To prevent that, we overwrite it with a one-page transaction, which
 * needs no additional disk space.
 */
static bool overwrite_failed_commit(struct sqlite_db *db, int result)
{
	char script[128];

	/*
	 * If the write itself failed, the commit in the WAL is incomplete and will never be
	 * applied.
	 */
	if ((result & 0xff) == SQLITE_FULL || result == SQLITE_IOERR_WRITE)
		return true;
	(void)snprintf(script, sizeof(script),
	    "PRAGMA synchronous = OFF; BEGIN IMMEDIATE; PRAGMA user_version = %d; COMMIT",
	    SCHEMA_VERSION);
	if (sqlite3_exec(db->sqlite, script, NULL, NULL, NULL) == SQLITE_OK)
		return true;
	sqlite3_exec(db->sqlite, "ROLLBACK", NULL, NULL, NULL);
	return false;
}

static int commit(struct sqlite_db *db, struct error *err)
{
	struct error doubt = ERROR_INIT;
	int result = sqlite_step(db, "COMMIT");
	int rc;

	if (result == SQLITE_OK)
		return 0;
	rc = sqlite_fail(db, result, err);
	sqlite3_exec(db->sqlite, "ROLLBACK", NULL, NULL, NULL);
	if (!overwrite_failed_commit(db, result)) {
		doubt = *err;
		error_after_change(&doubt);
		rc = error_raise(err, ERR_ESTATE_DOUBT, doubt.text);
	}
	/*
	 * overwrite_failed_commit() might have changed PRAGMA synchronous, so set it back to
	 * NORMAL.
	 */
	db->flushes = false;
	sqlite3_exec(db->sqlite, "PRAGMA synchronous = NORMAL", NULL, NULL, NULL);
	return rc;
}

int sqlite_commit(struct db *handle, bool only_logs, struct error *err)
{
	struct sqlite_db *db = sqlite_of(handle);
	struct error doubt = ERROR_INIT;
	bool flushed = db->flushes;
	int rc = db_check_transaction(&db->base, err);

	db->commits_logs = only_logs;
	if (!rc && flushed)
		vfs_claim(&db->vfs, true);
	if (!rc)
		rc = commit(db, err);
	db->commits_logs = false;
	if (rc) {
		db_rollback(&db->base);
		return rc;
	}
	db->is_writing = false;
	db->has_flushed = db->has_flushed || flushed;
	/* If the files were removed or replaced during the commit, the change might be lost. */
	if (flushed && db->is_locked && sqlite_in_place(handle, &doubt) != 0)
		return error_raise(err, ERR_ESTATE_DOUBT, doubt.text);
	return 0;
}

void sqlite_rollback(struct db *handle)
{
	struct sqlite_db *db = sqlite_of(handle);

	db_done(db->snapshot);
	db->snapshot = NULL;
	db->is_writing = false;
	if (db->sqlite && !sqlite3_get_autocommit(db->sqlite))
		(void)sqlite_step(db, "ROLLBACK");
}
