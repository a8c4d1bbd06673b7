/* Exports the raw pages of a SQLite database, and checks its integrity. */
#include "base/source.h"
#include "store/db-file.h"
#include "store/sqlite/private.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/*
 * Offset of the write and read version bytes in the database header. See SQLite's "Database File
 * Format".
 */
#define FILE_FORMAT_OFFSET 18
#define FILE_FORMAT_WAL 2

/*
 * Reads through SQLite's open file handle, because the path might refer to a different file by now.
 */
static int read_file(void *context, uint64_t at, void *data, size_t len, struct error *err)
{
	struct sqlite_db *db = context;
	sqlite3_file *file = NULL;
	int result = sqlite3_file_control(db->sqlite, "main", SQLITE_FCNTL_FILE_POINTER, &file);

	if (result == SQLITE_OK)
		result = file->pMethods->xRead(file, data, (int)len, (sqlite3_int64)at);
	return result == SQLITE_OK ? 0 : sqlite_fail(db, result, err);
}

static int read_copy(void *context, uint64_t at, void *data, size_t len, struct error *err UNUSED)
{
	const struct sqlite_db *db = context;

	memcpy(data, db->copy + at, len);
	return 0;
}

/*
 * Returns true if the WAL is empty. In that case, the main file contains exactly what this
 * transaction sees, and no checkpoint can modify it until the transaction ends.
 */
static bool is_wal_empty(struct sqlite_db *db)
{
	sqlite3_file *log = NULL;
	sqlite3_int64 len = 0;

	if (sqlite3_file_control(db->sqlite, "main", SQLITE_FCNTL_JOURNAL_POINTER, &log))
		return false;
	return !log || !log->pMethods ||
	       (log->pMethods->xFileSize(log, &len) == SQLITE_OK && len == 0);
}

/*
 * Copies all database pages into memory for export. This is needed if there is no database file, or
 * if some changes are still in the WAL.
 */
static int copy_pages(struct sqlite_db *db, struct source *image, struct error *err)
{
	sqlite3_int64 len = 0;

	db->copy = sqlite3_serialize(db->sqlite, "main", &len, 0);
	/*
	 * An in-memory database doesn't use WAL mode, but the exported file must, so patch its
	 * header.
	 */
	if (db->copy && db->is_in_memory)
		memset(db->copy + FILE_FORMAT_OFFSET, FILE_FORMAT_WAL, 2);
	*image = (struct source){(uint64_t)len, read_copy, db};
	if (db->copy)
		return 0;
	return sqlite3_errcode(db->sqlite) == SQLITE_OK
		   ? error_raise(err, ERR_MEMORY)
		   : sqlite_fail(db, sqlite3_errcode(db->sqlite), err);
}

int db_image_open(struct db *handle, struct source *image, struct error *err)
{
	struct sqlite_db *db = sqlite_of(handle);
	int64_t pages = 0, size = 0;
	int rc;

	if (db->is_in_memory)
		return copy_pages(db, image, err);
	checkpoint_run(db);
	rc = db_begin_read(&db->base, err);
	if (!rc)
		rc = sqlite_number(db, "PRAGMA page_count", &pages, err);
	if (!rc)
		rc = sqlite_number(db, "PRAGMA page_size", &size, err);
	*image = (struct source){(uint64_t)(pages * size), read_file, db};
	if (!rc && !is_wal_empty(db))
		rc = copy_pages(db, image, err);
	if (rc)
		db_image_close(&db->base);
	return rc;
}

void db_image_close(struct db *handle)
{
	struct sqlite_db *db = sqlite_of(handle);

	sqlite3_free(db->copy);
	db->copy = NULL;
	db_rollback(&db->base);
}

/*
 * Checks that an index has as many entries as its table has rows. Comparing the contents of the
 * entries would take longer than all other checks combined.
 */
static int check_index(
    struct sqlite_db *db, const char *table, const char *index, struct error *err)
{
	char text[256], word[32];
	int rc;

	(void)snprintf(text, sizeof(text),
	    "SELECT (SELECT count(*) FROM \"%s\" NOT INDEXED) ="
	    " (SELECT count(*) FROM \"%s\" INDEXED BY \"%s\")",
	    table, table, index);
	rc = sqlite_word(db, text, word, sizeof(word), err);
	return !rc && strcmp(word, "1") != 0 ? error_raise(err, ERR_ESTATE_DAMAGED, db->path, index)
					     : rc;
}

static int check_indexes(struct sqlite_db *db, struct error *err)
{
	struct db_rows *rows = NULL;
	bool more = false;
	int rc = db_query(&db->base, err, &rows,
	    "SELECT tbl_name, name FROM sqlite_schema WHERE type = 'index'", "");

	while (!rc && !(rc = db_next(rows, &more, err)) && more) {
		const char *table = NULL, *index = NULL;
		size_t len;

		rc = db_text(rows, 0, &table, &len, err);
		if (!rc)
			rc = db_text(rows, 1, &index, &len, err);
		if (!rc)
			rc = check_index(db, table, index, err);
	}
	db_done(rows);
	return rc;
}

int db_check(struct db *handle, struct error *err)
{
	struct sqlite_db *db = sqlite_of(handle);
	char word[128];
	int rc;

	/*
	 * The pragma returns "ok", or a description of the first problem that it finds. That
	 * problem can also be a lack of memory to read a page.
	 */
	errno = 0;
	rc = sqlite_word(db, "PRAGMA quick_check(1)", word, sizeof(word), err);
	if (!rc && strcmp(word, "ok") != 0)
		rc = errno == ENOMEM ? error_raise(err, ERR_MEMORY)
				     : error_raise(err, ERR_ESTATE_DAMAGED, db->path, word);
	if (!rc)
		rc = check_indexes(db, err);
	if (!rc)
		rc = sqlite_word(db, "PRAGMA foreign_key_check", word, sizeof(word), err);
	if (!rc && word[0])
		rc = error_raise(
		    err, ERR_ESTATE_ALTERED, "a database row refers to a row that doesn't exist");
	return rc;
}

int db_flush_wal(struct db *handle, struct error *err)
{
	struct sqlite_db *db = sqlite_of(handle);
	int result =
	    sqlite3_wal_checkpoint_v2(db->sqlite, NULL, SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL);

	return result == SQLITE_OK ? 0 : sqlite_fail(db, result, err);
}
