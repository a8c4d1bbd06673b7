/* Opens a database in a read-only directory, where SQLite can't create its WAL or WAL index. */
#include "base/bytes.h"
#include "store/sqlite/private.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

enum medium sqlite_medium_of(const struct sqlite_db *db)
{
	if (access(db->home, W_OK) == 0 || (errno != EROFS && errno != EACCES))
		return MEDIUM_WRITABLE;
	if (!file_exists_in(db->home, "estate.db-wal"))
		return MEDIUM_WITHOUT_LOG;
	/*
	 * If the WAL index exists, another process might be writing, so open the database normally
	 * with locking.
	 */
	return file_exists_in(db->home, "estate.db-shm") ? MEDIUM_WRITABLE : MEDIUM_WITH_LOG;
}

/* Opens the main database file as immutable, which makes SQLite ignore the WAL and skip locking. */
static int open_immutable(struct sqlite_db *db)
{
	/* Slashes are escaped too, because SQLite reads a leading "//" as the start of a host. */
	static const char reserved[] = "%?#/";
	struct bytes uri = BYTES_INIT;
	int result = SQLITE_NOMEM;

	bytes_append_text(&uri, "file:");
	for (const char *at = db->path; *at; at++) {
		if (strchr(reserved, *at))
			bytes_append_format(&uri, "%%%02X", (unsigned)*at);
		else
			bytes_append_char(&uri, *at);
	}
	bytes_append_text(&uri, "?immutable=1");
	if (!bytes_failed(&uri))
		result = vfs_connect(&db->vfs, bytes_text(&uri),
		    SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, &db->sqlite);
	bytes_done(&uri);
	return result;
}

int medium_open(struct sqlite_db *db, enum medium medium)
{
	int result;

	if (medium == MEDIUM_WITHOUT_LOG)
		return open_immutable(db);
	/*
	 * In exclusive locking mode, SQLite keeps the WAL index in private memory instead of
	 * creating a file.
	 */
	db->vfs.skips_locks = true;
	result = vfs_connect(&db->vfs, db->path, SQLITE_OPEN_READONLY, &db->sqlite);
	if (result == SQLITE_OK)
		result =
		    sqlite3_exec(db->sqlite, "PRAGMA locking_mode = EXCLUSIVE", NULL, NULL, NULL);
	return result;
}
