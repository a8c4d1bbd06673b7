/*
 * Gets and sets the last row ID that a table has assigned. SQLite stores this value only for
 * AUTOINCREMENT tables.
 */
#include "store/sqlite/private.h"

#include <stdio.h>

int sqlite_counter(struct db *handle, const char *table, int64_t *last, struct error *err)
{
	char text[256];

	(void)snprintf(text, sizeof(text),
	    "SELECT max(n) FROM (SELECT max(rowid) AS n FROM \"%s\""
	    " UNION ALL SELECT seq FROM sqlite_sequence WHERE name = '%s')",
	    table, table);
	return sqlite_number(sqlite_of(handle), text, last, err);
}

int sqlite_set_counter(struct db *handle, const char *table, int64_t last, struct error *err)
{
	int rc = db_run(handle, err, "DELETE FROM sqlite_sequence WHERE name = ?", "t", table);

	return rc != 0 ? rc
		       : db_run(handle, err,
			     "INSERT INTO sqlite_sequence SELECT name, ? FROM sqlite_schema"
			     " WHERE name = ? AND instr(sql, 'AUTOINCREMENT') > 0",
			     "it", last, table);
}
