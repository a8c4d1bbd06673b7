/*
 * Copies a PostgreSQL database into an in-memory SQLite database, because snapshots and schema
 * migrations are implemented only for SQLite.
 */
#include "store/db-file.h"
#include "store/sqlite/private.h"

static int copy_tables(struct db *from, struct db *to, struct error *err)
{
	struct db_rows *tables = NULL;
	bool more = false;
	int rc = db_query(to, err, &tables,
	    "SELECT name FROM sqlite_schema WHERE type = 'table' AND name <> 'sqlite_sequence'",
	    "");

	while (rc == 0) {
		const char *table = NULL;
		size_t len;

		rc = db_next(tables, &more, err);
		if (rc != 0 || !more)
			break;
		rc = db_text(tables, 0, &table, &len, err);
		if (rc == 0)
			rc = db_copy_table(from, to, table, err);
	}
	db_done(tables);
	return rc;
}

int db_memory_copy(const struct db_location *place, struct db *from, int64_t version,
    struct db **copy, struct error *err)
{
	struct sqlite_db *db = NULL;
	int result, rc = sqlite_new(place, &db, err);

	if (rc != 0)
		return rc;
	*copy = &db->base;
	db->is_in_memory = true;
	result = sqlite3_open_v2(":memory:", &db->sqlite, SQLITE_OPEN_READWRITE, NULL);
	if (result != SQLITE_OK)
		return sqlite_fail(db, result, err);
	rc = sqlite_script(db,
	    "PRAGMA page_size = 1024; PRAGMA temp_store = MEMORY; PRAGMA foreign_keys = OFF; BEGIN",
	    err);
	if (rc == 0)
		rc = schema_migrate(db, 0, version, err);
	if (rc == 0)
		rc = copy_tables(from, *copy, err);
	if (rc == 0)
		rc = schema_migrate(db, version, SCHEMA_VERSION, err);
	return rc != 0 ? rc : sqlite_script(db, "COMMIT", err);
}
