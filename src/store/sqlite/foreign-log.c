/*
 * Detects a write-ahead log (WAL) that belongs to a different database, for example after estate.db
 * was restored from a copy. SQLite applies a WAL without checking where it came from. We therefore
 * check the database's integrity both with and without the WAL, and reject a WAL that makes an
 * intact database corrupt.
 */
#include "store/sqlite/private.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

enum integrity { INTACT, DAMAGED, UNKNOWN };

static enum integrity check_integrity(sqlite3 *sqlite)
{
	sqlite3_stmt *check = NULL;
	int result = sqlite3_prepare_v2(sqlite, "PRAGMA integrity_check(1)", -1, &check, NULL);
	enum integrity found = UNKNOWN;

	errno = 0;
	if (result == SQLITE_OK)
		result = sqlite3_step(check);
	if (result == SQLITE_ROW) {
		const char *first_fault = (const char *)sqlite3_column_text(check, 0);

		/* If there is no memory to read a page, SQLite reports that as a fault too. */
		if (first_fault && strcmp(first_fault, "ok") == 0)
			found = INTACT;
		else if (first_fault && errno != ENOMEM)
			found = DAMAGED;
	} else if ((result & 0xff) == SQLITE_CORRUPT) {
		found = DAMAGED;
	}
	sqlite3_finalize(check);
	return found;
}

/* Calls stat() on the WAL. Returns false if the WAL is missing or empty. */
static bool stat_log(const struct sqlite_db *db, struct stat *log)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s-wal", db->path);
	return stat(path, log) == 0 && log->st_size > 0;
}

bool wal_causes_corruption(const struct sqlite_db *db)
{
	const struct db_location place = {db->home, NULL, db->ports};
	struct sqlite_db *without_wal = NULL;
	struct stat log;
	bool is_intact;

	if (db->is_in_memory || !stat_log(db, &log) || sqlite_new(&place, &without_wal, NULL) != 0)
		return false;
	is_intact = medium_open(without_wal, MEDIUM_WITHOUT_LOG) == SQLITE_OK &&
		    check_integrity(without_wal->sqlite) == INTACT;
	db_free(&without_wal->base);
	return is_intact;
}

/*
 * Returns true if the database size in the WAL's last commit differs from the page count in the
 * database header. They are equal if the WAL belongs to this database.
 */
static bool sizes_differ(struct sqlite_db *db)
{
	struct error ignored = ERROR_INIT;
	struct wal_header before, after;
	int64_t pages = 0;

	wal_header_read(db, &before);
	if (!before.is_known || before.words[WAL_HEADER_FRAMES] == 0 ||
	    sqlite_number(db, "PRAGMA page_count", &pages, &ignored) != 0)
		return false;
	wal_header_read(db, &after);
	return memcmp(before.words, after.words, sizeof(before.words)) == 0 &&
	       pages != before.words[WAL_HEADER_PAGES];
}

int wal_check_matches_database(struct sqlite_db *db, struct error *err)
{
	struct stat database, log;

	/*
	 * Skip the expensive integrity check in the usual case, where the WAL is newer than the
	 * database.
	 */
	if (!stat_log(db, &log) || stat(db->path, &database) != 0 ||
	    file_time_is_later(&log.st_mtim, &database.st_ctim))
		return 0;
	if ((sizes_differ(db) || check_integrity(db->sqlite) == DAMAGED) &&
	    wal_causes_corruption(db))
		return error_raise(err, ERR_ESTATE_LOG, db->home);
	return 0;
}
