/* The tables of an estate. Both drivers make theirs from this list. */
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
	 * Columns and constraints, with the types INTEGER, TEXT and BLOB. The database numbers the
	 * rows of an INTEGER PRIMARY KEY; with AUTOINCREMENT it never uses a number again.
	 */
	const char *columns;
	struct schema_index indexes[SCHEMA_INDEXES_MAX + 1]; /* ends with an empty one */
};

/* Each table follows those that it refers to. The list ends with an empty one. */
extern const struct schema_table schema_tables[SCHEMA_TABLES + 1];

#endif
