/*
 * Declares the database schema. The SQLite and PostgreSQL drivers both create their tables from it.
 */
#ifndef LOCALHSM_STORE_SCHEMA_H
#define LOCALHSM_STORE_SCHEMA_H

#define SCHEMA_VERSION 10
#define SCHEMA_TABLES 27
#define SCHEMA_INDEXES_MAX 4

struct schema_index {
	const char *name, *columns;
};

struct schema_table {
	const char *name;
	/*
	 * SQL for the columns and constraints, using only the types INTEGER, TEXT, and BLOB. The
	 * database assigns the values of an INTEGER PRIMARY KEY. With AUTOINCREMENT, it never
	 * reuses a value.
	 */
	const char *columns;
	/* The table's indexes, terminated by an entry with a NULL name. */
	struct schema_index indexes[SCHEMA_INDEXES_MAX + 1];
};

/*
 * Lists all tables, terminated by an entry with a NULL name. Each table comes after the tables that
 * it references.
 */
extern const struct schema_table schema_tables[SCHEMA_TABLES + 1];

#endif
