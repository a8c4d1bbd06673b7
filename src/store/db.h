/*
 * The database interface that the store uses. There are two drivers (see driver.h): SQLite for a
 * local database, and PostgreSQL for a database that several hosts share.
 *
 * Call db_new() and db_open() first. To write, call db_lock(), db_begin(), db_commit() or
 * db_rollback(), and then db_unlock(). To read, call db_begin_read() and then db_rollback(). After
 * an error, a transaction can only be rolled back. Functions that can fail return 0 on success. On
 * failure, they fill 'err' and return an enum error_code.
 *
 * SQL must be portable between the drivers. The only extensions that it may use are ? and ?1
 * parameters, ON CONFLICT, and instr(text, part). The tables are defined in schema.h. Results can
 * contain only integers, text, and blobs, so cast sums to BIGINT.
 *
 * The PostgreSQL driver defers statements that return no rows. Their errors are reported by the
 * next query or commit.
 */
#ifndef LOCALHSM_STORE_DB_H
#define LOCALHSM_STORE_DB_H

#include "base/attributes.h"

#include <stddef.h>
#include <stdint.h>

struct bytes;
struct db;      /* A database connection */
struct db_rows; /* A cursor over the results of a query */
struct error;
struct file_owner;
struct ports;
struct revision;
struct store_address;

struct db_location {
	const char *home;
	const struct file_owner *owner; /* Owner of new files, or NULL for the current user */
	const struct ports *ports;      /* Must outlive the connection */
	/* PostgreSQL server to use, or NULL to use the file estate.db in 'home'. */
	const struct store_address *address;
};

/* Allocates a handle without opening the database. */
MUST_CHECK int db_new(const struct db_location *place, struct db **db, struct error *err);
/* Closes the connection, and rolls back any open transaction. 'db' may be NULL. */
void db_free(struct db *db);
/*
 * Checkpoints the database files as db_free() would, but keeps the connection open. Don't call this
 * inside a transaction.
 */
void db_checkpoint(struct db *db);
/* Opens an existing database. Returns ERR_ESTATE_MISSING if the database doesn't exist. */
MUST_CHECK int db_open(struct db *db, struct error *err);
/*
 * Returns ERR_ESTATE_REPLACED if any of the open database's files was removed, replaced, or
 * truncated.
 */
MUST_CHECK int db_in_place(struct db *db, struct error *err);
/*
 * Returns false if any of the open database's files was removed or replaced. This is faster than
 * db_in_place() and is thread-safe, but it doesn't detect truncation.
 */
bool db_is_in_place(struct db *db);

/* How long a writer waits for the write lock, in milliseconds. */
#define DB_WAIT_MS 30000

/*
 * Acquires the write lock. Returns ERR_ESTATE_BUSY after 'wait_ms' milliseconds, or immediately if
 * the previous wait has just timed out. A driver may defer the wait until db_begin().
 */
MUST_CHECK int db_lock(struct db *db, int wait_ms, struct error *err);
void db_unlock(struct db *db);
/* Makes the next db_lock() fail immediately if the write lock is busy, instead of waiting. */
void db_stop_waiting(struct db *db);
enum db_write {
	DB_WRITE_UNFLUSHED, /* The commit can be lost in a power failure. */
	DB_WRITE_FLUSHED,   /* db_commit() waits until the data is on disk. */
	/* Like DB_WRITE_FLUSHED, but the transaction may stay idle for minutes. */
	DB_WRITE_BUNDLE,
	/*
	 * Like DB_WRITE_UNFLUSHED, but the transaction may only append to the API call log. See
	 * db_appends_unlocked().
	 */
	DB_WRITE_APPEND,
};
/* Begins a write transaction. With SQLite, the caller must hold the write lock. */
MUST_CHECK int db_begin(struct db *db, enum db_write kind, struct error *err);
/*
 * Returns true if the driver can append to the API call log (DB_WRITE_APPEND) without taking the
 * write lock. An unlocked transaction doesn't check for changes by other connections, so its
 * queries may return stale cached results.
 */
bool db_appends_unlocked(const struct db *db);
/*
 * Begins a read transaction. Commits by other connections are invisible until db_rollback() ends
 * the transaction.
 */
MUST_CHECK int db_begin_read(struct db *db, struct error *err);
/*
 * Turns cached-read mode on or off. In this mode, queries can return cached results even outside a
 * transaction, and writes fail with ERR_INTERNAL. Before turning the mode on, call db_revision() to
 * confirm that the cache is valid.
 */
void db_set_cached_read(struct db *db, bool is_cached_read);
/*
 * Commits the transaction, or rolls it back on failure. Returns ERR_ESTATE_DOUBT if it is unknown
 * whether the commit took effect.
 */
MUST_CHECK int db_commit(struct db *db, struct error *err);
/*
 * Like db_commit(), but for a transaction that changed only logins and logs. Other connections can
 * keep their caches.
 */
MUST_CHECK int db_commit_logs(struct db *db, struct error *err);
void db_rollback(struct db *db);
/* Returns ERR_ESTATE_WRITE if the database has aborted the current write transaction. */
MUST_CHECK int db_check_transaction(struct db *db, struct error *err);

/*
 * Counters for detecting changes. Compare them with earlier values. A counter can increase even if
 * nothing has changed.
 */
struct db_changes {
	int64_t own;    /* Increases when this connection modifies rows. */
	int64_t others; /* Increases when any other connection commits. */
	/* Increases when another connection commits a change to anything except logins and logs. */
	int64_t others_beyond_logs;
};
/*
 * Returns the change counters. Inside a transaction, they reflect only the changes that the
 * transaction can see.
 */
struct db_changes db_changes(struct db *db);
int64_t db_own_changes(struct db *db);
/*
 * Gets the database's revision, a number that tells callers whether their cached rows are still
 * valid. This call takes no lock. Sets revision->is_known to false if the driver can't read the
 * revision.
 *
 * If 'resumes' is true, the driver may reuse a revision that it read in the last millisecond. Pass
 * true only when repeating the check within one operation.
 */
void db_revision(struct db *db, bool resumes, struct revision *revision);
/*
 * Gets the database server's time, in microseconds since 1970. Returns false if the caller should
 * use the local clock instead.
 */
bool db_now(struct db *db, int64_t *now);

/*
 * Runs a statement that returns no rows. Prepared statements are cached by the address of 'text',
 * so pass the same pointer each time.
 *
 * Each character of 'format' describes the next arguments to bind:
 * - 'i': an int64_t
 * - 't': a string, or NULL to bind SQL NULL
 * - 'b': a const void pointer and a size_t length
 * - 'a': an int64_t array and a size_t count, which bind one parameter per element
 */
MUST_CHECK int db_run(struct db *db, struct error *err, const char *text, const char *format, ...);
/*
 * Like db_run(), but for a statement that returns rows. The bound values must remain valid while
 * the caller reads the rows.
 */
MUST_CHECK int db_query(struct db *db, struct error *err, struct db_rows **rows, const char *text,
    const char *format, ...);
/*
 * Runs a query whose result is one integer. Sets '*number' to 0 if there is no row, or if the query
 * fails.
 */
MUST_CHECK int db_query_number(
    struct db *db, struct error *err, int64_t *number, const char *text, const char *format, ...);
/*
 * Like db_query(), but caches short results. A cached result is reused if the SQL, the bound
 * values, and 'version' are all the same. The caller must change 'version' whenever the rows might
 * have changed. Pass 0 to bypass the cache.
 *
 * The PostgreSQL driver ignores 'version', because it tracks changes to each table itself.
 */
MUST_CHECK int db_query_cached(struct db *db, struct error *err, struct db_rows **rows,
    int64_t version, const char *text, const char *format, ...);
/*
 * Prefetches a query that this transaction will run later. The PostgreSQL driver sends the query
 * with the next round trip, so that db_query() doesn't have to wait for the server.
 */
void db_expect(struct db *db, const char *text, const char *format, ...);
/*
 * Lets the database server warm up its caches for an HSM login while the caller hashes the user's
 * password. Call this outside a transaction.
 */
void db_warm_up(struct db *db);
/*
 * Interns an SQL string that was built at run time. Equal strings return the same pointer, which is
 * valid until the connection is closed. Strings are never evicted, so use this only for a small set
 * of statements. Returns NULL if memory runs out.
 */
const char *db_keep_text(struct db *db, const char *text);
/*
 * Advances to the next row. Sets *found to false after the last row. The cursor is closed
 * automatically after the last row or on failure.
 */
MUST_CHECK int db_next(struct db_rows *rows, bool *found, struct error *err);
/* Closes a cursor early. 'rows' may be NULL or already closed. */
void db_done(struct db_rows *rows);
/* Gets the ID that the database assigned to the most recently inserted row. */
MUST_CHECK int db_last_id(struct db *db, int64_t *id, struct error *err);
/* Appends the database's query plan for a statement to 'plan'. Only tests use this. */
MUST_CHECK int db_explain(struct db_rows *rows, struct bytes *plan, struct error *err);

/*
 * The following functions read a column of the current row. Columns are numbered from 0. Returned
 * pointers are valid until the next call to db_next().
 */
int64_t db_int64(struct db_rows *rows, int column);
/*
 * Reads a text column. *text is NULL for SQL NULL. Otherwise it is NUL-terminated, and *len
 * excludes the terminator.
 */
MUST_CHECK int db_text(
    struct db_rows *rows, int column, const char **text, size_t *len, struct error *err);
MUST_CHECK int db_blob(
    struct db_rows *rows, int column, const void **data, size_t *len, struct error *err);

/*
 * The following functions detect whether a process is still running. Each process that has HSM
 * logins holds a lock called a slot, which is released automatically when the process exits or
 * crashes. Slot numbers are positive.
 */
/*
 * Acquires a lock, called a slot, that is held until this database connection is closed. Other
 * processes test the lock to find out whether this process is still running. Call this only if
 * db_slot() returns 0.
 */
MUST_CHECK int db_slot_take(struct db *db, struct error *err);
/*
 * Returns the number of the lock that db_slot_take() acquired. Returns 0 if no lock was acquired,
 * or if the server connection has been lost since.
 */
int64_t db_slot(const struct db *db);
/*
 * Returns ERR_DATABASE_LOST if the connection to the database server was lost, unless that error
 * was already reported. Losing the connection logs this process out of all HSMs, so call this
 * before any operation that requires a login.
 */
MUST_CHECK int db_slot_check(struct db *db, struct error *err);
MUST_CHECK int db_slot_alive(struct db *db, int64_t slot, bool *alive, struct error *err);

/*
 * Copies all rows of a table into the same table of another database, preserving row IDs. The
 * destination table must be empty.
 */
MUST_CHECK int db_copy_table(struct db *from, struct db *to, const char *table, struct error *err);

#endif
