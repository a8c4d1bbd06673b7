/*
 * A partition is the contents of one HSM or one backup: its users, keys, quorum tokens, and trust
 * anchors. This module enforces the rules of a single HSM. Only the functions that copy or
 * compare partitions deal with more than one HSM.
 *
 * Call partition_open() or partition_create() first. Most other functions also take a struct
 * partition_session. To log that session in, call partition_login().
 *
 * Unless its comment says otherwise, a function must be called inside a database transaction. A
 * function that fails can leave partial writes, so the caller must roll back the transaction or a
 * savepoint (see store_part_begin()). Session keys are in process memory, and a rollback doesn't
 * affect them.
 *
 * Programs and libraries don't include this header. They use the client, which sends each request
 * to every HSM of a cluster.
 */
#ifndef LOCALHSM_PARTITION_PARTITION_H
#define LOCALHSM_PARTITION_PARTITION_H

#include "base/attributes.h"
#include "localhsm/certificate.h"
#include "localhsm/cipher.h"
#include "localhsm/derive.h"
#include "localhsm/estate.h"
#include "localhsm/key-sdk3.h"
#include "localhsm/key.h"
#include "localhsm/use.h"
#include "localhsm/user.h"
#include "partition/key/object.h"
#include "partition/key/session-keys.h"
#include "partition/quorum/approval.h"
#include "store/rows/partition.h"
#include "store/rows/quorum.h"

struct bytes;
struct error;
struct store;

struct partition {
	struct store *store;
	struct partition_row row;
};

#define MFA_CHALLENGE_LEN 32

/* The capacity that a session has reserved for session keys. See key/room.c. */
struct reservation {
	/* The number of key slots reserved on the HSM, including those already in use. */
	struct key_counts room;
	/* The maximum number of reserved key slots that the session can leave unused. */
	struct key_counts block;
	/*
	 * The value of store_rollback_count() when this reservation was saved. If the count has
	 * changed since then, a database rollback might have undone the reservation.
	 */
	int64_t undos;
};

/*
 * A connection to one HSM, and its login. The session keys are stored here, in process memory, so
 * they disappear when the process exits.
 */
struct partition_session {
	char username[USERNAME_MAX + 1];
	enum user_role role; /* ROLE_NONE if no user is logged in. */
	int64_t login;       /* ID of the login's database row. */
	/*
	 * The session keys. A database rollback doesn't restore them, so the client must undo any
	 * changes itself.
	 */
	struct session_keys keys;
	struct reservation reserved;
	/*
	 * True if 'challenge' contains an MFA challenge that hasn't been used yet. Each challenge
	 * can be used only once.
	 */
	bool is_asked;
	unsigned char challenge[MFA_CHALLENGE_LEN];
	/* True if the connection was made with a client certificate, which is still valid. */
	bool mtls;
	/* A hash of the trust anchor that verified the certificate in the handshake, or 0. */
	uint32_t anchor;
	bool is_single; /* True if the client connects to this HSM only, and not to its cluster. */
	/* True if the HSMs have different password hashes, but the login matches all of them. */
	bool matches_all_hsms;
	/* The time to log for the current request, or 0 for the transaction's time. */
	int64_t request_time;
};
/* Clears the login and wipes its session keys. The connection remains usable. */
void partition_session_done(struct partition_session *session);

/* Creating and copying partitions (partition.c) */

/*
 * Creates a new HSM with no keys and two users: the unactivated admin and app_user (the appliance
 * user). 'lineage' is a random ID that a cluster shares with its clones.
 */
MUST_CHECK int partition_create(struct store *store, enum hsm_type type, enum cluster_mode mode,
    const unsigned char lineage[16], struct partition *partition, struct error *err);
MUST_CHECK int partition_open(
    struct store *store, int64_t id, struct partition *partition, struct error *err);
/*
 * Verifies the MACs of the partition's users, trust anchors, and quorum tokens. Keys are verified
 * by partition_check_keys().
 */
MUST_CHECK int partition_check(struct store *store, int64_t id, struct error *err);
/* Decrypts and verifies every key in every partition. */
MUST_CHECK int partition_check_keys(struct store *store, struct error *err);
/*
 * Copies the partition 'from' to create a backup or a new HSM. The copy can have a newer HSM type,
 * but always has the same cluster mode. Returns ERR_POLICY if the partition has 3DES keys that the
 * new type doesn't allow.
 */
MUST_CHECK int partition_copy(struct store *store, int64_t from, enum hsm_type type,
    struct partition *partition, struct error *err);
/*
 * Copies the token keys that the HSM 'to' is missing from another HSM in its cluster, as AWS does
 * in the background. A key is skipped if it has been deleted, or if 'to' is missing its owner or a
 * shared user, or has only a namesake. Keys that both HSMs have are left unchanged. *copied
 * receives the number of keys copied.
 */
MUST_CHECK int partition_synchronise(
    const struct partition *from, struct partition *to, size_t *copied, struct error *err);
/*
 * Lists the keys that partition_synchronise() would copy, sorted by handle. Nothing is written. The
 * caller frees *refs.
 */
MUST_CHECK int partition_keys_to_synchronise(const struct partition *from,
    const struct partition *to, struct key_ref **refs, size_t *count, struct error *err);
/* These two functions record a backup or a restore in the HSM's audit log. */
MUST_CHECK int partition_audit_backup(const struct partition *partition, struct error *err);
MUST_CHECK int partition_audit_restore(const struct partition *partition, struct error *err);
/*
 * The partition_fill functions populate a new HSM from the users, keys, and settings in an
 * inventory. They enforce the limits of the HSM type and mode. They require no login, and write
 * nothing to the audit log.
 */

/* Replaces all users except the appliance user. Returns ERR_USER_LIMIT if there are too many. */
MUST_CHECK int partition_fill_users(
    struct partition *partition, const struct user_row *users, size_t count, struct error *err);
MUST_CHECK int partition_fill_quorum(
    struct partition *partition, const unsigned values[QUORUM_VALUES], struct error *err);
/* Adds a trust anchor. Fails like partition_anchor_register(). */
MUST_CHECK int partition_fill_anchor(
    struct partition *partition, unsigned reference, const char *pem, struct error *err);
/*
 * Adds a key to the HSM without changing its key reference. Marks the key as having been created in
 * this cluster, by setting key->lineage. Returns the same errors as partition_key_insert().
 */
MUST_CHECK int partition_fill_key(
    struct partition *partition, struct key_object *key, struct error *err);

/* Erases the contents of the HSM, as real hardware does when it detects tampering. */
MUST_CHECK int partition_zeroise(struct store *store, int64_t id, struct error *err);
MUST_CHECK int partition_remove(struct store *store, int64_t id, struct error *err);

/* Users (user/user.c) */

MUST_CHECK int partition_user_list(
    const struct partition *partition, struct user_row **users, size_t *count, struct error *err);
bool partition_user_is_locked(const struct user_row *user);
/*
 * Sets the first admin's password, and queues EVENT_ACTIVATED for the control plane. Returns
 * ERR_ALREADY_ACTIVATED if the HSM is already activated.
 */
MUST_CHECK int partition_activate(
    struct partition *partition, const struct password_verifier *verifier, struct error *err);
/* Sets *is_activated if this HSM has been activated, regardless of its cluster's state. */
MUST_CHECK int partition_is_activated(
    const struct partition *partition, bool *is_activated, struct error *err);
/*
 * The next three functions first check the caller's permissions, and then check 'approval' with
 * partition_approve(). Pass NULL if there is no quorum approval.
 */
MUST_CHECK int partition_user_create(struct partition *partition,
    const struct partition_session *session, const char *name, enum user_role role,
    const struct password_verifier *verifier, const struct quorum_approval *approval,
    struct error *err);
MUST_CHECK int partition_user_delete(struct partition *partition,
    const struct partition_session *session, const char *name, enum user_role role,
    const struct quorum_approval *approval, struct error *err);
struct password_change {
	const struct password_verifier *verifier;
	bool deregister_mfa, deregister_quorum;
};
MUST_CHECK int partition_user_change_password(struct partition *partition,
    const struct partition_session *session, const char *name, enum user_role role,
    const struct password_change *change, const struct quorum_approval *approval,
    struct error *err);

/* Users' public keys for MFA and quorum authentication (user/public-key.c) */

/*
 * Checks a public key that a user wants to register. Returns ERR_PUBLIC_KEY_KIND unless it is a
 * 2048-bit RSA key.
 */
MUST_CHECK int partition_check_user_key(const void *public_key, size_t len, struct error *err);

/*
 * Generates a new MFA challenge for the session. The user must sign it to log in with MFA or to
 * register an MFA key.
 */
MUST_CHECK int partition_ask(const struct partition *partition, struct partition_session *session,
    unsigned char challenge[MFA_CHALLENGE_LEN], struct error *err);
struct mfa_request {
	const struct password_verifier *verifier;
	const void *public_key; /* A SubjectPublicKeyInfo, or NULL to disable MFA. */
	size_t public_key_len;
	/* The HSM's MFA challenge, signed with the user's private key. */
	const struct bytes *signature;
	bool change_quorum;
};
/*
 * Enables, changes, or disables MFA for a user, and sets a new password. Errors include
 * ERR_USER_UNKNOWN, ERR_USER_LOGGED_IN, ERR_QUORUM_PROOF, and ERR_MFA_KEY.
 */
MUST_CHECK int partition_user_change_mfa(struct partition *partition,
    struct partition_session *session, const char *name, enum user_role role,
    const struct mfa_request *request, const struct quorum_approval *approval, struct error *err);
/*
 * Registers a quorum signing key for the logged-in user. 'signature' must be a signature of
 * 'digest' by the matching private key, or the result is ERR_QUORUM_PROOF. Returns ERR_MFA_KEY if
 * the user has a different key for MFA.
 */
MUST_CHECK int partition_user_register(struct partition *partition,
    const struct partition_session *session, const void *public_key, size_t public_key_len,
    const unsigned char digest[32], const struct bytes *signature, struct error *err);

/*
 * The following functions implement hsm_user_create(), hsm_user_change_password(), and
 * hsm_user_register() for Client SDK 3.
 */

typedef int partition_account_fn(struct partition *partition, struct partition_session *session,
    const char *name, enum user_role role, const struct mfa_request *request,
    const struct quorum_approval *approval, struct error *err);
partition_account_fn partition_account_create, partition_account_change;
/*
 * Checks that the logged-in user may register a signing key for the named user. Users can register
 * keys only for themselves, and only while they don't use MFA.
 */
MUST_CHECK int partition_account_may_register(const struct partition *partition,
    const struct partition_session *session, const char *name, enum user_role role,
    struct error *err);

/* User replication between cloned clusters (user/replicate.c) */

struct user_copy {
	struct user_row row;
	unsigned char lineage[16];
	enum hsm_type type; /* Type of the source HSM. */
};
/* Reads a user for replication. Returns ERR_USER_UNKNOWN if the user doesn't exist. */
MUST_CHECK int partition_user_extract(const struct partition *partition,
    const struct partition_session *session, const char *name, enum user_role role,
    struct user_copy *copy, struct error *err);
/* Records in the audit log that the user was exported. */
MUST_CHECK int partition_user_extracted(struct partition *partition,
    const struct partition_session *session, const struct user_copy *copy, struct error *err);
/*
 * Replaces 'name', which is the normalized form of 'typed', with the spelling that this HSM stores.
 * The two differ only for a user whom release 0.9.0 or earlier created in a Turkish locale, where
 * "I" stayed uppercase. Leaves 'name' unchanged if there is no such user.
 */
MUST_CHECK int partition_user_spelling(const struct partition *partition, const char *typed,
    char name[USERNAME_MAX + 1], struct error *err);
/*
 * Gets the salt and the cost of a user's password hash, but not the hash itself. The cost is 0 if
 * the user doesn't exist or has no password.
 */
MUST_CHECK int partition_user_salt(const struct partition *partition, const char *name,
    enum user_role role, struct password_verifier *parameters, struct error *err);
/*
 * Returns true if two copies of a user match in everything that 'user list' shows: role, lock, MFA,
 * and quorum registration.
 */
bool partition_user_consistent(const struct user_copy *a, const struct user_copy *b);
/*
 * Returns true if two copies of a user match according to partition_user_consistent(), and also
 * have the same password hash.
 */
bool partition_user_equal(const struct user_copy *a, const struct user_copy *b);
/*
 * Inserts a user who was replicated from another cluster. Sets *is_locked to true if the user is
 * locked on this HSM. The errors are:
 * - ERR_CLUSTERS_UNRELATED if the two clusters aren't clones.
 * - ERR_POLICY if the user comes from a newer HSM type.
 * - ERR_USER_EXISTS if a user with this name exists and differs in more than the number of failed
 *   logins.
 * - ERR_USER_LIMIT if the HSM is full.
 * - ERR_QUORUM_REQUIRED if creating users requires quorum approval. There is no way to pass an
 *   approval to a replication request.
 */
MUST_CHECK int partition_user_insert(struct partition *partition,
    const struct partition_session *session, const struct user_copy *copy, bool *is_locked,
    struct error *err);

/* Quorum values and tokens (quorum/quorum.c) */

/* Returns true if the user is an admin who has registered a quorum signing key. */
bool partition_user_approves(const struct user_row *user);
/*
 * Sets the number of approvals that a service requires. Returns ERR_QUORUM_VALUE if the value is
 * invalid, and ERR_POLICY for the 'cluster' service on hsm1.medium.
 */
MUST_CHECK int partition_quorum_set_value(struct partition *partition,
    const struct partition_session *session, enum quorum_service service, unsigned value,
    const struct quorum_approval *approval, struct error *err);
/*
 * Handles a request for an unnecessary quorum token, which is a token for an admin service that
 * doesn't require quorum approval. Returns ERR_QUORUM_OFF for the 'quorum' service, and in strict
 * mode also for the other services.
 */
MUST_CHECK int partition_check_unneeded_token(const struct partition *partition,
    const struct partition_session *session, enum quorum_service service, struct error *err);
/*
 * Generates a quorum token for the session, and writes the data that approvers sign to 'record'.
 * For key services, 'handle' identifies the key. Errors include ERR_QUORUM_TOKEN_EXISTS and
 * ERR_QUORUM_TOKEN_LIMIT.
 */
MUST_CHECK int partition_token_generate(struct partition *partition,
    const struct partition_session *session, enum quorum_service service, uint64_t handle,
    unsigned char record[TOKEN_RECORD_LEN], struct error *err);
/* Lists the active quorum tokens of all users, oldest first. The caller frees *rows. */
MUST_CHECK int partition_token_list(const struct partition *partition,
    const struct partition_session *session, struct token_row **rows, size_t *count,
    struct error *err);
/*
 * Gets the number of approvals that a quorum token needs. The number depends on the service or key
 * that the token is for.
 */
MUST_CHECK int partition_token_required(const struct partition *partition,
    const struct token_row *row, unsigned *required, struct error *err);
/* Returns the number of microseconds until the token expires. */
int64_t partition_token_left(const struct partition *partition, const struct token_row *row);
MUST_CHECK int partition_token_delete(struct partition *partition,
    const struct partition_session *session, bool all, struct error *err);
/*
 * Reads the quorum service and the key handle from a serialized quorum token. Returns false if the
 * service is unknown.
 */
bool partition_record_read(
    const unsigned char record[TOKEN_RECORD_LEN], enum quorum_service *service, uint64_t *handle);
/*
 * Checks that the logged-in user is allowed to generate a registration token, which is needed to
 * register a quorum signing key.
 */
MUST_CHECK int partition_may_register(
    const struct partition *partition, const struct partition_session *session, struct error *err);
/* Deletes a quorum token that this session has just generated. */
MUST_CHECK int partition_token_withdraw(struct partition *partition,
    const struct partition_session *session, const unsigned char record[TOKEN_RECORD_LEN],
    struct error *err);
/*
 * Consumes the quorum token that 'approval' refers to, so that it can't be used again. Does nothing
 * if the session has no such token on this HSM. The token is consumed even if the request didn't
 * need approval.
 */
MUST_CHECK int partition_spend(struct partition *partition, const struct partition_session *session,
    const struct quorum_approval *approval, struct error *err);

/*
 * Writes the queued audit events for quorum approvals that an HSM rejected. Must be called outside
 * a transaction, so that the events aren't rolled back along with the rejected request.
 */
MUST_CHECK int partition_write_refusals(struct store *store, struct error *err);

/*
 * Mutual TLS (mtls.c). The functions that manage trust anchors and enforcement return ERR_POLICY on
 * hsm1.medium.
 */

/*
 * Checks that the HSM accepts a connection with the PEM certificate chain, or without a certificate
 * if 'chain' is NULL. Returns ERR_CERTIFICATE_INVALID with the reason if the HSM rejects it. Sets
 * *mtls if the chain was verified against a trust anchor.
 */
MUST_CHECK int partition_admit(
    const struct partition *partition, const char *chain, bool *mtls, struct error *err);
/* Works like partition_admit(), but sets the session's fields 'mtls' and 'anchor'. */
MUST_CHECK int partition_handshake(const struct partition *partition, const char *chain,
    struct partition_session *session, struct error *err);
/*
 * Checks whether the HSM allows a connection whose handshake set 'anchor'. That trust anchor must
 * be registered. If 'anchor' is 0, the HSM must not enforce mutual TLS.
 */
MUST_CHECK int partition_allows_connection(
    const struct partition *partition, uint32_t anchor, bool *is_allowed, struct error *err);
/* Lists the trust anchors. Free *anchors with anchor_rows_free(). */
MUST_CHECK int partition_anchor_list(const struct partition *partition, struct anchor_row **anchors,
    size_t *count, struct error *err);
/*
 * Registers a trust anchor. Errors include ERR_MTLS_INVALID, ERR_MTLS_OVERSIZED, ERR_MTLS_EXISTS,
 * and ERR_MTLS_LIMIT.
 */
MUST_CHECK int partition_anchor_register(struct partition *partition,
    const struct partition_session *session, unsigned reference, const char *pem,
    const struct quorum_approval *approval, struct error *err);
/* Removes a trust anchor. Returns ERR_MTLS_UNKNOWN if no anchor has this reference. */
MUST_CHECK int partition_anchor_deregister(struct partition *partition,
    const struct partition_session *session, unsigned reference,
    const struct quorum_approval *approval, struct error *err);
MUST_CHECK int partition_mtls_get_level(const struct partition *partition,
    const struct partition_session *session, enum mtls_level *level, struct error *err);
/*
 * Sets the mutual TLS enforcement level. Returns ERR_MTLS_ADMIN unless the logged-in user is named
 * "admin", and ERR_MTLS_CONNECTION unless the connection uses a client certificate.
 */
MUST_CHECK int partition_mtls_set_level(struct partition *partition,
    const struct partition_session *session, enum mtls_level level,
    const struct quorum_approval *approval, struct error *err);

/* Logins (user/login.c) */

/*
 * The scrypt cost parameter N for new passwords. The 'password-cost' setting selects one of these
 * values.
 */
#define PASSWORD_COST_STANDARD 16384
#define PASSWORD_COST_FAST 16
MUST_CHECK int partition_password_cost(struct store *store, uint64_t *cost, struct error *err);

/*
 * Gets the salt and the cost with which the client must hash the user's password. If the user
 * doesn't exist, returns plausible fake values, so that the result doesn't reveal which users
 * exist.
 */
MUST_CHECK int partition_login_parameters(const struct partition *partition, const char *name,
    enum user_role role, struct password_verifier *parameters, struct error *err);
/*
 * Logs in a user, or counts a failed attempt. The caller must commit the transaction in both cases.
 * For a user with MFA, 'signature' is the user's signature of the session's challenge. Otherwise,
 * it is NULL.
 *
 * Errors include ERR_CREDENTIALS, ERR_USER_LOCKED, and ERR_NOT_ACTIVATED. A wrong password, a wrong
 * signature, a locked user, and an unknown user all produce the same message.
 *
 * These two errors don't count as failed attempts:
 * - ERR_LOGIN_STALE: the password was hashed with an outdated salt or cost.
 * - ERR_MFA_REQUIRED: the user has MFA, but 'signature' is NULL.
 */
MUST_CHECK int partition_login(struct partition *partition, const char *name, enum user_role role,
    const struct password_verifier *offered, const struct bytes *signature,
    struct partition_session *session, struct error *err);
/* Returns true if 'signature' is the user's answer to the session's unused MFA challenge. */
bool partition_signature_holds(const struct user_row *user, const struct partition_session *session,
    const struct bytes *signature);
MUST_CHECK int partition_logout(
    struct partition *partition, struct partition_session *session, struct error *err);
/*
 * Closes abandoned sessions. A session is abandoned if its process exited without logging out, or
 * if this process discarded it without logging out. Call this function before a login.
 */
MUST_CHECK int partition_close_abandoned(const struct partition *partition, struct error *err);

/*
 * Checks that the session's login still exists on the HSM. If it doesn't, for example because the
 * user was deleted, clears the session.
 */
MUST_CHECK int partition_session_check(
    const struct partition *partition, struct partition_session *session, struct error *err);

/* Finding keys (key/key.c) */

/*
 * Lists the keys that the session can see and that match the filter, sorted by handle. Session keys
 * have version 0. The caller frees *refs.
 */
MUST_CHECK int partition_key_find(const struct partition *partition,
    const struct partition_session *session, const struct key_filter *filter, struct key_ref **refs,
    size_t *count, struct error *err);
/*
 * Loads a key. Returns ERR_KEY_NOT_SINGLE if the key doesn't exist or the session can't see it.
 * Wipe and free the key with key_object_done().
 */
MUST_CHECK int partition_key_load(const struct partition *partition,
    const struct partition_session *session, uint64_t handle, struct key_object *key,
    struct error *err);
/*
 * Works like partition_key_load(), and also checks that the session is allowed to export the public
 * key.
 */
MUST_CHECK int partition_key_load_public(const struct partition *partition,
    const struct partition_session *session, uint64_t handle, struct key_object *key,
    struct error *err);
/*
 * Queues the queries that partition_key_insert() will run, so that a database server can answer
 * them in one round trip.
 */
void partition_expect_key(
    const struct partition *partition, const struct partition_session *session, uint64_t handle);
/*
 * Runs the database queries that partition_expect_key() queued for a new key, and caches their
 * results. A database write invalidates queued queries, so call this function before inserting the
 * key into any HSM.
 */
MUST_CHECK int partition_read_ahead(const struct partition *partition, struct error *err);
/*
 * Sends the query for a later partition_session_check() call in advance, to save a round trip to
 * the database server.
 */
void partition_expect_session(
    const struct partition *partition, const struct partition_session *session);
MUST_CHECK int partition_handle_is_free(const struct partition *partition,
    const struct partition_session *session, uint64_t handle, bool *is_free, struct error *err);

/* Creating keys (key/make.c) */

/* Describes one key to create: a secret key, a public key, or a private key. */
struct key_kind {
	struct key_spec spec;
	enum key_class class;
	/*
	 * True if all of the key's parameters are known. If false, the unknown fields in 'spec' are
	 * 0.
	 */
	bool is_complete;
};
/*
 * Validates a request for a new key, and fills in *key except for its material and handle. On
 * failure, *key is left empty. The checks are:
 * - The caller's role: ERR_CRYPTO_USER_REQUIRED.
 * - The limits of the HSM type and mode: ERR_POLICY, ERR_KEY_SIZE, ERR_PUBLIC_EXPONENT.
 * - The template: ERR_KEY_LABEL, ERR_ATTRIBUTE_TOKEN, ERR_ATTRIBUTE_VALUE.
 * - The users to share the key with: the errors of partition_key_share().
 */
MUST_CHECK int partition_key_prepare(const struct partition *partition,
    const struct partition_session *session, enum key_origin origin, const struct key_kind *kind,
    const struct key_template *template, struct key_object *key, struct error *err);
/*
 * Returns ERR_KEY_LIMIT if the HSM has no capacity for the additional keys in 'more'. The session
 * keys of all active logins count toward the limit.
 */
MUST_CHECK int partition_check_room(const struct partition *partition,
    const struct partition_session *session, const struct key_counts *more, struct error *err);
/* Returns true if the session has already reserved capacity for the additional session keys. */
bool partition_has_reserved(const struct partition *partition,
    const struct partition_session *session, const struct key_counts *more);
/* Releases the unused part of the HSM capacity that the session reserved for session keys. */
MUST_CHECK int partition_release_room(
    const struct partition *partition, struct partition_session *session, struct error *err);
/* Returns true if creating or deleting this key is recorded in the audit log. */
bool partition_logs_key(const struct partition *partition, const struct key_view *key);
/*
 * This bit is set in the handles of session keys whose creation isn't recorded in the audit log.
 * Those handles are assigned consecutively. All other handles are random, and never have this bit
 * set.
 *
 * The handles must fit in 32 bits, because the PKCS #11 library uses larger object IDs for
 * certificates.
 */
#define HANDLE_COUNTED 0x80000000U
/*
 * Returns ERR_KEY_ID_TAKEN if the key requires a unique ID and another key already has that ID. The
 * public and the private key of one pair can share an ID.
 */
MUST_CHECK int partition_check_id(const struct partition *partition,
    const struct partition_session *session, const struct key_object *key, struct error *err);
/*
 * Tells the audit log whether a key was created on this HSM or copied from another one.
 * KEY_MADE_AS_PAIR means that partition_pair_insert() has already logged the key's creation.
 */
enum key_arrival { KEY_MADE_HERE, KEY_COPIED_HERE, KEY_MADE_AS_PAIR };
/*
 * Stores a new key as a token key or a session key, according to its 'token' attribute. Returns
 * ERR_KEY_EXISTS if the handle is in use.
 *
 * partition_key_prepare() checks a key before its material is known. This function therefore checks
 * the HSM's policy and capacity again, along with the key's size and users.
 */
MUST_CHECK int partition_key_insert(struct partition *partition, struct partition_session *session,
    const struct key_object *key, enum key_arrival arrival, struct error *err);
/* Like partition_key_insert(), but stores a key pair that was generated on this HSM. */
MUST_CHECK int partition_pair_insert(struct partition *partition, struct partition_session *session,
    const struct key_object *public_key, const struct key_object *private_key, struct error *err);

/*
 * Changing keys (key/change.c). These functions return ERR_KEY_NOT_SINGLE if the user can't see the
 * key, and ERR_KEY_NOT_OWNER if the user can see the key but doesn't own it.
 */

/*
 * Sets one attribute. An admin can set 'trusted' on any key. Returns ERR_KEY_NOT_MODIFIABLE if the
 * key can't be modified, and ERR_ATTRIBUTE_VALUE or ERR_KEY_LABEL if the value is invalid.
 */
MUST_CHECK int partition_key_set_attribute(struct partition *partition,
    struct partition_session *session, uint64_t handle, const struct attribute_value *value,
    const struct quorum_approval *approval, struct error *err);
/*
 * Starts converting a session key to a token key. Removes the key from the session, and returns it
 * in *promoted. The caller must insert it into every HSM, and then free it with key_object_done().
 *
 * Returns ERR_ATTRIBUTE_VALUE if the key isn't a session key, or if 'value' sets the 'token'
 * attribute to false. Returns ERR_KEY_NOT_MODIFIABLE if the key can't be modified.
 */
MUST_CHECK int partition_key_promote(struct partition *partition, struct partition_session *session,
    uint64_t handle, const struct attribute_value *value, struct key_object *promoted,
    struct error *err);
/*
 * Shares a key with a user. After checking the quorum approval, reports the first of these errors
 * that applies: ERR_SHARE_PUBLIC, ERR_SHARE_ROLE, ERR_KEY_SESSION, ERR_SHARE_SELF,
 * ERR_USER_UNKNOWN, ERR_SHARE_TWICE.
 */
MUST_CHECK int partition_key_share(struct partition *partition, struct partition_session *session,
    uint64_t handle, const char *username, enum user_role role,
    const struct quorum_approval *approval, struct error *err);
/*
 * Stops sharing a key with a user. After checking the quorum approval, can return ERR_SHARE_ROLE or
 * ERR_SHARE_NOT_SHARED. Returns ERR_QUORUM_VALUE if too few users would remain to meet the key's
 * quorum.
 */
MUST_CHECK int partition_key_unshare(struct partition *partition, struct partition_session *session,
    uint64_t handle, const char *username, enum user_role role,
    const struct quorum_approval *approval, struct error *err);
/* Deletes a key. Returns ERR_KEY_NOT_DESTROYABLE if its 'destroyable' attribute is false. */
MUST_CHECK int partition_key_delete(struct partition *partition, struct partition_session *session,
    uint64_t handle, struct error *err);
/*
 * Prepares to delete session keys when the session that created them closes. Logs the deletions,
 * and releases the HSM capacity that the keys used. The 'destroyable' attribute is ignored, and
 * unknown handles are skipped. After committing the transaction, the caller must remove the keys
 * from 'session'.
 */
MUST_CHECK int partition_keys_end(struct partition *partition, struct partition_session *session,
    const uint64_t *handles, size_t count, struct error *err);

/* Wrapping and unwrapping (key/wrap.c) */

/*
 * Wraps the key 'payload' with the key 'wrapping'. On success, appends to wrapped->data, and sets
 * wrapped->iv if the mechanism generates an IV. The caller must not release the result until
 * partition_wrapped() has succeeded. The checks run in this order:
 * 1. The caller and the mechanism: ERR_CRYPTO_USER_REQUIRED, ERR_POLICY.
 * 2. The payload key: ERR_KEY_NOT_SINGLE, ERR_KEY_TYPE_MISMATCH, ERR_KEY_NOT_OWNER,
 *    ERR_KEY_NOT_EXTRACTABLE, and its quorum approval.
 * 3. The wrapping key: ERR_KEY_NOT_SINGLE, ERR_KEY_TYPE_MISMATCH, ERR_KEY_NOT_PERMITTED,
 *    ERR_WRAP_TRUSTED, and its quorum approval.
 * 4. The payload length: ERR_WRAP_TOO_LARGE, ERR_WRAP_LENGTH, ERR_WRAP_SHORT.
 */
MUST_CHECK int partition_wrap(const struct partition *partition,
    const struct partition_session *session, const struct wrap_parameters *parameters,
    uint64_t payload, uint64_t wrapping, const struct wrap_approvals *approvals,
    struct wrapped_key *wrapped, struct error *err);
/* Performs partition_wrap() and partition_wrapped() in one call. */
MUST_CHECK int partition_wrap_at_once(struct partition *partition,
    const struct partition_session *session, const struct wrap_parameters *parameters,
    uint64_t payload, uint64_t wrapping, const struct wrap_approvals *approvals,
    struct wrapped_key *wrapped, struct error *err);
/*
 * Completes a partition_wrap() call by consuming the quorum approvals and logging the export.
 * Checks the permissions again, because either key might have changed since that call.
 */
MUST_CHECK int partition_wrapped(struct partition *partition,
    const struct partition_session *session, enum wrap_mechanism mechanism, uint64_t payload,
    uint64_t wrapping, const struct wrap_approvals *approvals, struct error *err);
/*
 * Exports a key in plaintext from one HSM, as described for key_extract(). Must be called inside a
 * write transaction.
 */
MUST_CHECK int partition_extract(struct partition *partition,
    const struct partition_session *session, uint64_t handle, struct secret *material,
    struct error *err);
/*
 * Unwraps key material, and verifies that it is a valid key of the given type and class. On
 * failure, 'material' is left empty. If 'template' isn't NULL, it receives the unwrap template of
 * the unwrapping key (see key/conditions.h).
 *
 * To complete the operation, call partition_key_insert() and then partition_unwrapped().
 *
 * This function checks the following, in order:
 * 1. The caller and the mechanism: ERR_CRYPTO_USER_REQUIRED, ERR_POLICY.
 * 2. The unwrapping key and its quorum approval. Errors include ERR_KEY_NOT_SINGLE,
 *    ERR_KEY_TYPE_MISMATCH, and ERR_KEY_NOT_PERMITTED.
 * 3. The wrapped data: ERR_UNWRAP_FAILED.
 */
MUST_CHECK int partition_unwrap(const struct partition *partition,
    const struct partition_session *session, const struct wrap_parameters *parameters,
    uint64_t unwrapping, enum key_type type, enum key_class class, const void *wrapped,
    size_t wrapped_len, const struct quorum_approval *approval, struct secret *material,
    struct bytes *template, struct error *err);
/*
 * Completes partition_unwrap() by consuming the quorum approval. If 'is_logged' is set, also
 * records the use of the unwrapping key in the audit log.
 */
MUST_CHECK int partition_unwrapped(struct partition *partition,
    const struct partition_session *session, uint64_t unwrapping,
    const struct quorum_approval *approval, bool is_logged, struct error *err);
/* Implements key_wrap_data() for one HSM. Must be called inside a write transaction. */
MUST_CHECK int partition_wrap_data(struct partition *partition,
    const struct partition_session *session, const struct data_wrapping *wrapping,
    const struct secret *in, struct secret *out, struct error *err);

/* The following functions let localhsm's own tools inspect an HSM without logging in. */

/* Lists all token keys, sorted by handle. The caller frees *refs. */
MUST_CHECK int partition_inspect_keys(
    const struct partition *partition, struct key_ref **refs, size_t *count, struct error *err);
/*
 * Loads a token key, or returns ERR_KEY_NOT_SINGLE if it doesn't exist. Wipe and free the key with
 * key_object_done().
 */
MUST_CHECK int partition_inspect_key(
    const struct partition *partition, uint64_t handle, struct key_object *key, struct error *err);

/*
 * The following functions help localhsm's own tools predict whether a command would succeed. They
 * return the error that the command would get, but don't check the caller's permissions or quorum
 * approvals.
 */

/*
 * Counts the keys in the HSM, including all session keys. 'session' is NULL if the caller isn't
 * logged in.
 */
MUST_CHECK int partition_count_keys(const struct partition *partition,
    const struct partition_session *session, struct key_counts *counts, struct error *err);
/*
 * Changes an attribute of 'key' in memory only, with the same validation as
 * partition_key_set_attribute(). The caller is treated as an admin for the 'trusted' attribute, and
 * as the key's owner for all other attributes.
 */
MUST_CHECK int partition_apply_attribute(const struct partition *partition, struct key_object *key,
    const struct attribute_value *value, struct error *err);
/*
 * Sets *same if a token key is identical on two HSMs, according to key_object_equal(). Both HSMs
 * must have the key.
 */
MUST_CHECK int partition_inspect_same_key(const struct partition *a, const struct partition *b,
    uint64_t handle, bool *same, struct error *err);
/*
 * Shares 'key' with a user in memory only. Unlike partition_key_share(), doesn't validate the user.
 * Returns ERR_SHARE_LIMIT if the key is already shared with the maximum number of users.
 */
MUST_CHECK int partition_apply_share(
    struct key_object *key, const char *username, struct error *err);
/* Applies the rules of partition_key_unshare() to 'key' in memory. */
MUST_CHECK int partition_apply_unshare(
    struct key_object *key, const char *username, struct error *err);
/* Returns ERR_KEY_LIMIT if the keys in 'present' and 'more' together exceed the HSM's capacity. */
MUST_CHECK int partition_check_limits(const struct partition *partition,
    const struct key_counts *present, const struct key_counts *more, struct error *err);
/*
 * Checks that the secret or private key 'payload' could be wrapped with a wrapping key that doesn't
 * exist yet. 'is_trusted' is the 'trusted' attribute that the wrapping key would have.
 */
MUST_CHECK int partition_check_wrap(const struct partition *partition,
    enum wrap_mechanism mechanism, const struct key_object *payload, bool is_trusted,
    struct error *err);
/*
 * Checks that a copy of 'key' could be unwrapped or imported on this HSM with the same attributes,
 * shared users, and quorum values. The users don't have to exist yet.
 */
MUST_CHECK int partition_check_remake(
    const struct partition *partition, const struct key_view *key, struct error *err);
/* Returns true if the quorum token is part of the data that the approvers signed. */
bool approval_holds_record(const struct quorum_approval *approval, const struct token_row *token);
/*
 * Checks that every signature in the approval is valid and comes from a user who can approve the
 * request. On failure, *refused points to the first rejected signature. Pass NULL as 'key' for an
 * admin operation.
 */
MUST_CHECK int partition_check_signatures(const struct partition *partition,
    const struct key_object *key, const struct quorum_approval *approval,
    const struct approval_signature **refused, struct error *err);
/* Returns true if the user's signature counts toward the key's quorum. */
bool partition_user_approves_key(const struct user_row *user, const struct key_object *key);
/* Checks that partition_key_delete() could delete the key. */
MUST_CHECK int partition_check_deletable(const struct key_object *key, struct error *err);
/*
 * The state that an HSM is expected to have when a key is replicated to it later.
 * partition_check_insertable() uses this state to predict whether the HSM will accept the key. That
 * function doesn't require the key's owner and shared users to exist yet, because they can be
 * created before the replication.
 */
struct partition_outlook {
	struct key_counts keys; /* The number of keys that the HSM will have. */
	/* True if no other key on the HSM will have the replicated key's reference. */
	bool is_free;
};
MUST_CHECK int partition_check_insertable(const struct partition *partition,
    const struct key_object *key, const struct partition_outlook *outlook, struct error *err);
/*
 * Returns ERR_USER_LIMIT if the HSM has no capacity for another user. 'more' is the number of users
 * that will be added first, and is negative if users will be deleted.
 */
MUST_CHECK int partition_check_user_room(
    const struct partition *partition, int64_t more, struct error *err);
/*
 * Checks that partition_user_insert() could add a new user. 'more' is the number of other users
 * that will be added first.
 */
MUST_CHECK int partition_check_user_insertable(const struct partition *partition,
    const struct user_copy *copy, int64_t more, struct error *err);

/*
 * These two functions copy a key between cloned clusters as a masked object. Only an admin or the
 * key's owner can extract the key. Inserting the key requires all of the following:
 * - The clusters are clones.
 * - The HSM's policy allows the key.
 * - The key's owner and shared users exist.
 * - The key's handle is unused, or refers to an identical key.
 * - If the handle is unused, the HSM supports the key's attributes and has capacity for the key.
 */
MUST_CHECK int partition_extract_masked(struct partition *partition,
    const struct partition_session *session, uint64_t handle, struct key_object *key,
    struct error *err);
MUST_CHECK int partition_insert_masked(struct partition *partition,
    struct partition_session *session, const struct key_object *key, struct error *err);
/*
 * The next two functions export and import a masked object as encrypted bytes. They implement
 * key_mask() and key_unmask().
 */
MUST_CHECK int partition_mask(struct partition *partition, const struct partition_session *session,
    uint64_t handle, struct bytes *masked, struct error *err);
MUST_CHECK int partition_unmask(struct partition *partition, struct partition_session *session,
    const struct bytes *masked, uint64_t handle, struct error *err);

/*
 * Signing and verifying (key/sign.c). The checks run in this order:
 * 1. The caller and the mechanism: ERR_CRYPTO_USER_REQUIRED, ERR_POLICY.
 * 2. The key: ERR_KEY_NOT_SINGLE, ERR_KEY_TYPE_MISMATCH, ERR_KEY_NOT_PERMITTED.
 * 3. For signing, the hash strength and the quorum approval.
 * 4. The data: the errors of crypto_sign() and crypto_verify().
 */

/*
 * Signs data. If 'approval' isn't NULL, the caller must consume it with partition_spend() before
 * returning the signature to the user.
 *
 * For ECDSA, returns ERR_MECHANISM if the hash is weaker than the key, and sets *key_strength to
 * the key's security strength in bits. A weaker hash is accepted if 'weak_hash' is true or the
 * HSM's policy allows it.
 */
MUST_CHECK int partition_sign(const struct partition *partition,
    const struct partition_session *session, const struct sign_parameters *parameters,
    bool weak_hash, uint64_t handle, const void *data, size_t data_len,
    const struct quorum_approval *approval, struct bytes *signature, unsigned *key_strength,
    struct error *err);
/*
 * Opens a key for repeated signing or verification (see use.h). Fails like partition_sign() and
 * partition_verify().
 */
MUST_CHECK int partition_use(const struct partition *partition,
    const struct partition_session *session, const struct sign_parameters *parameters,
    bool weak_hash, enum key_purpose purpose, uint64_t handle, struct key_use **use,
    unsigned *key_strength, struct error *err);
/* Opens a key for repeated use with the functions in cipher.h. */
MUST_CHECK int partition_use_cipher(const struct partition *partition,
    const struct partition_session *session, enum cipher_mechanism mechanism,
    enum key_purpose purpose, uint64_t handle, struct key_use **use, struct error *err);
/*
 * Derives 'length' bytes of key material from the key 'handle'. Fails if the session can't use the
 * key, or with an error from crypto_derive(). If 'derived' isn't NULL, it is the key that will
 * receive the material. As PKCS #11 requires, that key remains always-sensitive or
 * never-extractable only if the base key is.
 */
MUST_CHECK int partition_derive(const struct partition *partition,
    const struct partition_session *session, const struct derive_parameters *parameters,
    uint64_t handle, size_t length, struct secret *material, struct key_view *derived,
    struct error *err);
/* Returns ERR_KEY_NOT_PERMITTED if the key's attributes don't allow the operation. */
MUST_CHECK int partition_check_use(
    enum key_purpose purpose, const struct key_view *key, struct error *err);
MUST_CHECK int partition_verify(const struct partition *partition,
    const struct partition_session *session, const struct sign_parameters *parameters,
    uint64_t handle, const void *data, size_t data_len, const void *signature, size_t signature_len,
    struct error *err);

/*
 * The following functions manage the application certificates in an HSM.
 * partition_certificate_list() and partition_certificate_check_write() return ERR_POLICY if the HSM
 * type can't store certificates. The other functions enforce no rules.
 */
MUST_CHECK int partition_certificate_list(const struct partition *partition,
    struct certificate **certificates, size_t *count, struct error *err);
/* Checks that the HSM accepts changes, and that it has room if the certificate is new. */
MUST_CHECK int partition_certificate_check_write(
    const struct partition *partition, bool is_new, struct error *err);
/* Looks for a certificate by its reference. Unless 'attributes' is NULL, they must match too. */
MUST_CHECK int partition_certificate_exists(const struct partition *partition, uint32_t reference,
    const struct bytes *attributes, bool *exists, struct error *err);
MUST_CHECK int partition_certificate_put(
    struct partition *partition, const struct certificate *certificate, struct error *err);
MUST_CHECK int partition_certificate_remove(
    struct partition *partition, uint32_t reference, struct error *err);

#endif
