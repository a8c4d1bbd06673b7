/*
 * All that the store asks of a database. The folders sqlite and postgres have a driver each (see
 * driver.h), and the estate's place says which one is used.
 *
 * The SQL that the store passes is plain: ? and ?1 for parameters, ON CONFLICT, and no names or
 * functions of one database, except instr(text, part). The tables are those of schema.h. A result
 * has only integers, texts and blobs: a sum needs CAST(… AS BIGINT).
 *
 * A server gets statements without rows only with the next query or the commit, which then report
 * their errors. After an error, the transaction can only be rolled back.
 *
 * Functions that can fail return 0 or an enum error_code with err filled.
 */
#ifndef LOCALHSM_STORE_DB_H
#define LOCALHSM_STORE_DB_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bytes;
struct db;      /* a connection to the database of one estate */
struct db_rows; /* a statement that is running */
struct error;
struct file_owner;
struct ports;
struct revision;
struct store_address;

struct db_place {
	const char *home;
	const struct file_owner *owner;      /* of files that are made; NULL: this process's */
	const struct ports *ports;           /* borrowed as long as the connection lives */
	const struct store_address *address; /* of a shared estate; NULL: estate.db in home */
};

/* Opening */

/* Makes the handle alone. */
MUST_CHECK int db_new(const struct db_place *place, struct db **db, struct error *err);
void db_free(struct db *db); /* takes NULL; rolls back what is open */
/* Leaves the files as db_free would, but the connection stays open. Outside of transactions. */
void db_checkpoint(struct db *db);
/* ERR_ESTATE_MISSING if there is none. */
MUST_CHECK int db_open(struct db *db, struct error *err);
/* ERR_ESTATE_REPLACED if a file of the open database was removed, replaced or truncated. */
MUST_CHECK int db_in_place(struct db *db, struct error *err);
/* The same, except for truncation. It is faster, and any thread may ask at any time. */
bool db_is_in_place(struct db *db);

/* Transactions */

/* How long a writer waits for its turn. */
#define DB_WAIT_MS 30000

/* The queue of writers: one at a time has the lock. ERR_ESTATE_BUSY after wait_ms, or at once if
 * the last wait has just timed out. A driver may leave the wait to db_begin. */
MUST_CHECK int db_lock(struct db *db, int wait_ms, struct error *err);
void db_unlock(struct db *db);
void db_stop_waiting(struct db *db); /* as if a wait of DB_WAIT_MS had just timed out */
enum db_write {
	DB_WRITE_UNFLUSHED, /* may be lost with the machine's power */
	DB_WRITE_FLUSHED,   /* db_commit waits for the disk */
	DB_WRITE_BUNDLE,    /* the same, and it may compute for minutes between two statements */
	DB_WRITE_APPEND,    /* unflushed, and changes only api_call: see db_appends_unlocked */
};
MUST_CHECK int db_begin(struct db *db, enum db_write kind, struct error *err);
/* Whether DB_WRITE_APPEND passes the queue of writers. It then sees what the last transaction saw.
 */
bool db_appends_unlocked(const struct db *db);
/* For reading: nothing that others commit is seen until db_rollback. */
MUST_CHECK int db_begin_read(struct db *db, struct error *err);
/*
 * While this is set, db_run fails with ERR_INTERNAL, and results that were kept are given outside
 * of transactions, too. The caller has asked db_revision whether they are valid.
 */
void db_set_cached_read(struct db *db, bool is_cached_read);
/* Rolls back if it fails. ERR_ESTATE_DOUBT if the change may still appear. */
MUST_CHECK int db_commit(struct db *db, struct error *err);
/* The same for a transaction that has changed only logins and logs: others keep their caches. */
MUST_CHECK int db_commit_logs(struct db *db, struct error *err);
void db_rollback(struct db *db);
/* ERR_ESTATE_WRITE if the database has given up the transaction that db_begin began. */
MUST_CHECK int db_check_transaction(struct db *db, struct error *err);

/* Counters, to be compared with earlier values. They may also move when nothing has changed. */
struct db_changes {
	int64_t own;    /* moves with the rows that this connection changes */
	int64_t others; /* with each commit of another connection, of whichever program */
	int64_t others_beyond_logs; /* with each of those that db_commit_logs has not made */
};
/* In a transaction they count what that transaction sees. */
struct db_changes db_changes(struct db *db);
int64_t db_own_changes(struct db *db);
/*
 * Takes no lock. The revision is unknown if the driver cannot read it. resumes: the caller's
 * operation has asked before, so that an answer of the last millisecond will do.
 */
void db_revision(struct db *db, bool resumes, struct revision *revision);
/* The server's clock in microseconds since 1970. False if the machine's clock counts. */
bool db_now(struct db *db, int64_t *now);

/* Statements */

/*
 * Runs a statement that gives no rows. text must be the same pointer each time: the prepared
 * statement is kept under it. Values are bound in order, as format says: i int64_t, t const char *
 * (NULL binds NULL), b const void * and size_t, a const int64_t * and size_t for that many
 * parameters.
 */
MUST_CHECK int db_run(struct db *db, struct error *err, const char *text, const char *format, ...);
/* The same for one that gives rows. What is bound must live as long as the rows are read. */
MUST_CHECK int db_query(struct db *db, struct error *err, struct db_rows **rows, const char *text,
    const char *format, ...);
/*
 * The same, but a short result is kept, and given again without a statement for the same text,
 * values and version. The caller changes the version when the rows may have changed; 0 keeps
 * nothing.
 */
MUST_CHECK int db_query_cached(struct db *db, struct error *err, struct db_rows **rows,
    int64_t version, const char *text, const char *format, ...);
/*
 * Announces a query of this transaction. A server gets it with the next round trip, and db_query
 * then needs none.
 */
void db_expect(struct db *db, const char *text, const char *format, ...);
/* Outside of transactions: the caller will compute for a while, and then log in. */
void db_warm_up(struct db *db);
/*
 * For a text that is made at run time: a copy that has the same address each time, and lives as
 * long as the connection. For few texts: all are kept. NULL: no memory.
 */
const char *db_keep_text(struct db *db, const char *text);
/* Goes to the next row. *found is false after the last; then, and on failure, the statement has
 * ended. */
MUST_CHECK int db_next(struct db_rows *rows, bool *found, struct error *err);
void db_done(struct db_rows *rows); /* ends a statement early; takes NULL, and one that has ended */
/* The number that the database gave to the row that was inserted last. */
MUST_CHECK int db_last_id(struct db *db, int64_t *id, struct error *err);
/* Appends how the database finds the rows of a statement, in its own words, for tests. */
MUST_CHECK int db_explain(struct db_rows *rows, struct bytes *plan, struct error *err);

/* Columns of the current row, from 0. Pointers are good until db_next. */
int64_t db_int64(struct db_rows *rows, int column);
/* *text is NULL for NULL, and otherwise ends with a zero that *len does not count. */
MUST_CHECK int db_text(
    struct db_rows *rows, int column, const char **text, size_t *len, struct error *err);
MUST_CHECK int db_blob(
    struct db_rows *rows, int column, const void **data, size_t *len, struct error *err);

/*
 * Life signs: each process with logins holds a slot, and loses it when it ends, however it ends.
 * Slots are positive.
 */
/* Takes one, if this process has none. */
MUST_CHECK int db_slot_take(struct db *db, struct error *err);
/* 0 before db_slot_take, and after the connection to a server was lost. */
int64_t db_slot(const struct db *db);
/* Before a login is used: ERR_DATABASE_LOST if the slot was lost, and no error has said so. */
MUST_CHECK int db_slot_check(struct db *db, struct error *err);
MUST_CHECK int db_slot_alive(struct db *db, int64_t slot, bool *alive, struct error *err);

/* copy.c: adds the rows of a table to the empty one of another database, with their numbers. */
MUST_CHECK int db_copy_table(struct db *from, struct db *to, const char *table, struct error *err);

#endif
