/*
 * The store: the only SQL. An estate's database, its key, its locks and its transactions.
 *
 * A write transaction is short: begin (the writers' lock, settling), one
 * savepoint for each HSM's part, commit. Readers wait for nobody. Rows are in rows/estate.h (what
 * the control plane knows) and rows/partition.h (what the HSMs hold).
 *
 * All calls return 0 or an enum error_code with err filled. A row that was edited from outside is
 * ERR_ESTATE_ALTERED.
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
 * Opens home/estate.db, or a shared estate (share.h), with home/estate.key. create makes both (and
 * home) when there is neither; otherwise ERR_ESTATE_MISSING. owner may be NULL. ports are borrowed.
 */
MUST_CHECK int store_open(const char *home, bool create, const struct file_owner *owner,
    const struct ports *ports, struct store **store, struct error *err);
void store_close(struct store *store);      /* takes NULL; rolls back what is open */
void store_checkpoint(struct store *store); /* see estate_checkpoint */
const struct ports *store_ports(const struct store *store);

/*
 * What each transaction does first. due is asked in a transaction for reading, and what it says
 * holds until the estate is changed; settle carries it out, inside a write transaction. The estate
 * registers itself here, because client and estate do not know each other.
 */
struct store_settling {
	void *context;
	/* When something is due next, by store_monotonic_now: INT64_MIN if that is now, INT64_MAX
	 * if nothing is. */
	int64_t (*due)(void *context);
	int (*settle)(void *context, struct error *err);
};
void store_set_settling(struct store *store, const struct store_settling *settling);

/* FLUSH waits for the disk at commit; NO_FLUSH is for what may be lost with the machine's power. */
enum store_durability {
	STORE_FLUSH,
	STORE_NO_FLUSH,
	STORE_APPEND, /* as NO_FLUSH, for the record of calls alone, right after another transaction
		       */
};

/* One transaction is open at a time; they do not nest. */
MUST_CHECK int store_begin(
    struct store *store, enum store_durability durability, struct error *err);
/*
 * The same, waiting for its turn for so long at most (milliseconds, 30,000 with store_begin): for
 * what can be left out. ERR_ESTATE_BUSY.
 */
MUST_CHECK int store_begin_within(
    struct store *store, enum store_durability durability, int wait_ms, struct error *err);
/* After ERR_ESTATE_BUSY from another store of this estate: what follows at once does not wait. */
void store_stop_waiting(struct store *store);
/* Rolls back when it fails. ERR_ESTATE_DOUBT when the disk failed in such a way that it cannot. */
MUST_CHECK int store_commit(struct store *store, struct error *err);
void store_rollback(struct store *store); /* nothing when none is open */
/* Commits if rc is 0. Otherwise it rolls back, and returns rc. */
MUST_CHECK int store_end(struct store *store, int rc, struct error *err);

/*
 * Within a transaction: whether this process has changed only keys, logins and logs since the mark
 * was filled, and others only logins and logs. A forced logout counts as another change. Otherwise
 * the mark is filled anew in a transaction for reading, and emptied in one for writing. It begins
 * as zeros, which are an empty one.
 */
struct store_mark {
	bool is_filled;
	int64_t others, own;
};
bool store_is_unchanged(struct store *store, struct store_mark *mark);
/* Outside of transactions: whether one for reading would settle nothing, and find it unchanged. */
bool store_is_current(struct store *store, const struct store_mark *mark);

/*
 * For callers that cache rows between transactions: take the revision before reading. The rows are
 * valid while the revision stays equal and the store is settled. Both checks take microseconds,
 * but the revision of a shared estate takes a round trip, unless an operation resumes at once.
 */
void store_revision(struct store *store, bool resumes, struct revision *revision);
/*
 * Whether nothing has fallen due since that read, and the estate is still in its place. Any thread
 * may ask, at any time while the store is open.
 */
bool store_is_settled(struct store *store);

/*
 * Makes one transaction of all those that follow, until store_bundle_commit or store_bundle_undo:
 * they work as ever, but nobody else sees or keeps anything of them before. Other writers wait
 * meanwhile, for 30 s at most. Bundles do not nest.
 */
MUST_CHECK int store_bundle_begin(struct store *store, struct error *err);
/* For one that never computes for long: a server ends it as soon as any other silent writer. */
MUST_CHECK int store_bundle_begin_brief(struct store *store, struct error *err);
MUST_CHECK int store_bundle_commit(struct store *store, struct error *err); /* as store_commit */
void store_bundle_undo(struct store *store); /* nothing when none is open */
bool store_is_bundling(const struct store *store);

/* A snapshot for reading; settles first when something is due, and the estate can be written. */
MUST_CHECK int store_begin_read(struct store *store, struct error *err);
/*
 * A read that costs no statement and no round trip while the mark holds; mark may be NULL. It then
 * has no snapshot: kept rows are as of the operation's store_revision, and other rows may be newer.
 * A change fails in it, and harms nothing. store_end_read ends it.
 */
MUST_CHECK int store_begin_cached_read(
    struct store *store, const struct store_mark *mark, struct error *err);
void store_end_read(struct store *store);
/* How many transactions of either kind have begun. */
uint64_t store_transactions(const struct store *store);
/* Grows whenever a write, or a part of one, is undone. */
int64_t store_undos(const struct store *store);

/* One HSM's part of a write transaction: kept, or undone as if it had not been. */
MUST_CHECK int store_part_begin(struct store *store, struct error *err);
MUST_CHECK int store_part_keep(struct store *store, struct error *err);
MUST_CHECK int store_part_undo(struct store *store, struct error *err);

/* How many keys one query loads at most: see store_key_expect. */
#define STORE_KEY_BATCH 32

/* Settings of the estate. *value is for the caller to free, NULL when unset. */
MUST_CHECK int store_setting_get(
    struct store *store, const char *name, char **value, struct error *err);
MUST_CHECK int store_setting_set(
    struct store *store, const char *name, const char *value, struct error *err);
MUST_CHECK int store_setting_remove(struct store *store, const char *name, struct error *err);
/*
 * In a transaction: whether the setting logs is "changes", so that session keys and calls that
 * change nothing are not logged. False if it cannot be read.
 */
bool store_logs_only_changes(struct store *store);

/* clock.c */

/* The estate's clock: the machine's plus the setting clock-offset-us, read once a transaction. */
int64_t store_now(struct store *store);
/* Microseconds; 0 when the offset is not set, or is one that nobody can have set. */
MUST_CHECK int store_clock_offset(struct store *store, int64_t *offset, struct error *err);
/* In a write transaction, and from then on in it. ERR_LAB when it was set back too often. */
MUST_CHECK int store_clock_set_offset(struct store *store, int64_t offset, struct error *err);

/*
 * What lives are counted by: the estate's clock as if neither it nor the machine's had ever been
 * set back. Whatever falls due or expires, and the times of creation in rows, are times of this
 * clock. Certificates, logs and dates of the service go by store_now.
 */
int64_t store_monotonic_now(struct store *store);
/*
 * What store_monotonic_now answers from here on in this transaction, and store_now with it, for
 * carrying out what fell due earlier; INT64_MIN: the time that it is.
 */
void store_pretend_now(struct store *store, int64_t monotonic);
/* Writes down how late it is, for who comes later and finds the clock set back. In a write
 * transaction, before anything in it asks for the time. */
MUST_CHECK int store_clock_watch(struct store *store, struct error *err);

/* date.c */

/*
 * A time of store_monotonic_now for a row whose date users see: now, plus ahead microseconds. In a
 * write transaction.
 */
MUST_CHECK int store_stamp(
    struct store *store, int64_t ahead, int64_t *monotonic, struct error *err);
/* The date of such a time, by store_now as it was then. It never changes. 0 stays 0. */
int64_t store_shown(struct store *store, int64_t monotonic);

/* Seals data of the estate's own (a cluster's private key); purpose keeps blobs from changing
 * places. */
MUST_CHECK int store_seal(struct store *store, const char *purpose, const struct secret *plain,
    struct bytes *sealed, struct error *err);
MUST_CHECK int store_unseal(struct store *store, const char *purpose, const void *sealed,
    size_t sealed_len, struct secret *plain, struct error *err);
/* HMAC-SHA-256 under a key of the estate. */
MUST_CHECK int store_mac(
    struct store *store, const void *data, size_t len, unsigned char mac[32], struct error *err);

#endif
