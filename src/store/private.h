/*
 * Defines struct store and the functions that are internal to the store. See db.h for the interface
 * that runs SQL statements.
 */
#ifndef LOCALHSM_STORE_PRIVATE_H
#define LOCALHSM_STORE_PRIVATE_H

#include "base/attributes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/ports.h"
#include "crypto/crypto.h"
#include "store/db.h"
#include "store/store.h"

#include <stddef.h>
#include <stdint.h>

enum store_state { STORE_IDLE, STORE_READING, STORE_WRITING };

struct audit_row;
struct bytes;
struct secret;

/* A saved reading of the system clock, which is used to detect that the clock was set back. */
struct clock_mark {
	int64_t setback; /* Total amount by which the simulated clock has been set back */
	/* The system time, adjusted so that it never goes backward. */
	int64_t machine;
	/* The system uptime and the boot ID. The boot ID is 0 if it is unknown. */
	int64_t uptime;
	uint64_t boot_id;
};

/*
 * A cached copy of the clock settings. It is valid until 'cache_mark' shows that the database has
 * changed.
 */
struct clock_settings {
	struct store_mark cache_mark;
	int64_t offset;
	struct clock_mark mark;
	bool has_mark;
};

/*
 * Categories of database changes, which let a cache ignore unrelated writes by this process. A
 * cache is invalidated by changes in its own category and in those listed before it. For example, a
 * MARK_KEYS cache is invalidated by MARK_SETUP and MARK_KEYS changes, but not by MARK_LOGS changes.
 */
enum mark_scope {
	MARK_SETUP, /* Any change other than to keys, logins, or logs */
	MARK_KEYS,
	/*
	 * Changes to logins, audit logs, the journal, and the API call log. Forced logouts are an
	 * exception, and count as MARK_SETUP changes.
	 */
	MARK_LOGS,
	MARK_SCOPES,
};

/* Number of audit logs whose next sequence number is cached. */
#define LOG_ENDS 8
struct log_ends {
	struct log_end {
		int64_t partition, version;
		uint64_t sequence;
	} list[LOG_ENDS];
};

/* The key handles to load with a single query. See store_key_expect(). */
struct key_batch {
	/* ID of the HSM partition that contains the keys, or 0 if there is no batch. */
	int64_t partition;
	int64_t handles[STORE_KEY_BATCH];
};

struct store {
	struct db *db;
	bool is_shared; /* True if the database is on a PostgreSQL server */
	/*
	 * An in-memory copy of a PostgreSQL database. It exists only between store_image_open() and
	 * store_image_close().
	 */
	struct db *copy;
	char *home;
	const struct ports *ports;
	bool has_owner;
	struct file_owner owner;
	/* Separate keys for encryption, MACs, and digests, all derived from the master key. */
	unsigned char seal_key[32], mac_key[32], digest_key[32];
	struct crypto_kept_mac kept_mac; /* Reusable HMAC context for 'mac_key' */
	struct timespec key_time;        /* The ctime of the key file when it was last verified */
	enum store_state state;
	bool is_bundling; /* True while an outer transaction from store_bundle_begin() is open. */
	struct store_settling settling;
	bool is_settling;
	/*
	 * The cached time at which the next task is due. It is valid until 'due_mark' shows that
	 * the database has changed.
	 */
	int64_t due;
	struct store_mark due_mark;
	_Atomic int64_t due_uptime;   /* System uptime at which the next task is due */
	_Atomic uint64_t due_boot_id; /* ID of the system boot to which 'due_uptime' refers */
	/* System time when we last confirmed that no scheduled task was due */
	_Atomic int64_t not_due_at;
	struct clock_settings clock;
	bool now_is_known;
	/* True if this transaction has already read the system clock into the next two fields. */
	bool machine_is_known;
	int64_t machine_now;
	/*
	 * The uptime and boot ID of the machine that runs the database. The other fields of this
	 * clock_mark are unused.
	 */
	struct clock_mark machine;
	struct clock_mark host; /* The uptime and boot ID of this host */
	int64_t now;            /* Simulated wall-clock time of the current transaction */
	int64_t clock_skew;     /* How far the monotonic clock is ahead of the wall clock */
	int64_t entry;          /* ID of the current command in the journal */
	bool is_journaled;      /* True if the journal is enabled */
	/*
	 * Number of rows that this connection has changed in each category, such as keys or logs.
	 * mark_skip() updates these counts.
	 */
	int64_t own_changes[MARK_SCOPES];
	int64_t undos; /* Number of rollbacks, including rollbacks to a savepoint */
	/*
	 * A cache of the "logs" setting. 'logs_only_changes' is true if the setting is "changes".
	 * 'logs_version' is the result of mark_version() when the setting was read, or 0 if nothing
	 * is cached.
	 */
	int64_t logs_version;
	bool logs_only_changes;
	uint64_t transactions; /* Number of transactions that have been started */
	/* Number of row changes that this connection had made when the write transaction began */
	int64_t own_at_begin;
	struct log_ends log_ends;
	struct key_batch key_batch;
	struct key_tallies *key_tallies; /* Cached key counts (see rows/key-count.c), or NULL */
	struct audit_row *kept_audit;    /* Audit events that store_audit_keep() has buffered */
	size_t n_kept_audit;
};

/*
 * Records the category ('scope') of the changes that the caller just made, so that unrelated caches
 * remain valid. For example, writing to a log doesn't need to invalidate cached keys. Call
 * db_own_changes() before making the changes, and pass its result as 'before'.
 */
void mark_skip(struct store *store, enum mark_scope scope, int64_t before);
/* Like store_is_unchanged(), but never updates the mark. */
bool mark_is_valid(struct store *store, const struct store_mark *mark);
/*
 * Returns true if data that was cached with 'mark' is still valid, and no scheduled task is due.
 * Call this outside a transaction, after the current operation has called store_revision().
 */
bool mark_is_fresh(struct store *store, const struct store_mark *mark);
/* Invalidates cached rows. Call this after every rollback, including a rollback to a savepoint. */
void mark_undo(struct store *store);
/*
 * Call this at the start of a write transaction. It saves the number of rows changed so far, so
 * that mark_only_logs() can tell what the transaction changed.
 */
void mark_begin(struct store *store);
/* Returns true if the current write transaction has changed only logins and logs. */
bool mark_only_logs(struct store *store);
/*
 * Returns a version number to pass to db_query_cached(), or 0 outside a transaction. The number
 * changes whenever rows in 'scope' might have changed. It doesn't track logins or logs, so don't
 * use it to cache those rows.
 */
int64_t mark_version(struct store *store, enum mark_scope scope);

/* Discards the cached current time. Call this at the start and end of each transaction. */
void clock_invalidate(struct store *store);
/*
 * Returns the total amount by which the simulated clock has been set back, in microseconds. Earlier
 * localhsm releases added this amount to each stored timestamp. Subtract it from those timestamps
 * before displaying them.
 */
int64_t clock_total_setback(struct store *store);

/*
 * Saves the default offset between stored timestamps and the dates that users see. Saving it keeps
 * those dates from changing if the clock is later set back. Does nothing if the offset is already
 * saved.
 */
MUST_CHECK int date_freeze_default(struct store *store, struct error *err);

/*
 * These functions compute and verify the MAC that protects a row against modification. Serialize
 * the row's fields into 'data' with the bytes_append_*() functions first. Both functions free
 * 'data'. 'table' is used only in the error message.
 */
MUST_CHECK int row_mac(
    struct store *store, struct bytes *data, unsigned char mac[32], struct error *err);
MUST_CHECK int row_mac_check(struct store *store, const char *table, struct bytes *data,
    struct db_rows *rows, int column, struct error *err);
/*
 * Appends a length-prefixed string to the MAC input. NULL and the empty string are encoded
 * differently.
 */
void row_mac_text(struct bytes *data, const char *text);
/*
 * Appends a field's name and value to the MAC input. Use this for columns that were added in later
 * schema versions. Skip the call if the column has its default value, so that existing MACs remain
 * valid.
 */
void row_mac_field(struct bytes *data, const char *name, const char *text);

/* store_key_count() caches its results. The key_tallies_*() functions maintain that cache. */
struct key_row;
/*
 * Adjusts the cached key counts after a key was added ('change' is 1) or removed ('change' is -1).
 */
void key_tallies_add(struct store *store, int64_t partition, const struct key_row *row, int change);
/*
 * Returns true if the key handle is known to be unused. When a query finds that a handle is unused,
 * cache that result with key_tallies_note_free().
 */
bool key_tallies_is_free(struct store *store, int64_t partition, uint64_t handle);
void key_tallies_note_free(struct store *store, int64_t partition, uint64_t handle);
/*
 * Discards the cached key counts. Call this after a rollback, and after any key change that
 * key_tallies_add() doesn't record.
 */
void key_tallies_drop(struct store *store);

/*
 * Decrypts the stored key in the current row. 'column' is the index of the 'digest' column, which
 * must be followed by the 'sealed' column.
 */
MUST_CHECK int key_version_decrypt(
    struct store *store, struct db_rows *s, int column, struct secret *plain, struct error *err);

/* Allocates a store without opening its database. The caller must close *store, even on failure. */
MUST_CHECK int store_new(const struct db_location *place, struct store **store, struct error *err);

/*
 * Returns true if 'home' is configured for a shared database, which means that it contains
 * estate.shared but not estate.db.
 */
bool address_exists(const char *home);
/*
 * Reads estate.shared, the file that describes how to connect to a shared database. The file is
 * read even if a local database also exists. The caller must call store_address_done().
 *
 * Normally sets *generation to 0. If store_share() was interrupted while uploading the database,
 * sets *generation to the ID of the tables that were left on the server.
 */
MUST_CHECK int address_read(const char *home, bool *found, struct store_address *address,
    int64_t *generation, struct error *err);
/* Writes the file estate.shared, which only its owner can read. See address_read(). */
MUST_CHECK int address_write(const char *home, const struct store_address *address,
    int64_t generation, const struct file_owner *owner, struct error *err);

/* Replaces all rows in the shared database with the rows of the local store 'from'. */
MUST_CHECK int share_replace(
    const struct db_location *place, struct store *from, struct error *err);
/* Drops the shared database's tables, after checking that this host has the correct key. */
MUST_CHECK int share_remove(const struct db_location *place, struct error *err);

/* Appends the master key that protects the database rows to 'key'. */
MUST_CHECK int estate_key_read(struct store *store, struct secret *key, struct error *err);
/* Like estate_key_load(), but uses 'key' instead of reading the key file. */
MUST_CHECK int estate_key_use(struct store *store, const struct secret *key, struct error *err);
/*
 * Encrypts the database's master key ('key') with the key from this host's key file ('host_key'),
 * and appends the result to 'envelope'. Appends nothing if the two keys are equal.
 *
 * The keys differ after a shared database is replaced with a snapshot, because the snapshot has its
 * own master key. The encrypted master key is stored on the server, so that no host needs a new key
 * file.
 */
MUST_CHECK int estate_key_envelope(const struct secret *host_key, const struct secret *key,
    struct bytes *envelope, struct error *err);
/*
 * Fails if the key file of a local database was removed or replaced. Without that key file, any
 * data that we write could never be read again.
 */
MUST_CHECK int estate_key_in_place(struct store *store, struct error *err);
/* Returns ERR_ESTATE_REPLACED if 'key' is not the key that the store was opened with. */
MUST_CHECK int estate_key_belongs(struct store *store, const struct secret *key, struct error *err);
/*
 * Reads the key file, and derives the store's encryption and MAC keys. If 'create' is true, a
 * missing key file is generated.
 */
MUST_CHECK int estate_key_load(struct store *store, bool create, struct error *err);
/*
 * Verifies that the key matches the database by comparing a stored MAC. If 'create' is true, stores
 * that MAC instead.
 */
MUST_CHECK int estate_key_confirm(struct store *store, bool create, struct error *err);

/*
 * The sql_*() functions read and validate columns. They return ERR_ESTATE_ALTERED if a string is
 * too long or a blob has the wrong length.
 */
int sql_int(struct db_rows *rows, int column);
MUST_CHECK int sql_text(
    struct db_rows *rows, int column, char *buffer, size_t size, struct error *err);
/*
 * Reads a text column into an allocated string, which the caller must free. Sets *copy to NULL for
 * SQL NULL.
 */
MUST_CHECK int sql_text_copy(struct db_rows *rows, int column, char **copy, struct error *err);
MUST_CHECK int sql_text_equals(
    struct db_rows *rows, int column, const char *wanted, bool *equals, struct error *err);
/* Reads an integer column. Returns ERR_ESTATE_ALTERED unless the value is between 0 and 'max'. */
MUST_CHECK int sql_enum(struct db_rows *rows, int column, int max, int *value, struct error *err);
MUST_CHECK int sql_blob(
    struct db_rows *rows, int column, void *buffer, size_t len, struct error *err);
/* Like sql_blob(), but accepts a blob of any length up to 'size'. */
MUST_CHECK int sql_blob_within(
    struct db_rows *rows, int column, void *buffer, size_t size, size_t *len, struct error *err);

/* Describes how to convert a result row into an array element. */
struct sql_reader {
	size_t size; /* Size of one element. Each element is zeroed before read() is called. */
	int (*read)(struct store *store, struct db_rows *rows, const void *context, void *item,
	    struct error *err);
	void (*done)(void *item); /* Frees the memory that an element owns. May be NULL. */
};
struct sql_items {
	void *items; /* Array that the caller must free(), or NULL if there are no rows */
	size_t count;
};
/*
 * Reads all rows into an array, and closes the cursor. On failure, frees everything that it
 * allocated.
 */
MUST_CHECK int sql_collect(struct store *store, struct db_rows *rows,
    const struct sql_reader *reader, const void *context, struct sql_items *items,
    struct error *err);
/*
 * Like sql_collect(), but returns the array and its length separately. 'array' is the address of
 * the caller's array pointer, which is set only on success.
 */
MUST_CHECK int sql_list(struct store *store, struct db_rows *rows, const struct sql_reader *reader,
    const void *context, void *array, size_t *count, struct error *err);
/* Reads the first row into 'item', which is unchanged if there is no row, and closes the cursor. */
MUST_CHECK int sql_first(struct store *store, struct db_rows *rows, const struct sql_reader *reader,
    const void *context, void *item, bool *found, struct error *err);

/* Appends the fields of a quorum token to the MAC input. */
struct token_row;
void token_row_fields(struct bytes *data, int64_t partition, const struct token_row *row);

#endif
