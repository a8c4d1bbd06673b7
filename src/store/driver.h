/* Defines the interface that a database driver implements. The functions are documented in db.h. */
#ifndef LOCALHSM_STORE_DRIVER_H
#define LOCALHSM_STORE_DRIVER_H

#include "store/db.h"

enum db_type { DB_NULL, DB_INTEGER, DB_TEXT, DB_BLOB };

struct db_value {
	enum db_type type;
	int64_t number;
	/* String or blob contents. A NULL pointer means SQL NULL, and is used only for strings. */
	const void *data;
	size_t len;
};

#define DB_VALUES_MAX 40

struct db_query {
	const char *text;
	int64_t version; /* Cache version that was passed to db_query_cached(), or 0 */
	size_t n_values;
	struct db_value values[DB_VALUES_MAX];
};

/*
 * The base of a connection handle. Each driver embeds this struct as the first member of its own
 * handle.
 */
struct db {
	const struct db_driver *driver;
	/*
	 * ID of the lock that this process holds so that other processes can tell that it is still
	 * running. See db_slot_take().
	 */
	int64_t slot;
	bool is_cached_read; /* True if queries may return cached results outside a transaction */
	char **texts;        /* SQL strings that db_keep_text() has interned */
	size_t n_texts;
	/*
	 * Scratch space for building a query. A local variable would be slower, because this large
	 * struct would have to be cleared on every call.
	 */
	struct db_query query;
};

/*
 * The base of a result cursor. Each driver embeds this struct as the first member of its own
 * cursor.
 */
struct db_rows {
	const struct db_driver *driver;
};

/* Serializes the query's parameters for use as a cache key. */
void db_encode_values(const struct db_query *query, struct bytes *encoded);

/*
 * Returns a revision number that is unique within the process. Uniqueness matters because callers
 * keep revision numbers when they reopen a database.
 */
uint64_t db_new_revision(void);

/*
 * An X macro that lists the functions that every driver must implement. F is called with the
 * driver's prefix P, and each function's return type, name, and parameters.
 */
#define DB_FUNCTIONS(F, P)                                                                         \
	F(P, int, make, (const struct db_location *place, struct db **handle, struct error *err))  \
	F(P, void, free, (struct db * handle))                                                     \
	F(P, int, open, (struct db * handle, struct error * err))                                  \
	F(P, int, in_place, (struct db * handle, struct error * err))                              \
	F(P, bool, is_in_place, (struct db * handle))                                              \
	F(P, int, lock, (struct db * handle, int wait_ms, struct error *err))                      \
	F(P, void, unlock, (struct db * handle))                                                   \
	F(P, void, stop_waiting, (struct db * handle))                                             \
	F(P, int, begin, (struct db * handle, enum db_write kind, struct error * err))             \
	F(P, int, begin_read, (struct db * handle, struct error * err))                            \
	F(P, int, commit, (struct db * handle, bool only_logs, struct error *err))                 \
	F(P, void, rollback, (struct db * handle))                                                 \
	F(P, int, check_transaction, (struct db * handle, struct error * err))                     \
	F(P, struct db_changes, changes, (struct db * handle))                                     \
	F(P, int64_t, own_changes, (struct db * handle))                                           \
	F(P, void, revision, (struct db * handle, bool resumes, struct revision *revision))        \
	F(P, int, run, (struct db * handle, const struct db_query *query, struct error *err))      \
	F(P, int, query,                                                                           \
	    (struct db * handle, const struct db_query *query, struct db_rows **out,               \
		struct error *err))                                                                \
	F(P, int, last_id, (struct db * handle, int64_t *id, struct error *err))                   \
	F(P, int, counter,                                                                         \
	    (struct db * handle, const char *table, int64_t *last, struct error *err))             \
	F(P, int, set_counter,                                                                     \
	    (struct db * handle, const char *table, int64_t last, struct error *err))              \
	F(P, int, slot_take, (struct db * handle, struct error * err))                             \
	F(P, int, slot_alive, (struct db * handle, int64_t slot, bool *alive, struct error *err))  \
	F(P, int, next, (struct db_rows * handle, bool *found, struct error *err))                 \
	F(P, void, done, (struct db_rows * handle))                                                \
	F(P, size_t, n_columns, (struct db_rows * handle))                                         \
	F(P, enum db_type, type, (struct db_rows * handle, int column))                            \
	F(P, int64_t, integer, (struct db_rows * handle, int column))                              \
	F(P, int, text,                                                                            \
	    (struct db_rows * handle, int column, const char **text, size_t *len,                  \
		struct error *err))                                                                \
	F(P, int, blob,                                                                            \
	    (struct db_rows * handle, int column, const void **data, size_t *len,                  \
		struct error *err))

/* NOLINTBEGIN(bugprone-macro-parentheses): the arguments are parts of declarations. */
#define DB_MEMBER(prefix, result, name, parameters) result(*name) parameters;
#define DB_PROTOTYPE(prefix, result, name, parameters) result prefix##_##name parameters;
/* NOLINTEND(bugprone-macro-parentheses) */
#define DB_ENTRY(prefix, result, name, parameters) .name = prefix##_##name,

/*
 * A driver's function table. The 'counter' and 'set_counter' functions get and set the last row ID
 * that a table has assigned.
 */
struct db_driver {
	DB_FUNCTIONS(DB_MEMBER, )
	/* The following functions are optional and may be NULL. */
	bool (*now)(struct db *handle, int64_t *now);
	void (*expect)(struct db *handle, const struct db_query *query);
	void (*checkpoint)(struct db *handle);
	void (*warm_up)(struct db *handle);
	int (*slot_check)(struct db *handle, struct error *err);
	int (*explain)(struct db_rows *handle, struct bytes *plan, struct error *err);
	bool appends_unlocked;
};

extern const struct db_driver postgres_driver, sqlite_driver;

#endif
