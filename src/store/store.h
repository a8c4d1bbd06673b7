/*
 * The store persists an estate (a simulated AWS account). It manages the database, its encryption
 * key, locks, and transactions. No other layer contains SQL. The headers in rows/ declare the
 * functions for each table.
 *
 * After store_open(), access rows in one of two ways:
 * - To read, call store_begin_read() and store_end_read(). Readers don't wait for writers.
 * - To write, call store_begin(), and then store_commit() or store_rollback(). This holds the write
 *   lock, so do slow work, such as key generation, beforehand.
 *
 * Only one transaction can be open at a time. Within a write transaction, store_part_begin()
 * creates a savepoint. To make several transactions atomic, enclose them in a bundle with
 * store_bundle_begin(). There is no daemon, so each transaction first runs any scheduled tasks that
 * are due. This is called settling.
 *
 * Only one thread may use a store at a time, except where noted. Functions that can fail return 0,
 * or return an enum error_code and fill 'err'. ERR_ESTATE_ALTERED means that a row was modified
 * outside localhsm.
 */
#ifndef LOCALHSM_STORE_STORE_H
#define LOCALHSM_STORE_STORE_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bytes;
struct error;
struct file_owner;
struct ports;
struct revision;
struct secret;
struct store;

/*
 * Opens the database in the directory 'home', or the shared database that 'home' is configured for
 * (see share.h). If there is no database, creates one when 'create' is true, and otherwise returns
 * ERR_ESTATE_MISSING. 'owner' may be NULL. 'ports' must outlive the store.
 */
MUST_CHECK int store_open(const char *home, bool create, const struct file_owner *owner,
    const struct ports *ports, struct store **store, struct error *err);
/* Closes the store, and rolls back any open transaction. 'store' may be NULL. */
void store_close(struct store *store);
/*
 * Checkpoints the database files as store_close() would, but keeps the store open. Don't call this
 * inside a transaction.
 */
void store_checkpoint(struct store *store);
const struct ports *store_ports(const struct store *store);

/*
 * Callbacks that run scheduled tasks at the start of each transaction. due() is called inside a
 * transaction, and its result is cached until the database changes. settle() runs the due tasks in
 * a write transaction. Callbacks are used because the client layer can't call the control plane
 * directly.
 */
struct store_settling {
	void *context;
	/*
	 * Returns the store_monotonic_now() time at which the next task is due. Returns INT64_MIN
	 * if work is pending now, or INT64_MAX if nothing is scheduled.
	 */
	int64_t (*due)(void *context);
	int (*settle)(void *context, struct error *err);
};
void store_set_settling(struct store *store, const struct store_settling *settling);

/*
 * Selects whether a commit waits for the disk. Use STORE_NO_FLUSH only for data that may be lost in
 * a power failure.
 */
enum store_durability {
	STORE_FLUSH,
	STORE_NO_FLUSH,
	/*
	 * Like STORE_NO_FLUSH, but only for adding to the API call log immediately after another
	 * transaction.
	 */
	STORE_APPEND,
};

/*
 * Acquires the write lock, begins a write transaction, and runs any tasks that are due.
 * Transactions can't be nested.
 */
MUST_CHECK int store_begin(
    struct store *store, enum store_durability durability, struct error *err);
/*
 * Like store_begin(), but returns ERR_ESTATE_BUSY after 'wait_ms' milliseconds instead of 30
 * seconds. Use this for optional writes.
 */
MUST_CHECK int store_begin_within(
    struct store *store, enum store_durability durability, int wait_ms, struct error *err);
/*
 * Prevents the next transaction from waiting for the write lock. Call this if another handle for
 * the same database has just failed with ERR_ESTATE_BUSY.
 */
void store_stop_waiting(struct store *store);
/*
 * Commits the open write transaction, or rolls it back on failure. Returns ERR_ESTATE_DOUBT if it
 * is unknown whether the commit took effect.
 */
MUST_CHECK int store_commit(struct store *store, struct error *err);
/* Rolls back the write transaction. Does nothing if no write transaction is open. */
void store_rollback(struct store *store);
/* Commits the transaction if 'rc' is 0. Otherwise rolls back and returns 'rc'. */
MUST_CHECK int store_end(struct store *store, int rc, struct error *err);

/*
 * A saved copy of the database's change counters, which store_is_unchanged() uses to validate
 * cached data. A zero-initialized mark is empty, and never matches.
 */
struct store_mark {
	bool is_filled;
	int64_t others, own;
};
/*
 * Returns true if data that was cached with 'mark' is still valid. Call this inside a transaction.
 * Changes to logins and logs are ignored, except for forced logouts. This process's changes to keys
 * are ignored too.
 *
 * If the result is false, a read transaction updates the mark to the current state, and a write
 * transaction clears the mark.
 */
bool store_is_unchanged(struct store *store, struct store_mark *mark);
/*
 * Returns true if 'mark' is still valid and no task is due, so that the caller can skip a read
 * transaction. Always returns false inside a transaction, and for a shared database.
 */
bool store_is_current(struct store *store, const struct store_mark *mark);

/*
 * Gets the database revision, for callers that cache rows between transactions. Get the revision
 * before reading the rows. The rows remain valid while the revision is unchanged and
 * store_is_settled() returns true.
 *
 * Both checks take microseconds on a local database. A shared database needs a round trip, unless
 * 'resumes' is true and the same operation has just checked the revision.
 */
void store_revision(struct store *store, bool resumes, struct revision *revision);
/*
 * Returns true if no task has become due since the last transaction, and the database has not been
 * replaced. This function is thread-safe.
 */
bool store_is_settled(struct store *store);

/*
 * Begins a bundle, which is an outer transaction that makes the following transactions atomic.
 * Their changes are invisible to other processes until store_bundle_commit(). Other writers wait
 * for up to 30 seconds while a bundle is open. Bundles can't be nested.
 */
MUST_CHECK int store_bundle_begin(struct store *store, struct error *err);
/*
 * Like store_bundle_begin(), but for callers that do no slow work. A PostgreSQL server applies its
 * normal idle timeout to the transaction, instead of an extended one.
 */
MUST_CHECK int store_bundle_begin_brief(struct store *store, struct error *err);
/*
 * Commits all transactions in the bundle, or rolls them back on failure. Returns the same errors as
 * store_commit().
 */
MUST_CHECK int store_bundle_commit(struct store *store, struct error *err);
/* Rolls back all transactions in the bundle. Does nothing if no bundle is open. */
void store_bundle_undo(struct store *store);
bool store_is_bundling(const struct store *store);

/*
 * Begins a read transaction with a consistent view of the database. If tasks are due and the
 * database is writable, runs them first.
 */
MUST_CHECK int store_begin_read(struct store *store, struct error *err);
/*
 * Begins a read that needs no database access if 'mark' is still valid. If 'mark' is NULL or stale,
 * begins a normal read transaction. End either kind with store_end_read(). Attempts to write fail
 * harmlessly.
 *
 * Without a transaction, the view is not consistent: cached rows date from the last
 * store_revision() call, and other rows can be newer.
 */
MUST_CHECK int store_begin_cached_read(
    struct store *store, const struct store_mark *mark, struct error *err);
void store_end_read(struct store *store);
/* Returns the number of read and write transactions that have been started. */
uint64_t store_transactions(const struct store *store);
/* Returns the number of rollbacks, including rollbacks to a savepoint. */
int64_t store_undos(const struct store *store);

/*
 * These functions create, release, and roll back a savepoint, so that one HSM's changes can be
 * undone separately. They require a write transaction.
 */
MUST_CHECK int store_part_begin(struct store *store, struct error *err);
MUST_CHECK int store_part_keep(struct store *store, struct error *err);
MUST_CHECK int store_part_undo(struct store *store, struct error *err);

/* Maximum number of keys that one query loads. See store_key_expect(). */
#define STORE_KEY_BATCH 32

/*
 * Reads a setting into a string that the caller must free. Sets *value to NULL if the setting
 * doesn't exist.
 */
MUST_CHECK int store_setting_get(
    struct store *store, const char *name, char **value, struct error *err);
MUST_CHECK int store_setting_set(
    struct store *store, const char *name, const char *value, struct error *err);
MUST_CHECK int store_setting_remove(struct store *store, const char *name, struct error *err);
/*
 * Returns true if the "logs" setting is "changes", which turns off logging for session keys and
 * read-only API calls. Returns false if the setting can't be read. Call this inside a transaction.
 */
bool store_logs_only_changes(struct store *store);

/*
 * Returns the simulated wall-clock time, which is the system time plus the "clock-offset-us"
 * setting. The clock is read only once per transaction.
 */
int64_t store_now(struct store *store);
/*
 * Gets the simulated clock's offset from the system clock, in microseconds. The offset is 0 if the
 * setting is missing or out of range.
 */
MUST_CHECK int store_clock_offset(struct store *store, int64_t *offset, struct error *err);
/*
 * Sets the simulated clock's offset, effective immediately. Requires a write transaction. Returns
 * ERR_LAB if the clock has been set back too far in total.
 */
MUST_CHECK int store_clock_set_offset(struct store *store, int64_t offset, struct error *err);

/*
 * Returns the simulated time as if no clock had ever been set back. Use this for deadlines,
 * expiration, and the creation times that are stored in rows. Certificates, logs, and displayed
 * dates use store_now() instead.
 */
int64_t store_monotonic_now(struct store *store);
/*
 * Overrides the current time for the rest of the transaction, so that an overdue task can run as of
 * its due time. This affects both store_monotonic_now() and store_now(). Pass INT64_MIN to remove
 * the override.
 */
void store_pretend_now(struct store *store, int64_t monotonic);
/*
 * Saves the current time, so that a later process can detect that the system clock was set back.
 * Call this in a write transaction, before anything else reads the time.
 */
MUST_CHECK int store_clock_watch(struct store *store, struct error *err);

/*
 * Creates a monotonic timestamp for a date that users will see, 'ahead' microseconds from now.
 * store_shown() converts the timestamp back to a date. Requires a write transaction.
 */
MUST_CHECK int store_stamp(
    struct store *store, int64_t ahead, int64_t *monotonic, struct error *err);
/*
 * Converts a timestamp from store_stamp() to the date that users see. The result doesn't change
 * when the clock is set back. Returns 0 if 'monotonic' is 0.
 */
int64_t store_shown(struct store *store, int64_t monotonic);

/*
 * Encrypts and authenticates data, such as a cluster's private key. The 'purpose' string is
 * authenticated too, so that one encrypted value can't be substituted for another.
 */
MUST_CHECK int store_seal(struct store *store, const char *purpose, const struct secret *plain,
    struct bytes *sealed, struct error *err);
MUST_CHECK int store_unseal(struct store *store, const char *purpose, const void *sealed,
    size_t sealed_len, struct secret *plain, struct error *err);
/* Computes an HMAC-SHA-256 with the store's MAC key. */
MUST_CHECK int store_mac(
    struct store *store, const void *data, size_t len, unsigned char mac[32], struct error *err);

#endif
