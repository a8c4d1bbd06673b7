/*
 * Internal declarations for the SQLite driver.
 *
 * The database uses a write-ahead log (WAL). Writers and checkpoints hold the write lock, which is
 * an exclusive lock on the file estate.lock. Users can delete or replace the database files at any
 * time, so a writer first checks that its open files are still in place.
 */
#ifndef LOCALHSM_STORE_SQLITE_PRIVATE_H
#define LOCALHSM_STORE_SQLITE_PRIVATE_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/locks.h"
#include "base/ports.h"
#include "store/driver.h"
#include "store/schema.h"
#include "store/sqlite/vfs/vfs.h"

#include <sqlite3.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

#define STATEMENT_CACHE 64
#define RESULT_CACHE 32

struct sqlite_rows {
	struct db_rows base;
	struct sqlite_db *db;
	const char *text; /* The caller's SQL string, whose address is the lookup key */
	sqlite3_stmt *statement;
	struct result *result; /* Cached result to read instead of 'statement', or NULL */
};

struct result {
	struct sqlite_rows rows; /* rows.text is NULL if this cache slot is unused. */
	struct bytes parameters;
	int64_t version;
	sqlite3_value **values; /* All column values, in row-major order */
	size_t n_values, n_columns;
	bool is_open;
	size_t next;   /* Index in 'values' at which the next row starts */
	uint64_t used; /* Logical time of the last use, for LRU eviction */
};

struct wal_header {
	bool is_known;
	uint32_t words[WAL_HEADER_WORDS];
};

struct sqlite_db {
	struct db base;
	sqlite3 *sqlite;
	struct vfs vfs;
	char *home, *path, *lock_path;
	const struct ports *ports;
	bool has_owner;
	struct file_owner owner;
	struct file_id file; /* Identity of the open database file, for detecting replacement */
	/*
	 * A hash of the database directory's stat() data. While the hash is unchanged,
	 * sqlite_is_in_place() doesn't need to check the individual files.
	 */
	_Atomic uint64_t checked_home;
	struct descriptor *lock; /* The lock file, estate.lock */
	bool is_locked;
	struct deadline wait; /* Deadline of the current wait for a lock */
	/* After a lock timeout, we don't wait for busy locks again until this deadline. */
	struct deadline after_timeout;
	bool is_in_memory;
	bool is_writing;
	bool flushes;             /* True if PRAGMA synchronous is FULL */
	bool has_flushed;         /* True if this connection has committed a durable transaction */
	int commits;              /* Number of commits by this connection, capped at COMMITS_FEW */
	bool has_untruncated_wal; /* True if the last checkpoint didn't truncate the WAL file */
	int frames;               /* Number of WAL frames after our last commit */
	/* The database image for db_image_open(). Free it with sqlite3_free(). */
	unsigned char *copy;
	struct sqlite_rows cache[STATEMENT_CACHE];
	size_t n_cached, next_evicted;
	struct result results[RESULT_CACHE];
	uint64_t result_uses;
	struct bytes parameters;  /* Scratch buffer for the cache key of the current query */
	struct db_rows *snapshot; /* The open cursor that keeps a read transaction active */
	/* The remaining fields track commits by other connections. See changes.c. */
	struct wal_header header; /* The most recently observed WAL index header */
	/*
	 * The cache version, derived from 'header'. Cached rows are valid until this version
	 * changes.
	 */
	uint64_t epoch;
	/* The cache version ('epoch') at the start of the current write or checkpoint */
	uint64_t start_epoch;
	/* True once we have seen another connection change data other than logins and logs */
	bool has_seen_change;
	bool commits_logs; /* True while db_commit_logs() is running */
	struct db_changes changes;
	uint64_t revision;
	int64_t index_checked_at; /* Time when the WAL index was last checked for truncation */
};

static inline struct sqlite_db *sqlite_of(struct db *handle)
{
	return (struct sqlite_db *)handle;
}

static inline struct sqlite_rows *rows_of(struct db_rows *handle)
{
	return (struct sqlite_rows *)handle;
}

/* Declares the functions that implement sqlite_driver. */
DB_FUNCTIONS(DB_PROTOTYPE, sqlite)
void sqlite_checkpoint(struct db *handle);
int sqlite_explain(struct db_rows *handle, struct bytes *plan, struct error *err);

/* Converts a SQLite result code to a localhsm error, and returns the error code. */
int sqlite_fail(struct sqlite_db *db, int result, struct error *err);

/* Runs one or more SQL statements without caching them. Use this for pragmas and schema changes. */
MUST_CHECK int sqlite_script(struct sqlite_db *db, const char *text, struct error *err);
/* Runs one statement through the prepared statement cache. Returns a SQLite result code. */
int sqlite_step(struct sqlite_db *db, const char *text);
/*
 * Runs a query, and gets the first column of the first row as an integer. The value is 0 if there
 * are no rows.
 */
MUST_CHECK int sqlite_number(
    struct sqlite_db *db, const char *text, int64_t *value, struct error *err);
/*
 * Like sqlite_number(), but gets the value as a string. The string is empty if there are no rows.
 */
MUST_CHECK int sqlite_word(
    struct sqlite_db *db, const char *text, char *word, size_t size, struct error *err);
void statements_free(struct sqlite_db *db);

/*
 * Looks up a query in the result cache. On a cache miss, returns an empty slot for the caller to
 * fill, or NULL if every slot is in use.
 */
struct result *result_find(
    struct sqlite_db *db, int64_t version, const char *text, const struct bytes *parameters);
/* Reads all rows into an empty cache slot. On success, takes ownership of 'parameters'. */
MUST_CHECK int result_fill(struct result *result, struct sqlite_rows *rows, int64_t version,
    struct bytes *parameters, struct error *err);
struct sqlite_rows *result_open(struct result *result);
/* Advances to the next cached row. After the last row, closes the result and returns false. */
bool result_next(struct result *result);
sqlite3_value *result_value(const struct result *result, int column);
void result_close(struct result *result);
void results_free(struct sqlite_db *db);

uint64_t hash_combine(uint64_t hash, uint64_t value);
/*
 * Copies the header of the WAL index without locking it. Sets header->is_known to false if the
 * index isn't mapped into memory.
 */
void wal_header_read(const struct sqlite_db *db, struct wal_header *header);
/*
 * Returns true if the WAL index file was truncated. Pass true for 'resumes' when repeating the
 * check within one operation, which allows a very recent result to be reused.
 */
bool wal_index_is_truncated(struct sqlite_db *db, bool resumes);
/*
 * Checks whether another connection has committed, and updates the change counters if so.
 *
 * 'before' is normally NULL. When starting a read transaction, pass the WAL index header as it was
 * just before the transaction began, so that a concurrent commit is detected.
 */
void changes_observe(struct sqlite_db *db, const struct wal_header *before);
/*
 * These functions track this connection's own writes, and require the write lock. Call
 * changes_begin_write() before a write transaction or a checkpoint. Afterward, call
 * changes_committed() or changes_checkpointed(), respectively.
 */
void changes_begin_write(struct sqlite_db *db);
void changes_committed(struct sqlite_db *db);
void changes_checkpointed(struct sqlite_db *db);

/* Allocates a handle without opening the database. */
MUST_CHECK int sqlite_new(
    const struct db_location *place, struct sqlite_db **db, struct error *err);
/*
 * Checks that the database file exists. Returns ERR_ESTATE_MISSING if it doesn't, or
 * ERR_HOME_UNUSABLE if its directory is inaccessible.
 */
MUST_CHECK int database_check_exists(const struct sqlite_db *db, struct error *err);
/*
 * Returns true if the main database file has not been replaced. The WAL and WAL index are not
 * checked.
 */
bool database_is_in_place(const struct sqlite_db *db);

/* Restores the WAL from our open descriptor if its file was removed or replaced. */
void wal_restore(struct sqlite_db *db);
bool file_time_is_later(const struct timespec *a, const struct timespec *b);

/*
 * Returns ERR_ESTATE_LOG if the WAL belongs to a different database and would corrupt this one.
 * Call this on a new connection before writing.
 */
MUST_CHECK int wal_check_matches_database(struct sqlite_db *db, struct error *err);
/*
 * Returns true if the database is intact without its WAL. Call this after SQLite reports
 * corruption.
 */
bool wal_causes_corruption(const struct sqlite_db *db);

/* Describes how the database can be opened, which depends on whether its directory is writable. */
enum medium {
	MEDIUM_WRITABLE,    /* The directory is writable, or the WAL and WAL index already exist. */
	MEDIUM_WITHOUT_LOG, /* The directory is read-only, and has no WAL. */
	MEDIUM_WITH_LOG,    /* The directory is read-only, and has a WAL but no WAL index. */
};
enum medium sqlite_medium_of(const struct sqlite_db *db);
/* Opens the database read-only. Returns a SQLite result code. */
int medium_open(struct sqlite_db *db, enum medium medium);

/* Returns true if a fully loaded snapshot is waiting to replace the database. */
bool replacement_is_pending(const struct sqlite_db *db);
/*
 * Finishes loading a snapshot. If the snapshot is fully staged, it replaces the database. If it is
 * only partially staged, it is deleted. The caller must hold the write lock.
 */
MUST_CHECK int replacement_finish(struct sqlite_db *db, struct error *err);
/*
 * Finishes or cleans up an interrupted snapshot load. Call this before opening the database. This
 * function acquires the write lock, but waits for the lock only if a complete snapshot is ready to
 * be installed.
 */
MUST_CHECK int replacement_recover(struct sqlite_db *db, struct error *err);

/* The staging directory for a snapshot that is still being written or validated. */
#define LOADING_NAME "estate.loading"
/*
 * The directory that contains a complete snapshot. The next process that opens the database
 * replaces the database with this snapshot.
 */
#define PENDING_NAME "estate.new"

/*
 * Sets 'err' to report a failed write in the database directory, with errno as the reason. Returns
 * ERR_ESTATE_WRITE.
 */
int home_write_error(const struct sqlite_db *db, struct error *err);
/*
 * Returns the allocated path of a file in the database directory, or NULL if memory runs out. 'dir'
 * is "", LOADING_NAME, or PENDING_NAME.
 */
char *home_path(const struct sqlite_db *db, const char *dir, const char *name);
bool home_has_estate(const struct sqlite_db *db);
/* These two functions succeed if the file or directory doesn't exist. */
MUST_CHECK int home_remove_file(
    const struct sqlite_db *db, const char *dir, const char *name, struct error *err);
MUST_CHECK int home_remove_directory(
    const struct sqlite_db *db, const char *name, struct error *err);
/* Flushes the database directory, so that renames survive a crash. Returns 0 or an errno value. */
int home_sync(const struct sqlite_db *db);

/* Waits up to 'wait_ms' milliseconds for the write lock. Returns true if it was acquired. */
bool lock_try(struct sqlite_db *db, int wait_ms);
/* SQLite's busy handler. Returns nonzero to retry, until the deadline passes. */
int lock_wait_for_sqlite(void *context, int attempts);
/*
 * Sets 'err' to a message that identifies the process that holds the lock, and returns
 * ERR_ESTATE_BUSY.
 */
int lock_timeout(struct sqlite_db *db, struct lock_holder holder, struct error *err);
/* Forgets a recent lock timeout, so that the next wait uses the full time limit. */
void lock_end_timeout(struct sqlite_db *db);

/*
 * Checkpoints and truncates the WAL. Call this outside a transaction. On failure, the changes
 * safely remain in the WAL.
 */
void checkpoint_run(struct sqlite_db *db);
/* Installs a hook that runs a checkpoint whenever a commit makes the WAL too large. */
void checkpoint_install_hook(struct sqlite_db *db);
/*
 * Runs a final checkpoint if one is needed. Call this before the database is closed or the process
 * exits.
 */
void checkpoint_before_close(struct sqlite_db *db);

/*
 * Migrates the schema from version 'from' to version 'to'. Version 0 is an empty database. Requires
 * a write transaction.
 */
MUST_CHECK int schema_migrate(struct sqlite_db *db, int64_t from, int64_t to, struct error *err);
/*
 * Checks that the database belongs to localhsm, and migrates it if its schema is old. Sets
 * *is_empty to true if it has no tables.
 */
MUST_CHECK int schema_check(struct sqlite_db *db, bool *is_empty, struct error *err);
/* Creates the tables, and leaves the transaction open for the caller to commit. */
MUST_CHECK int schema_create(struct sqlite_db *db, struct error *err);

#endif
