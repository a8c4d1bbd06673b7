/* Inside the SQLite driver: its handle, and what its files share. */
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
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

#define STATEMENT_CACHE 64
#define RESULT_CACHE 32

struct sqlite_rows {
	struct db_rows base;
	struct sqlite_db *db;
	const char *text; /* the caller's pointer */
	sqlite3_stmt *statement;
	struct result *result; /* in the place of statement, for a result that is kept */
};

struct result {
	struct sqlite_rows rows; /* its text is NULL in a free place */
	struct bytes parameters;
	int64_t version;
	sqlite3_value **values; /* row after row */
	size_t n_values, n_columns;
	bool is_open;
	size_t next;   /* the first value of the next row */
	uint64_t used; /* the greater, the later */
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
	struct file_id file;           /* of the open database: another may take its place */
	_Atomic uint64_t checked_home; /* see db_is_in_place */
	struct descriptor *lock;       /* estate.lock */
	bool is_locked;
	struct deadline wait;          /* for a lock */
	struct deadline after_timeout; /* until then, wait is not begun again */
	bool is_in_memory;
	bool is_writing;
	bool flushes;        /* PRAGMA synchronous is FULL */
	bool has_flushed;    /* something was committed that is to last */
	int commits;         /* those that this process has made, up to some */
	bool has_long_log;   /* the log's file was reused, and not emptied since */
	int frames;          /* pages in the log after the last of them */
	unsigned char *copy; /* see db_image_open; of SQLite's memory */
	struct sqlite_rows cache[STATEMENT_CACHE];
	size_t n_cached, next_evicted;
	struct result results[RESULT_CACHE];
	uint64_t result_uses;
	struct bytes parameters;  /* of the query that is looked up in results */
	struct db_rows *snapshot; /* the running statement that holds a read transaction open */
	/* See changes.c. */
	struct wal_header header; /* the last one that was seen */
	uint64_t epoch;           /* of that header */
	uint64_t shared_epoch;    /* as all connections know it, when this one began to write */
	bool has_seen_change;     /* another connection has changed more than logins and logs */
	bool commits_logs;        /* during db_commit_logs */
	struct db_changes changes;
	uint64_t revision;
	int64_t index_seen_at; /* see index_is_cut */
};

static inline struct sqlite_db *sqlite_of(struct db *handle)
{
	return (struct sqlite_db *)handle;
}

static inline struct sqlite_rows *rows_of(struct db_rows *handle)
{
	return (struct sqlite_rows *)handle;
}

/* The functions of sqlite_driver. */
DB_FUNCTIONS(DB_PROTOTYPE, sqlite)
void sqlite_checkpoint(struct db *handle);
int sqlite_explain(struct db_rows *handle, struct bytes *plan, struct error *err);

/* error.c: turns a result of SQLite into an error, and returns its code. */
int sqlite_fail(struct sqlite_db *db, int result, struct error *err);

/* statement.c: for pragmas and transactions. */
MUST_CHECK int sqlite_script(struct sqlite_db *db, const char *text, struct error *err);
/* One statement, kept as those of db_run are. Returns a result of SQLite. */
int sqlite_step(struct sqlite_db *db, const char *text);
/* The first column of the first row as a number; 0 if there is none. */
MUST_CHECK int sqlite_number(
    struct sqlite_db *db, const char *text, int64_t *value, struct error *err);
/* The same as text; "" if there is none. */
MUST_CHECK int sqlite_word(
    struct sqlite_db *db, const char *text, char *word, size_t size, struct error *err);
void statements_free(struct sqlite_db *db);

/* results.c */
/* The result that is kept for this query, or else an empty place; NULL if all are being read. */
struct result *result_find(
    struct sqlite_db *db, int64_t version, const char *text, const struct bytes *parameters);
/* Reads all rows into an empty place. On success it takes parameters over. */
MUST_CHECK int result_fill(struct result *result, struct sqlite_rows *rows, int64_t version,
    struct bytes *parameters, struct error *err);
struct sqlite_rows *result_open(struct result *result);
bool result_next(struct result *result); /* closes it after the last row */
sqlite3_value *result_value(const struct result *result, int column);
void result_close(struct result *result);
void results_free(struct sqlite_db *db);

/* changes.c */
uint64_t hash_add(uint64_t hash, uint64_t value);
void wal_header_read(const struct sqlite_db *db, struct wal_header *header);
/* As vfs_index_is_cut. With resumes, a look of a moment ago will do. */
bool index_is_cut(struct sqlite_db *db, bool resumes);
/* Counts what others have committed. before: the header before a snapshot was taken, or NULL. */
void changes_observe(struct sqlite_db *db, const struct wal_header *before);
/* Under the writers' lock: before a transaction's first change or a checkpoint, and after them. */
void changes_begin_write(struct sqlite_db *db);
void changes_committed(struct sqlite_db *db);
void changes_checkpointed(struct sqlite_db *db);

/* open.c */
MUST_CHECK int sqlite_new(const struct db_place *place, struct sqlite_db **db, struct error *err);
/* 0 if there is a database; else ERR_ESTATE_MISSING, or ERR_HOME_UNUSABLE if this
 * user cannot look. */
MUST_CHECK int database_confirm(const struct sqlite_db *db, struct error *err);
bool database_is_in_place(const struct sqlite_db *db); /* whatever became of its side files */

/* restore.c: does nothing unless the log was removed or replaced. */
void log_restore(struct sqlite_db *db);
bool file_time_is_later(const struct timespec *a, const struct timespec *b);

/* foreign-log.c */
/* For a new connection, before it writes: ERR_ESTATE_LOG if the log ruins the database. */
MUST_CHECK int log_confirm(struct sqlite_db *db, struct error *err);
/* After SQLite has met damage. */
bool log_is_cause_of_damage(const struct sqlite_db *db);

/* medium.c: media that cannot be written. */
enum medium {
	MEDIUM_WRITABLE,    /* or all that SQLite needs to read is there */
	MEDIUM_WITHOUT_LOG, /* the database alone */
	MEDIUM_WITH_LOG,    /* a log, but not the memory that its readers share */
};
enum medium medium_of(const struct sqlite_db *db);
int medium_open(struct sqlite_db *db, enum medium medium); /* a result of SQLite */

/* replace.c: another estate that is complete and waits to take the place of this one. */
bool replacement_is_pending(const struct sqlite_db *db);
/* Puts it there, and removes what an interrupted loading has left. Under the lock. */
MUST_CHECK int replacement_finish(struct sqlite_db *db, struct error *err);
/* The same before the estate is opened. Waits for the lock only if there is something to put. */
MUST_CHECK int replacement_settle(struct sqlite_db *db, struct error *err);

#define LOADING_NAME                                                                               \
	"estate.loading" /* a directory in the home: still being written or checked                \
			  */
#define PENDING_NAME                                                                               \
	"estate.new" /* complete: the next process that opens the estate puts it in place */

/* Also there, files of a home: errors name the home. dir is "" or one of these directories. */
int home_write_error(const struct sqlite_db *db, struct error *err); /* for errno */
char *home_path(
    const struct sqlite_db *db, const char *dir, const char *name); /* NULL: no memory */
bool home_has_estate(const struct sqlite_db *db);
/* These two succeed if there is nothing to remove. */
MUST_CHECK int home_remove_file(
    const struct sqlite_db *db, const char *dir, const char *name, struct error *err);
MUST_CHECK int home_remove_directory(
    const struct sqlite_db *db, const char *name, struct error *err);
/* Makes renamed files last through a crash, where the file system can do that. 0, or errno. */
int home_sync(const struct sqlite_db *db);

/* lock.c */
bool lock_try(struct sqlite_db *db, int wait_ms); /* as db_lock, for work that can be left out */
int lock_wait_for_sqlite(void *context, int attempts); /* SQLite's busy handler */
/* Raises ERR_ESTATE_BUSY. */
int lock_timeout(struct sqlite_db *db, struct lock_holder holder, struct error *err);
void lock_end_timeout(
    struct sqlite_db *db); /* the estate is free again: the next wait is a whole one */

/* checkpoint.c: of an open database, outside of transactions. If it fails, all stays in the
 * log. */
void checkpoint(struct sqlite_db *db);
/* From now on, after each commit that leaves a long log. */
void checkpoint_start(struct sqlite_db *db);
/* Before the database is closed, or the process ends. */
void checkpoint_end(struct sqlite_db *db);

/* schema.c */
/* In a transaction: runs the steps between two versions. 0 is an empty database. */
MUST_CHECK int schema_migrate(struct sqlite_db *db, int64_t from, int64_t to, struct error *err);
MUST_CHECK int schema_check(struct sqlite_db *db, bool *is_empty, struct error *err);
/* Leaves its transaction open. */
MUST_CHECK int schema_create(struct sqlite_db *db, struct error *err);

#endif
