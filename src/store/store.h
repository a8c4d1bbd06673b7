/*
 * The store persists an estate. It manages the database, its encryption key, locks, and
 * transactions. No other layer contains SQL. The headers in rows/ declare the functions for each
 * table.
 *
 * After store_open(), access rows in one of two ways:
 * - To read, call store_begin_read() and store_end_read(). Readers don't wait for writers.
 * - To write, call store_begin(), and then store_commit() or store_rollback(). A write transaction
 *   blocks other writers, so do slow work, such as key generation, beforehand.
 *
 * Only one transaction can be open at a time. Within a write transaction, store_part_begin()
 * creates a savepoint. To commit several transactions atomically, call store_bundle_begin() first.
 * There is no daemon, so each transaction starts by running any scheduled tasks that are due. The
 * code calls this step "settling".
 *
 * Only one thread may use a store at a time, except where noted. Functions that can fail return 0
 * on success. On failure, they fill 'err' and return an enum error_code. ERR_ESTATE_ALTERED means
 * that a row was modified outside localhsm.
 */
#ifndef LOCALHSM_STORE_STORE_H
#define LOCALHSM_STORE_STORE_H

#include "base/attributes.h"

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
 * Callbacks that run scheduled tasks, such as backups, at the start of each transaction. The tasks
 * belong to the control plane, which the store can't call directly.
 *
 * The 'due' callback returns the time of the next task, and its result is cached until the database
 * changes. The 'settle' callback runs the tasks that are due. Both are called inside a transaction.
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
	 * Like STORE_NO_FLUSH, but the transaction may only append to the API call log. The
	 * transaction reuses cached rows that might become stale, so begin it immediately after the
	 * transaction that read those rows.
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
 * Like store_begin(), but waits only 'wait_ms' milliseconds for the write lock instead of 30
 * seconds. Returns ERR_ESTATE_BUSY on a timeout. Use this for writes that can be skipped.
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
 * Returns true if the data that the caller cached with 'mark' is still valid. Call this inside a
 * transaction. The check ignores log writes, normal logins and logouts, and this process's own
 * changes to keys.
 *
 * If this function returns false, the caller should reload the data. In a read transaction, 'mark'
 * is updated to match the reloaded data. In a write transaction, 'mark' is cleared, because the
 * changes might be rolled back.
 */
bool store_is_unchanged(struct store *store, struct store_mark *mark);
/*
 * Returns true if data that was cached with 'mark' is still valid and no scheduled task is due. The
 * caller can then skip a read transaction. Always returns false inside a transaction, and for a
 * shared database.
 */
bool store_is_current(struct store *store, const struct store_mark *mark);

/*
 * Gets the database's revision number, for callers that cache rows between transactions. Call this
 * before reading the rows. The cached rows remain valid while the revision is unchanged and
 * store_is_settled() returns true.
 *
 * With PostgreSQL, this call needs a round trip to the server. If 'resumes' is true, a very recent
 * result can be reused instead. Pass true only when repeating the check within one operation.
 */
void store_revision(struct store *store, bool resumes, struct revision *revision);
/*
 * Returns true if no scheduled task has become due since the last transaction, and the database has
 * not been replaced. This function is thread-safe.
 */
bool store_is_settled(struct store *store);

/*
 * Begins an outer transaction, called a bundle, so that the transactions that follow are committed
 * together. Other processes see none of the changes until store_bundle_commit(). Other writers are
 * blocked meanwhile, and time out after 30 seconds. Bundles can't be nested.
 */
MUST_CHECK int store_bundle_begin(struct store *store, struct error *err);
/*
 * Like store_bundle_begin(), but doesn't extend PostgreSQL's idle transaction timeout. Use this if
 * the caller does no slow work before it commits.
 */
MUST_CHECK int store_bundle_begin_brief(struct store *store, struct error *err);
/*
 * Commits everything since store_bundle_begin(), or rolls it back on failure. Returns the same
 * errors as store_commit().
 */
MUST_CHECK int store_bundle_commit(struct store *store, struct error *err);
/*
 * Rolls back everything since store_bundle_begin(). Does nothing if there is no such outer
 * transaction.
 */
void store_bundle_undo(struct store *store);
bool store_is_bundling(const struct store *store);

/*
 * Begins a read transaction with a consistent view of the database. If tasks are due and the
 * database is writable, runs them first.
 */
MUST_CHECK int store_begin_read(struct store *store, struct error *err);
/*
 * Like store_begin_read(), but skips the database transaction if 'mark' shows that the caller's
 * cached data is still valid. 'mark' may be NULL. Whether or not a transaction was started, the
 * caller must not write, and must call store_end_read().
 *
 * Without a transaction, reads might be inconsistent with each other. Cached rows reflect the
 * database at the last store_revision() call, but uncached rows can be newer.
 */
MUST_CHECK int store_begin_cached_read(
    struct store *store, const struct store_mark *mark, struct error *err);
void store_end_read(struct store *store);
/* Returns the number of read and write transactions that have been started. */
uint64_t store_transactions(const struct store *store);
/* Returns the number of rollbacks, including rollbacks to a savepoint. */
int64_t store_rollback_count(const struct store *store);

/*
 * These functions create, release, and roll back a savepoint. This allows a change to be undone on
 * one HSM but kept on the others. They require a write transaction.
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
/* Announces that store_setting_get() will read this setting, which saves a round trip. */
void store_setting_expect(struct store *store, const char *name);
MUST_CHECK int store_setting_set(
    struct store *store, const char *name, const char *value, struct error *err);
MUST_CHECK int store_setting_remove(struct store *store, const char *name, struct error *err);
/*
 * Returns true if the "logs" setting has the value "changes". In that mode, session key operations
 * and read-only API calls are not logged. Returns false if the setting can't be read. Call this
 * inside a transaction.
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
 * Sets the simulated clock's offset from the system clock, effective immediately. Requires a write
 * transaction. Returns ERR_LAB if the total of all backward adjustments exceeds the limit.
 */
MUST_CHECK int store_clock_set_offset(struct store *store, int64_t offset, struct error *err);

/*
 * Returns the simulated time as if no clock had ever been set back. Use this for deadlines,
 * expiration, and the creation times that are stored in rows. Certificates, logs, and displayed
 * dates use store_now() instead.
 */
int64_t store_monotonic_now(struct store *store);
/*
 * Gets a monotonic time shortly after the database's last change, or 0 if the database has no
 * record of the time. Requires a transaction.
 */
MUST_CHECK int store_clock_last_seen(struct store *store, int64_t *monotonic, struct error *err);
/*
 * Makes the monotonic clock continue from the given time, without changing the wall clock or any
 * displayed date. Does nothing if that time is 0. Requires a write transaction.
 */
MUST_CHECK int store_clock_resume(struct store *store, int64_t monotonic, struct error *err);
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
 * Creates a monotonic timestamp for the time that is 'ahead' microseconds from now. Use this for
 * any stored time that users will see, and call store_shown() to convert it to a date. Requires a
 * write transaction.
 */
MUST_CHECK int store_stamp(
    struct store *store, int64_t ahead, int64_t *monotonic, struct error *err);
/*
 * Converts a monotonic timestamp from store_stamp() to the wall-clock time to display. A timestamp
 * always converts to the same time, even if the clock is later set back. Returns 0 if 'monotonic'
 * is 0.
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
