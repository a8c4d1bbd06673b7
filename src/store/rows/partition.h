/*
 * Stores the contents of HSMs: users, keys, and logins. A partition is the contents of one HSM or
 * one backup. See quorum.h for quorum tokens and trust anchors, and audit.h for audit logs.
 *
 * Each key is encrypted and stored once, as an immutable version. A partition has a small row for
 * each key, which references the version and contains the searchable attributes. Partition rows and
 * user rows are protected by a MAC.
 */
#ifndef LOCALHSM_STORE_ROWS_PARTITION_H
#define LOCALHSM_STORE_ROWS_PARTITION_H

#include "base/attributes.h"
#include "localhsm/estate.h"
#include "localhsm/key.h"
#include "localhsm/mtls.h"
#include "localhsm/quorum.h"
#include "localhsm/user.h"
#include "store/store.h"

struct partition_row {
	int64_t id;
	enum hsm_type type;
	enum cluster_mode mode;
	unsigned char lineage[16];
	/* Number of approvals that each quorum service requires, or QUORUM_OFF if none. */
	unsigned quorum[QUORUM_VALUES];
	enum mtls_level mtls_level; /* MTLS_NONE or MTLS_CLUSTER */
	uint64_t tokens_made;       /* Total number of quorum tokens ever generated */
	/* True if the HSM rejects changes because its cluster is migrating to another HSM type. */
	bool limited_write;
};
/* Inserts a partition, and stores its new ID in row->id. */
MUST_CHECK int store_partition_add(
    struct store *store, struct partition_row *row, struct error *err);
MUST_CHECK int store_partition_get(
    struct store *store, int64_t id, struct partition_row *row, struct error *err);
/*
 * Saves a partition's quorum values, mutual TLS level, quorum token counter, and 'limited_write'
 * flag. The other fields can't be changed.
 */
MUST_CHECK int store_partition_update(
    struct store *store, const struct partition_row *row, struct error *err);
/*
 * Copies all users, keys, trust anchors, and certificates into the empty partition 'to'. Logins,
 * quorum tokens, and the audit log are not copied.
 */
MUST_CHECK int store_partition_copy_contents(
    struct store *store, int64_t from, int64_t to, struct error *err);
/*
 * Deletes a partition's users, keys, trust anchors, certificates, logins, and quorum tokens. The
 * partition itself and its audit log are kept.
 */
MUST_CHECK int store_partition_clear(struct store *store, int64_t id, struct error *err);
/*
 * Deletes a partition and its contents, including any key versions that are no longer referenced.
 */
MUST_CHECK int store_partition_remove(struct store *store, int64_t id, struct error *err);

/* A password hash, computed with scrypt (RFC 7914) using r=8 and p=1. */
struct password_verifier {
	uint64_t cost; /* The scrypt cost parameter N */
	unsigned char salt[16];
	unsigned char hash[32];
};

/*
 * Maximum size of a user's DER-encoded RSA-2048 public key. Such a key needs 294 bytes if its
 * exponent is 65537, and a few more if its exponent is longer.
 */
#define USER_PUBLIC_KEY_MAX 320

struct user_row {
	char name[USERNAME_MAX + 1];
	enum user_role role;
	/* The password hash. If its cost is 0, nobody can log in as this user. */
	struct password_verifier verifier;
	unsigned failures; /* Number of consecutive failed login attempts */
	/* Whether the user's public key is registered for MFA and for quorum authentication */
	bool mfa, quorum;
	unsigned char public_key[USER_PUBLIC_KEY_MAX]; /* DER-encoded SubjectPublicKeyInfo */
	size_t public_key_len;                         /* 0 if no public key is registered */
	/*
	 * The user ID. IDs start at 1, and a user's ID never changes. If this ID is 0 or already in
	 * use, store_user_add() assigns the lowest unused ID instead.
	 */
	unsigned id;
};
/* Returns true if the user has registered this DER-encoded public key. */
bool user_row_has_key(const struct user_row *user, const void *spki, size_t len);
/* Lists the users in creation order. The caller must free *rows. */
MUST_CHECK int store_user_list(struct store *store, int64_t partition, struct user_row **rows,
    size_t *count, struct error *err);
/* Lists the users whose name equals 'name' if each "I" is read as "i". */
MUST_CHECK int store_user_spellings(struct store *store, int64_t partition, const char *name,
    struct user_row **rows, size_t *count, struct error *err);
MUST_CHECK int store_user_get(struct store *store, int64_t partition, const char *name,
    struct user_row *row, bool *found, struct error *err);
/*
 * Returns a username that is safe to log: 'name' if any HSM or backup has such a user, and REDACTED
 * otherwise. An unknown name might be a password that was typed in the wrong field.
 */
const char *store_user_logged_name(struct store *store, const char *name);
MUST_CHECK int store_user_add(
    struct store *store, int64_t partition, const struct user_row *row, struct error *err);
MUST_CHECK int store_user_update(
    struct store *store, int64_t partition, const struct user_row *row, struct error *err);
MUST_CHECK int store_user_remove(
    struct store *store, int64_t partition, const char *name, struct error *err);
MUST_CHECK int store_user_count(
    struct store *store, int64_t partition, size_t *count, struct error *err);

/*
 * Encrypts and stores a serialized key, and returns its version ID in *version. If an identical key
 * is already stored, returns the existing ID. The store treats 'plain' as opaque.
 */
MUST_CHECK int store_version_add(
    struct store *store, const void *plain, size_t len, int64_t *version, struct error *err);
MUST_CHECK int store_version_get(
    struct store *store, int64_t version, struct secret *plain, struct error *err);

struct key_row {
	uint64_t handle;
	int64_t version;
	enum key_type type;
	enum key_class class;
	char label[KEY_LABEL_SIZE];
	unsigned char id[KEY_ID_MAX];
	size_t id_len;
	char owner[USERNAME_MAX + 1];
	/*
	 * Users with whom the key is shared, in the form "|alice|bob|", or an empty string.
	 * store_key_put() doesn't take ownership of the string, and store_key_get() sets this field
	 * to NULL.
	 */
	const char *sharees;
};
/*
 * Inserts a key, or replaces the key that has the same handle. The previous key version is deleted
 * if it is no longer referenced.
 */
MUST_CHECK int store_key_put(
    struct store *store, int64_t partition, const struct key_row *row, struct error *err);
MUST_CHECK int store_key_get(struct store *store, int64_t partition, uint64_t handle,
    struct key_row *row, bool *found, struct error *err);
/*
 * Checks whether any key has a handle between 'first' and 'last', inclusive. The result is cached
 * until the keys change.
 */
MUST_CHECK int store_key_any_between(struct store *store, int64_t partition, uint64_t first,
    uint64_t last, bool *found, struct error *err);
/*
 * Like store_key_get(), but also returns the decrypted key in 'plain' and its shared users in
 * *sharees. The caller must free *sharees. Returns ERR_ESTATE_ALTERED if the key version is
 * missing.
 */
MUST_CHECK int store_key_load(struct store *store, int64_t partition, uint64_t handle,
    struct key_row *row, char **sharees, struct secret *plain, bool *found, struct error *err);
/*
 * Specifies up to STORE_KEY_BATCH keys that the caller is about to load, so that store_key_load()
 * can read them all with one query. Pass a count of 0 to clear the batch.
 */
void store_key_expect(
    struct store *store, int64_t partition, const uint64_t *handles, size_t count);
/*
 * A key that store_key_each() passes to its callback. 'lineage' identifies the cluster that
 * contains the key, and is shared by that cluster's clones.
 */
struct kept_key {
	struct key_row row; /* The key's row, including the users that the key is shared with */
	unsigned char lineage[16];
	const struct secret *plain;
};
/*
 * Calls 'take' for every key in every HSM and backup. Identical copies of a key are reported
 * consecutively. Only the first copy is decrypted, and 'plain' is NULL for the other copies.
 */
MUST_CHECK int store_key_each(struct store *store,
    int (*take)(void *context, const struct kept_key *stored, struct error *err), void *context,
    struct error *err);
MUST_CHECK int store_key_remove(
    struct store *store, int64_t partition, uint64_t handle, struct error *err);

/* The conditions for a key search. A key must match every condition that is set. */
struct key_query {
	/*
	 * If not NULL, matches only the keys that this user can see: public keys, the user's own
	 * keys, and keys that are shared with the user.
	 */
	const char *viewer;
	const char *shared_with;
	const char *label;
	const unsigned char *id;
	size_t id_len;
	bool by_handle;
	uint64_t handle;
	bool by_class;
	enum key_class class;
	bool by_type;
	enum key_type type;
};
struct key_ref {
	uint64_t handle; /* Must be the first field, because compare_references() relies on that. */
	int64_t version;
};
/* Finds the matching keys, sorted by handle. The caller must free *refs. */
MUST_CHECK int store_key_find(struct store *store, int64_t partition, const struct key_query *query,
    struct key_ref **refs, size_t *count, struct error *err);
/*
 * Appends the query plan of store_key_find() to 'plan'. Tests use this to check that the query uses
 * an index.
 */
MUST_CHECK int store_key_find_plan(struct store *store, int64_t partition,
    const struct key_query *query, struct bytes *plan, struct error *err);

/*
 * A cheap summary of a partition's keys: their count and the sum of their handles. Partitions that
 * have the same handles have equal fingerprints.
 */
struct key_fingerprint {
	int64_t count, sum;
};
MUST_CHECK int store_key_fingerprint(
    struct store *store, int64_t partition, struct key_fingerprint *fingerprint, struct error *err);
/*
 * Lists the keys that exist in partition 'from' but not in partition 'to', sorted by handle. The
 * caller must free *refs.
 */
MUST_CHECK int store_key_missing(struct store *store, int64_t from, int64_t to,
    struct key_ref **refs, size_t *count, struct error *err);
/*
 * Lists the keys that exist in both partitions but have different versions, sorted by handle. The
 * caller must free *refs.
 */
MUST_CHECK int store_key_list_differing(struct store *store, int64_t from, int64_t to,
    struct key_ref **refs, size_t *count, struct error *err);
/*
 * Copies a key to another partition, keeping its handle and version. The handle must be unused in
 * partition 'to'.
 */
MUST_CHECK int store_key_copy(
    struct store *store, int64_t from, int64_t to, uint64_t handle, struct error *err);

struct key_counts {
	uint64_t total, asymmetric, des3;
};
MUST_CHECK int store_key_count(
    struct store *store, int64_t partition, struct key_counts *counts, struct error *err);
/*
 * Like store_key_count(), but may return upper bounds instead of exact counts, which is much
 * faster.
 */
MUST_CHECK int store_key_count_bound(
    struct store *store, int64_t partition, struct key_counts *counts, struct error *err);
/* Counts the partition's token keys that belong to the user 'owner'. */
MUST_CHECK int store_key_owned_by(
    struct store *store, int64_t partition, const char *owner, uint64_t *count, struct error *err);

/*
 * The following functions manage HSM logins. A login is valid only while the process that created
 * it is running. Each process holds a liveness lock, which is released when the process exits or
 * crashes.
 */
/*
 * Acquires the lock that shows other processes that this process is running. Every HSM login
 * requires this lock. Acquiring it can be slow, so call this before beginning the transaction.
 */
MUST_CHECK int store_login_prepare(struct store *store, struct error *err);
MUST_CHECK int store_login_add(struct store *store, int64_t partition, const char *username,
    enum user_role role, int64_t *login, struct error *err);
/*
 * Forcibly ends a login. This invalidates the caches of other processes, so that the process that
 * logged in detects the logout.
 */
MUST_CHECK int store_login_remove(struct store *store, int64_t login, struct error *err);
/*
 * Deletes a login after a normal logout, or after its process has exited. This doesn't invalidate
 * any caches.
 */
MUST_CHECK int store_login_close(struct store *store, int64_t login, struct error *err);
/* Forcibly ends all of a user's logins, in every process. */
MUST_CHECK int store_login_remove_all(
    struct store *store, int64_t partition, const char *username, struct error *err);
struct login_row {
	int64_t id;
	int64_t slot;  /* The liveness lock, which identifies the login's process */
	bool is_alive; /* True if that process is still running */
	bool is_own;   /* True if the login belongs to this process */
	char username[USERNAME_MAX + 1];
	enum user_role role;
};
/* Lists all of an HSM's logins. The caller must free *logins. */
MUST_CHECK int store_login_list(struct store *store, int64_t partition, struct login_row **logins,
    size_t *count, struct error *err);
/* Adds a login that has the same user and process as 'row'. */
MUST_CHECK int store_login_copy(struct store *store, int64_t partition, const struct login_row *row,
    int64_t *login, struct error *err);
/* Deletes a login's quorum tokens, and releases the capacity of its session keys. */
MUST_CHECK int store_login_reset(struct store *store, int64_t login, struct error *err);
/*
 * Lists the logins whose process has exited, so that the caller can remove them. If 'own' is true,
 * also lists this process's logins. The caller must free *rows.
 */
MUST_CHECK int store_login_ended(struct store *store, int64_t partition, bool own,
    struct login_row **rows, size_t *count, struct error *err);
/* Records how much of the HSM's capacity a login's session keys use. counts->des3 is not stored. */
MUST_CHECK int store_login_set_keys(
    struct store *store, int64_t login, const struct key_counts *counts, struct error *err);
/* Adds the session keys of all active logins to 'counts', excluding the login 'except'. */
MUST_CHECK int store_login_count_keys(struct store *store, int64_t partition, int64_t except,
    struct key_counts *counts, struct error *err);
/*
 * Checks that a login still exists, belongs to this process, and has the specified user and role.
 */
MUST_CHECK int store_login_exists(struct store *store, int64_t login, int64_t partition,
    const char *username, enum user_role role, bool *exists, struct error *err);
/* Counts the logins whose process is still running. */
MUST_CHECK int store_login_count(
    struct store *store, int64_t partition, size_t *count, struct error *err);
MUST_CHECK int store_login_alive(
    struct store *store, int64_t partition, const char *username, bool *alive, struct error *err);

/*
 * Lets the database server warm up its caches for the queries that an HSM login runs. Call this
 * before hashing the password, so that the two steps run in parallel.
 */
void store_login_warm_up(struct store *store);
/*
 * The following functions prefetch queries that the current transaction will run later, which saves
 * round trips. See db_expect().
 */
void store_key_get_expect(struct store *store, int64_t partition, uint64_t handle);
void store_key_count_expect(struct store *store, int64_t partition);
void store_partition_expect(struct store *store, int64_t id);
void store_user_expect(struct store *store, int64_t partition, const char *name);
void store_login_count_keys_expect(struct store *store, int64_t partition, int64_t except);
void store_login_expect(struct store *store, int64_t login, int64_t partition, const char *username,
    enum user_role role);

#endif
