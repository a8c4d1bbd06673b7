/* What a driver provides for db.h, which says what each function does. */
#ifndef LOCALHSM_STORE_DRIVER_H
#define LOCALHSM_STORE_DRIVER_H

#include "store/db.h"

enum db_type { DB_NULL, DB_INTEGER, DB_TEXT, DB_BLOB };

struct db_value {
	enum db_type type;
	int64_t number;
	const void *data; /* NULL in a text that is NULL, and never in a blob */
	size_t len;
};

#define DB_VALUES_MAX 40

struct db_query {
	const char *text;
	int64_t version; /* see db_query_cached */
	size_t n_values;
	struct db_value values[DB_VALUES_MAX];
};

/* The first member of a driver's own handle. */
struct db {
	const struct db_driver *driver;
	int64_t slot;        /* the driver sets it */
	bool is_cached_read; /* see db_set_cached_read */
	char **texts;        /* see db_keep_text */
	size_t n_texts;
	struct db_query query; /* the latest; on the stack, each call would first clear all of it */
};

/* The first member of a driver's own rows. */
struct db_rows {
	const struct db_driver *driver;
};

/* Appends the values in a form that can be compared. */
void db_encode_values(const struct db_query *query, struct bytes *encoded);

/* Unique in the process: callers keep a revision when an estate is opened again. */
uint64_t db_new_revision(void);

/* F(P, result, name, parameters) for each function that all drivers have. */
#define DB_FUNCTIONS(F, P)                                                                         \
	F(P, int, make, (const struct db_place *place, struct db **handle, struct error *err))     \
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
	F(P, int, last_id, (struct db * handle, int64_t * id, struct error * err))                 \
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

/* A table's counter is the last number that the database has given to one of its rows. */
struct db_driver {
	DB_FUNCTIONS(DB_MEMBER, )
	/* These may be NULL. */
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
