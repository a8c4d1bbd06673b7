/*
 * The partition: what one HSM holds, and every rule that its hardware enforces.
 *
 * Only client and estate include this header: nobody else writes a partition. All calls run inside
 * a transaction of the store; writes inside a part (store_part_begin) of one.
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

/* Room for session keys: see key/room.c. */
struct reservation {
	struct key_counts room;  /* as in the login's row; the keys that there are count */
	struct key_counts block; /* so much of it may be unused */
	int64_t undos;           /* after another store_undos, the row may have less */
};

/*
 * A connection to one HSM, and the login over it. Session keys live here, with the process, and die
 * with it.
 */
struct partition_session {
	char username[USERNAME_MAX + 1];
	enum user_role role; /* ROLE_NONE: nobody is logged in */
	int64_t login;       /* the store's row */
	/* No transaction undoes a change to them: the client does. */
	struct session_keys keys;
	struct reservation reserved;
	/* What the HSM last asked to be signed: good for one answer. */
	bool is_asked;
	unsigned char challenge[MFA_CHALLENGE_LEN];
	bool mtls; /* the connection has a client certificate */
};
/* Ends the login, and wipes its session keys; the connection stays. */
void partition_session_done(struct partition_session *session);

/* partition.c: making and copying, for the estate */

/* A fresh HSM: the users admin (unactivated) and app_user, no keys. */
MUST_CHECK int partition_create(struct store *store, enum hsm_type type, enum cluster_mode mode,
    const unsigned char lineage[16], struct partition *partition, struct error *err);
MUST_CHECK int partition_open(
    struct store *store, int64_t id, struct partition *partition, struct error *err);
/* Looks at all that the partition holds but keys: each row under its MAC. In a read. */
MUST_CHECK int partition_check(struct store *store, int64_t id, struct error *err);
/* Opens all keys of all partitions. */
MUST_CHECK int partition_check_keys(struct store *store, struct error *err);
/*
 * A copy of from (a backup, a restore, a joining HSM) in a partition of the given type, which may
 * be a newer one. The mode and the lineage stay. ERR_POLICY when 3DES keys cannot live there.
 */
MUST_CHECK int partition_copy(struct store *store, int64_t from, enum hsm_type type,
    struct partition *partition, struct error *err);
/*
 * Brings the token keys that to lacks from another HSM of its cluster, as the service does by
 * itself behind its clients. *copied: how many came. Nothing is changed in keys that both hold.
 */
MUST_CHECK int partition_synchronise(
    const struct partition *from, struct partition *to, size_t *copied, struct error *err);
/* The keys that it would bring, in order of their handles. It writes nothing. *refs is for free().
 */
MUST_CHECK int partition_keys_to_synchronise(const struct partition *from,
    const struct partition *to, struct key_ref **refs, size_t *count, struct error *err);
/* audit.c: the HSM writes down that it was backed up, or restored from a backup. */
MUST_CHECK int partition_audit_backup(const struct partition *partition, struct error *err);
MUST_CHECK int partition_audit_restore(const struct partition *partition, struct error *err);
/*
 * gather/gather.c: has into, a copy of the first member, hold what all HSMs of the cluster do
 * together, each thing as the HSM has it that was told last; what was deleted on one stays away.
 * Of admins, where changes of users take approvals, and of trust anchors, where those of the
 * cluster do, what most HSMs say counts, or else the first: one admin may have told an HSM alone
 * that missed the quorum. left_out, which may be NULL: names of users who are not in it as some HSM
 * has them for that reason, or for want of room.
 */
MUST_CHECK int partition_gather(const struct partition *members, size_t count,
    struct partition *into, struct bytes *left_out, struct error *err);
/* The names that partition_gather would put in left_out. It writes nothing. */
MUST_CHECK int partition_find_left_out(
    const struct partition *members, size_t count, struct bytes *left_out, struct error *err);
/* Which of them is to be the first: the first that wants approvals wherever any does. */
size_t partition_first_guarded(const struct partition *members, size_t count);
/*
 * fill.c: has a new HSM hold what lists of another one show. What hardware and mode allow holds as
 * for any HSM; nobody is asked for permission, and nothing is logged.
 */

/* In the place of the users that it has. ERR_USER_LIMIT. */
MUST_CHECK int partition_fill_users(
    struct partition *partition, const struct user_row *users, size_t count, struct error *err);
MUST_CHECK int partition_fill_quorum(
    struct partition *partition, const unsigned values[QUORUM_VALUES], struct error *err);
/* Errors as partition_anchor_register. */
MUST_CHECK int partition_fill_anchor(
    struct partition *partition, unsigned reference, const char *pem, struct error *err);
/* Under its reference, and with the lineage of the partition. Errors as partition_key_insert. */
MUST_CHECK int partition_fill_key(
    struct partition *partition, struct key_object *key, struct error *err);

/* What an HSM does that notices tampering: it holds nothing any more. */
MUST_CHECK int partition_zeroise(struct store *store, int64_t id, struct error *err);
MUST_CHECK int partition_remove(struct store *store, int64_t id, struct error *err);

/* user/user.c */

MUST_CHECK int partition_user_list(
    const struct partition *partition, struct user_row **users, size_t *count, struct error *err);
bool partition_user_is_locked(const struct user_row *user);
/* The first admin's password; leaves EVENT_ACTIVATED. ERR_ALREADY_ACTIVATED. */
MUST_CHECK int partition_activate(
    struct partition *partition, const struct password_verifier *verifier, struct error *err);
/* Whether that has happened, as the HSM itself knows it. */
MUST_CHECK int partition_is_activated(
    const struct partition *partition, bool *is_activated, struct error *err);
/*
 * Whoever may not: the refusals of permission.c, then those of partition_approve, which approval is
 * for; NULL where there is none.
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

/* user/public-key.c: public keys of users, for a second factor and for quorum */

/* Whether users may register it: ERR_PUBLIC_KEY_KIND unless it is RSA of 2048 bits. */
MUST_CHECK int partition_check_user_key(const void *public_key, size_t len, struct error *err);

/* Asks anew: what is to be signed, by whoever logs in or registers a key over this connection. */
MUST_CHECK int partition_ask(const struct partition *partition, struct partition_session *session,
    unsigned char challenge[MFA_CHALLENGE_LEN], struct error *err);
struct mfa_request {
	const struct password_verifier *verifier;
	const void *public_key; /* SubjectPublicKeyInfo; NULL: the second factor is taken away */
	size_t public_key_len;
	const struct bytes *signature; /* of the challenge, by its private half */
	bool change_quorum;
};
/* ERR_USER_UNKNOWN, ERR_USER_LOGGED_IN, ERR_QUORUM_PROOF, ERR_MFA_KEY. */
MUST_CHECK int partition_user_change_mfa(struct partition *partition,
    struct partition_session *session, const char *name, enum user_role role,
    const struct mfa_request *request, const struct quorum_approval *approval, struct error *err);
/* The session's own user. digest: what the private half has signed. ERR_QUORUM_PROOF, ERR_MFA_KEY.
 */
MUST_CHECK int partition_user_register(struct partition *partition,
    const struct partition_session *session, const void *public_key, size_t public_key_len,
    const unsigned char digest[32], const struct bytes *signature, struct error *err);

/* user/account.c: see hsm_user_create, hsm_user_change_password and hsm_user_register. */

typedef int partition_account_fn(struct partition *partition, struct partition_session *session,
    const char *name, enum user_role role, const struct mfa_request *request,
    const struct quorum_approval *approval, struct error *err);
partition_account_fn partition_account_create, partition_account_change;
MUST_CHECK int partition_account_may_register(const struct partition *partition,
    const struct partition_session *session, const char *name, enum user_role role,
    struct error *err);

/* user/replicate.c: users move between clones of one HSM */

struct user_copy {
	struct user_row row;
	unsigned char lineage[16];
	enum hsm_type type; /* of the HSM that it comes from */
};
/* ERR_USER_UNKNOWN. */
MUST_CHECK int partition_user_extract(const struct partition *partition,
    const struct partition_session *session, const char *name, enum user_role role,
    struct user_copy *copy, struct error *err);
/* Writes down that the copy has left the HSM. */
MUST_CHECK int partition_user_extracted(struct partition *partition,
    const struct partition_session *session, const struct user_copy *copy, struct error *err);
/* The salt and the cost of a user's password, without the hash. The cost is 0 if there is none. */
MUST_CHECK int partition_user_salt(const struct partition *partition, const char *name,
    enum user_role role, struct password_verifier *parameters, struct error *err);
/* Whether two HSMs agree on what user list shows of a user: role, lock, MFA and quorum. */
bool partition_user_consistent(const struct user_copy *a, const struct user_copy *b);
/* Whether they also have the same record of the password. */
bool partition_user_equal(const struct user_copy *a, const struct user_copy *b);
/*
 * ERR_CLUSTERS_UNRELATED, ERR_POLICY from a newer HSM type, ERR_USER_EXISTS with anything but the
 * failures that differs, ERR_USER_LIMIT; ERR_QUORUM_REQUIRED for a new user where users are made by
 * quorum, since nothing approves a copy. *is_locked: whether the user is locked here.
 */
MUST_CHECK int partition_user_insert(struct partition *partition,
    const struct partition_session *session, const struct user_copy *copy, bool *is_locked,
    struct error *err);

/* quorum/quorum.c: values and tokens */

/* Whether the user can approve what admins do. */
bool partition_user_approves(const struct user_row *user);
/* ERR_POLICY for the cluster service of hsm1.medium, ERR_QUORUM_VALUE. */
MUST_CHECK int partition_quorum_set_value(struct partition *partition,
    const struct partition_session *session, enum quorum_service service, unsigned value,
    const struct quorum_approval *approval, struct error *err);
/* Before a token for an admin's service whose value is 1 on every HSM. ERR_QUORUM_OFF. */
MUST_CHECK int partition_check_unneeded_token(const struct partition *partition,
    const struct partition_session *session, enum quorum_service service, struct error *err);
/*
 * A token for the session, of a key (handle) if the service is about one. What is to be signed of
 * it is written to record. ERR_QUORUM_TOKEN_EXISTS, ERR_QUORUM_TOKEN_LIMIT.
 */
MUST_CHECK int partition_token_generate(struct partition *partition,
    const struct partition_session *session, enum quorum_service service, uint64_t handle,
    unsigned char record[TOKEN_RECORD_LEN], struct error *err);
/* Those that can still be used, of all users, in the order in which they were made. *rows is for
 * free(). */
MUST_CHECK int partition_token_list(const struct partition *partition,
    const struct partition_session *session, struct token_row **rows, size_t *count,
    struct error *err);
/* How many approvals the token's service, or key, takes; and microseconds that are left of it. */
MUST_CHECK int partition_token_required(const struct partition *partition,
    const struct token_row *row, unsigned *required, struct error *err);
int64_t partition_token_left(const struct partition *partition, const struct token_row *row);
MUST_CHECK int partition_token_delete(struct partition *partition,
    const struct partition_session *session, bool all, struct error *err);
/* What a record says of itself; false for one that no HSM can have written. */
bool partition_record_read(
    const unsigned char record[TOKEN_RECORD_LEN], enum quorum_service *service, uint64_t *handle);
/* Whether a user of this role may register a public key. */
MUST_CHECK int partition_may_register(
    const struct partition *partition, const struct partition_session *session, struct error *err);
/* Takes back a token that this session has just made. */
MUST_CHECK int partition_token_withdraw(struct partition *partition,
    const struct partition_session *session, const unsigned char record[TOKEN_RECORD_LEN],
    struct error *err);
/* Uses up the session's token that approval holds, if it has one here, whether or not the request
 * had to be approved. */
MUST_CHECK int partition_spend(struct partition *partition, const struct partition_session *session,
    const struct quorum_approval *approval, struct error *err);

/*
 * audit.c: writes down which approvals HSMs have refused since the last call. Outside of
 * transactions: those of the refused requests are undone.
 */
MUST_CHECK int partition_write_refusals(struct store *store, struct error *err);

/* mtls.c. ERR_POLICY on hsm1.medium, except for partition_admit. */

/*
 * Whether the HSM takes a connection with this chain of certificates (PEM), or with none (NULL):
 * ERR_CERTIFICATE_INVALID with the reason when it does not. *mtls: whether the chain counted.
 */
MUST_CHECK int partition_admit(
    const struct partition *partition, const char *chain, bool *mtls, struct error *err);
/*
 * Whether a connection that was made with this chain goes on, though partition_admit would not take
 * it any more: where no certificate is a must, it may have expired since.
 */
MUST_CHECK int partition_admits_still(
    const struct partition *partition, const char *chain, bool *still, struct error *err);
/* *anchors is for anchor_rows_free. */
MUST_CHECK int partition_anchor_list(const struct partition *partition, struct anchor_row **anchors,
    size_t *count, struct error *err);
/* ERR_MTLS_INVALID, ERR_MTLS_OVERSIZED, ERR_MTLS_EXISTS, ERR_MTLS_LIMIT. */
MUST_CHECK int partition_anchor_register(struct partition *partition,
    const struct partition_session *session, unsigned reference, const char *pem,
    const struct quorum_approval *approval, struct error *err);
/* ERR_MTLS_UNKNOWN. */
MUST_CHECK int partition_anchor_deregister(struct partition *partition,
    const struct partition_session *session, unsigned reference,
    const struct quorum_approval *approval, struct error *err);
MUST_CHECK int partition_mtls_get_level(const struct partition *partition,
    const struct partition_session *session, enum mtls_level *level, struct error *err);
/* ERR_MTLS_ADMIN, ERR_MTLS_CONNECTION. */
MUST_CHECK int partition_mtls_set_level(struct partition *partition,
    const struct partition_session *session, enum mtls_level level,
    const struct quorum_approval *approval, struct error *err);

/* user/login.c */

/* scrypt's N for new passwords: what the setting password-cost says, standard unless it says fast.
 */
#define PASSWORD_COST_STANDARD 16384
#define PASSWORD_COST_FAST 1024
MUST_CHECK int partition_password_cost(struct store *store, uint64_t *cost, struct error *err);

/*
 * With what salt and cost the user's password is to be hashed; for a user that does not exist,
 * values that look the same.
 */
MUST_CHECK int partition_login_parameters(const struct partition *partition, const char *name,
    enum user_role role, struct password_verifier *parameters, struct error *err);
/*
 * Logs in, or counts a failure: the part is to be kept in either case. The text is the same for a
 * wrong password, a wrong signature, a locked user and a user that does not exist: ERR_CREDENTIALS,
 * ERR_USER_LOCKED, ERR_NOT_ACTIVATED. ERR_LOGIN_STALE, and nothing is counted, when the password
 * was hashed with parameters that are no longer the user's. signature: of the session's challenge,
 * for users with a second factor; without one (NULL) they are refused, whatever the password:
 * ERR_MFA_REQUIRED, and nothing is counted.
 */
MUST_CHECK int partition_login(struct partition *partition, const char *name, enum user_role role,
    const struct password_verifier *offered, const struct bytes *signature,
    struct partition_session *session, struct error *err);
MUST_CHECK int partition_logout(
    struct partition *partition, struct partition_session *session, struct error *err);
/*
 * Before a login: ends the sessions whose processes are gone, and those that this process lost
 * without a logout.
 */
MUST_CHECK int partition_close_abandoned(const struct partition *partition, struct error *err);

/*
 * Whether the HSM still knows the login: a session whose row is gone, with its user or otherwise,
 * is ended here.
 */
MUST_CHECK int partition_session_check(
    const struct partition *partition, struct partition_session *session, struct error *err);

/* key/key.c: finding */

/* Keys that the session sees and the filter matches, ascending; session keys have version 0. */
MUST_CHECK int partition_key_find(const struct partition *partition,
    const struct partition_session *session, const struct key_filter *filter, struct key_ref **refs,
    size_t *count, struct error *err);
/* A key that the session sees; ERR_KEY_NOT_SINGLE "0" when there is none. Wiped by key_object_done.
 */
MUST_CHECK int partition_key_load(const struct partition *partition,
    const struct partition_session *session, uint64_t handle, struct key_object *key,
    struct error *err);
/* The same, for who wants to have its public half outside. */
MUST_CHECK int partition_key_load_public(const struct partition *partition,
    const struct partition_session *session, uint64_t handle, struct key_object *key,
    struct error *err);
/* Announces what partition_key_insert will read, so that a shared estate answers it all at once. */
void partition_expect_key(
    const struct partition *partition, const struct partition_session *session, uint64_t handle);
/* Lets the store keep those answers. A key on another HSM would void them before they are used. */
MUST_CHECK int partition_read_ahead(const struct partition *partition, struct error *err);
/* Announces partition_session_check. */
void partition_expect_session(
    const struct partition *partition, const struct partition_session *session);
MUST_CHECK int partition_handle_is_free(const struct partition *partition,
    const struct partition_session *session, uint64_t handle, bool *is_free, struct error *err);

/* key/make.c */

/* One key to make: a secret key, or one half of a pair. */
struct key_kind {
	struct key_spec spec;
	enum key_class class;
	bool is_complete; /* otherwise 0 in the spec means "not known yet" */
};
/*
 * Fills the object that a command asks for, except for its material and handle: type, class, label,
 * attributes by the rules of creation, owner, sharees. Checks who asks (ERR_CRYPTO_USER_REQUIRED),
 * the policy and limits of HSM type and mode (ERR_POLICY, ERR_KEY_SIZE, ERR_PUBLIC_EXPONENT), the
 * template (ERR_KEY_LABEL, ERR_ATTRIBUTE_TOKEN, ERR_ATTRIBUTE_VALUE), and the sharees, with the
 * errors of partition_key_share. Nothing is left in *key on failure.
 */
MUST_CHECK int partition_key_prepare(const struct partition *partition,
    const struct partition_session *session, enum key_origin origin, const struct key_kind *kind,
    const struct key_template *template, struct key_object *key, struct error *err);
/*
 * ERR_KEY_LIMIT when the HSM has no room for so many more keys. The session keys of every login
 * that lives take room.
 */
MUST_CHECK int partition_check_room(const struct partition *partition,
    const struct partition_session *session, const struct key_counts *more, struct error *err);
/* Whether the session has reserved room for so many more session keys. */
bool partition_has_reserved(const struct partition *partition,
    const struct partition_session *session, const struct key_counts *more);
/* Gives back the room that the session has reserved and does not use. */
MUST_CHECK int partition_release_room(
    const struct partition *partition, struct partition_session *session, struct error *err);
/* Whether making and destroying this key is logged. */
bool partition_logs_key(const struct partition *partition, const struct key_view *key);
/*
 * Session keys that are not logged have consecutive handles with this bit, which random ones lack.
 * They fit in 32 bits, because earlier PKCS #11 libraries take larger ones for certificates.
 */
#define HANDLE_COUNTED 0x80000000U
/* ERR_KEY_ID_TAKEN if a prepared key needs a unique id, and another key than its other half has it.
 */
MUST_CHECK int partition_check_id(const struct partition *partition,
    const struct partition_session *session, const struct key_object *key, struct error *err);
/* How a key comes into an HSM, for its audit log. */
enum key_arrival { KEY_MADE_HERE, KEY_COPIED_HERE };
/*
 * Takes the key whole: as a token key, or (token false) into the session. Policy, limits, people
 * and room are checked here again, for the key as it is. ERR_KEY_EXISTS when the handle is taken.
 */
MUST_CHECK int partition_key_insert(struct partition *partition, struct partition_session *session,
    const struct key_object *key, enum key_arrival arrival, struct error *err);

/*
 * key/change.c: of a key that the session sees (ERR_KEY_NOT_SINGLE "0") and owns
 * (ERR_KEY_NOT_OWNER), looked at in that order.
 */

/*
 * ERR_KEY_NOT_MODIFIABLE, then ERR_ATTRIBUTE_VALUE or ERR_KEY_LABEL. An admin sets trusted of any
 * key.
 */
MUST_CHECK int partition_key_set_attribute(struct partition *partition,
    struct partition_session *session, uint64_t handle, const struct attribute_value *value,
    const struct quorum_approval *approval, struct error *err);
/*
 * Sets token: takes a session key out of its session, as the token key that every HSM of the
 * cluster is to insert (*promoted, for key_object_done). ERR_ATTRIBUTE_VALUE for any other key and
 * for token=false, ERR_KEY_NOT_MODIFIABLE.
 */
MUST_CHECK int partition_key_promote(struct partition *partition, struct partition_session *session,
    uint64_t handle, const struct attribute_value *value, struct key_object *promoted,
    struct error *err);
/*
 * In this order: the refusals of partition_approve, ERR_SHARE_PUBLIC, ERR_SHARE_ROLE,
 * ERR_KEY_SESSION, ERR_SHARE_SELF, ERR_USER_UNKNOWN, ERR_SHARE_TWICE.
 */
MUST_CHECK int partition_key_share(struct partition *partition, struct partition_session *session,
    uint64_t handle, const char *username, enum user_role role,
    const struct quorum_approval *approval, struct error *err);
/*
 * The same, then ERR_SHARE_ROLE, ERR_SHARE_NOT_SHARED, and ERR_QUORUM_VALUE when fewer users would
 * be left than the key's quorum wants.
 */
MUST_CHECK int partition_key_unshare(struct partition *partition, struct partition_session *session,
    uint64_t handle, const char *username, enum user_role role,
    const struct quorum_approval *approval, struct error *err);
/* ERR_KEY_NOT_DESTROYABLE. */
MUST_CHECK int partition_key_delete(struct partition *partition, struct partition_session *session,
    uint64_t handle, struct error *err);
/*
 * Writes down that session keys end with their session, destroyable or not, and gives back their
 * room. It skips handles that the session lacks. The caller removes the keys after the commit.
 */
MUST_CHECK int partition_keys_end(struct partition *partition, struct partition_session *session,
    const uint64_t *handles, size_t count, struct error *err);

/* key/wrap.c: keys leave and enter under other keys */

/*
 * wrapped, filled on success only: data is appended to, iv is set where the mechanism has one.
 * In this order: ERR_CRYPTO_USER_REQUIRED, ERR_POLICY; of the payload ERR_KEY_NOT_SINGLE "0",
 * ERR_KEY_TYPE_MISMATCH, ERR_KEY_NOT_OWNER, ERR_KEY_NOT_EXTRACTABLE, the refusals of
 * partition_approve; of the wrapping key ERR_KEY_NOT_SINGLE "0", ERR_KEY_TYPE_MISMATCH,
 * ERR_KEY_NOT_PERMITTED, ERR_WRAP_TRUSTED, those of partition_approve; then what the mechanism says
 * of the payload's length: ERR_WRAP_TOO_LARGE, ERR_WRAP_LENGTH, ERR_WRAP_SHORT.
 * Nobody may have what was wrapped before partition_wrapped has succeeded.
 */
MUST_CHECK int partition_wrap(const struct partition *partition,
    const struct partition_session *session, const struct wrap_parameters *parameters,
    uint64_t payload, uint64_t wrapping, const struct wrap_approvals *approvals,
    struct wrapped_key *wrapped, struct error *err);
/* Both steps in one, for a caller that has nothing to do between them. */
MUST_CHECK int partition_wrap_at_once(struct partition *partition,
    const struct partition_session *session, const struct wrap_parameters *parameters,
    uint64_t payload, uint64_t wrapping, const struct wrap_approvals *approvals,
    struct wrapped_key *wrapped, struct error *err);
/*
 * Uses up the approvals of a wrapping, and writes down that the key has left. Refuses, as
 * partition_wrap does, what would not be allowed any more.
 */
MUST_CHECK int partition_wrapped(struct partition *partition,
    const struct partition_session *session, enum wrap_mechanism mechanism, uint64_t payload,
    uint64_t wrapping, const struct wrap_approvals *approvals, struct error *err);
/* See key_extract; in a write transaction. */
MUST_CHECK int partition_extract(struct partition *partition,
    const struct partition_session *session, uint64_t handle, struct secret *material,
    struct error *err);
/*
 * The material, checked to be a key of the type and class; it stays empty on failure. In this
 * order: ERR_CRYPTO_USER_REQUIRED, ERR_POLICY; of the unwrapping key ERR_KEY_NOT_SINGLE "0",
 * ERR_KEY_TYPE_MISMATCH, ERR_KEY_NOT_PERMITTED, the refusals of partition_approve;
 * ERR_UNWRAP_FAILED. Whether the HSM takes such a key is for partition_key_insert to say, and
 * partition_unwrapped has to be called when it does. template, which may be NULL, gets the
 * unwrapping key's template for what it unwraps: see key/conditions.h.
 */
MUST_CHECK int partition_unwrap(const struct partition *partition,
    const struct partition_session *session, const struct wrap_parameters *parameters,
    uint64_t unwrapping, enum key_type type, enum key_class class, const void *wrapped,
    size_t wrapped_len, const struct quorum_approval *approval, struct secret *material,
    struct bytes *template, struct error *err);
/* Uses up the approval of an unwrapping, and may write down what key it was done with. */
MUST_CHECK int partition_unwrapped(struct partition *partition,
    const struct partition_session *session, uint64_t unwrapping,
    const struct quorum_approval *approval, bool is_logged, struct error *err);
/* See key_wrap_data; in a write transaction. */
MUST_CHECK int partition_wrap_data(struct partition *partition,
    const struct partition_session *session, const struct data_wrapping *wrapping,
    const struct secret *in, struct secret *out, struct error *err);

/* inspect.c: for the lab, which sees into an HSM without a login. */

/* All token keys, in ascending order of handle. *refs is for free(). */
MUST_CHECK int partition_inspect_keys(
    const struct partition *partition, struct key_ref **refs, size_t *count, struct error *err);
/* ERR_KEY_NOT_SINGLE "0" when there is none. Wiped by key_object_done. */
MUST_CHECK int partition_inspect_key(
    const struct partition *partition, uint64_t handle, struct key_object *key, struct error *err);

/*
 * Whether a command about keys would work, asked beforehand: by the rules of the command itself,
 * and with its errors. Who may run it, and what it takes of approvals, is not asked.
 */

/* Session keys included; session is NULL where there is none of one's own. */
MUST_CHECK int partition_count_keys(const struct partition *partition,
    const struct partition_session *session, struct key_counts *counts, struct error *err);
/* partition_key_set_attribute, of the owner, or of an admin where it is for them. Changes key. */
MUST_CHECK int partition_apply_attribute(const struct partition *partition, struct key_object *key,
    const struct attribute_value *value, struct error *err);
/* Whether two HSMs that hold a token key agree on it, by key_object_equal. */
MUST_CHECK int partition_inspect_same_key(const struct partition *a, const struct partition *b,
    uint64_t handle, bool *same, struct error *err);
/* partition_key_share, except for who the user is. Changes key. ERR_SHARE_LIMIT. */
MUST_CHECK int partition_apply_share(
    struct key_object *key, const char *username, struct error *err);
/* partition_key_unshare. Changes key. */
MUST_CHECK int partition_apply_unshare(
    struct key_object *key, const char *username, struct error *err);
/* ERR_KEY_LIMIT when there is no room for more keys beside those that are present. */
MUST_CHECK int partition_check_limits(const struct partition *partition,
    const struct key_counts *present, const struct key_counts *more, struct error *err);
/* partition_wrap of a secret or private key, under a new wrapping key that is trusted or not. */
MUST_CHECK int partition_check_wrap(const struct partition *partition,
    enum wrap_mechanism mechanism, const struct key_object *payload, bool is_trusted,
    struct error *err);
/*
 * partition_key_prepare for unwrapping or importing a key like this one, with its attributes,
 * sharees and quorum values. The users need not exist yet.
 */
MUST_CHECK int partition_check_remake(
    const struct partition *partition, const struct key_view *key, struct error *err);
bool approval_holds_record(const struct quorum_approval *approval, const struct token_row *token);
/* Whether all signatures count. key may be NULL. *refused: the first that does not. */
MUST_CHECK int partition_check_signatures(const struct partition *partition,
    const struct key_object *key, const struct quorum_approval *approval,
    const struct approval_signature **refused, struct error *err);
/* Whether the user's signature counts for the key's quorum. */
bool partition_user_approves_key(const struct user_row *user, const struct key_object *key);
/* partition_key_delete. */
MUST_CHECK int partition_check_deletable(const struct key_object *key, struct error *err);
/*
 * partition_insert_masked, except for the owner and the sharees, who may be yet to come. The HSM is
 * as it will be by then.
 */
struct partition_outlook {
	struct key_counts keys; /* that it holds */
	bool is_free;           /* what stands under the key's reference has been deleted */
};
MUST_CHECK int partition_check_insertable(const struct partition *partition,
    const struct key_object *key, const struct partition_outlook *outlook, struct error *err);
/* Whether a user has room where there will be so many more than now, or fewer. ERR_USER_LIMIT. */
MUST_CHECK int partition_check_user_room(
    const struct partition *partition, int64_t more, struct error *err);
/* partition_user_insert, of a user who is new there, in the same way. */
MUST_CHECK int partition_check_user_insertable(const struct partition *partition,
    const struct user_copy *copy, int64_t more, struct error *err);

/*
 * key/replicate.c: masked objects, as clones exchange them. Extracting takes an admin or the
 * owner; inserting checks lineage, policy, owner, sharees, that the handle is free or holds the
 * same key and, of a key that is new here, what an older HSM type cannot have, and capacity.
 */
MUST_CHECK int partition_extract_masked(struct partition *partition,
    const struct partition_session *session, uint64_t handle, struct key_object *key,
    struct error *err);
MUST_CHECK int partition_insert_masked(struct partition *partition,
    struct partition_session *session, const struct key_object *key, struct error *err);
/* The same through a file: see key_mask and key_unmask. */
MUST_CHECK int partition_mask(struct partition *partition, const struct partition_session *session,
    uint64_t handle, struct bytes *masked, struct error *err);
MUST_CHECK int partition_unmask(struct partition *partition, struct partition_session *session,
    const struct bytes *masked, uint64_t handle, struct error *err);

/*
 * key/sign.c. In this order: ERR_CRYPTO_USER_REQUIRED, ERR_POLICY; of the key
 * ERR_KEY_NOT_SINGLE "0", ERR_KEY_TYPE_MISMATCH, ERR_KEY_NOT_PERMITTED; what is said below; then
 * the errors of crypto_sign and crypto_verify.
 */

/*
 * The refusals of partition_approve; what approves has to be given to partition_spend before the
 * signature is given to anybody. weak_hash: whether the client lets ECDSA sign with a hash that is
 * weaker than the key where the policy does not. ERR_MECHANISM when it does not: *key_strength, in
 * bits, tells how strong the key is.
 */
MUST_CHECK int partition_sign(const struct partition *partition,
    const struct partition_session *session, const struct sign_parameters *parameters,
    bool weak_hash, uint64_t handle, const void *data, size_t data_len,
    const struct quorum_approval *approval, struct bytes *signature, unsigned *key_strength,
    struct error *err);
/* The key for both, to be used later: see use.h. Errors as of these two. */
MUST_CHECK int partition_use(const struct partition *partition,
    const struct partition_session *session, const struct sign_parameters *parameters,
    bool weak_hash, enum key_purpose purpose, uint64_t handle, struct key_use **use,
    unsigned *key_strength, struct error *err);
/* The same for cipher.h. */
MUST_CHECK int partition_use_cipher(const struct partition *partition,
    const struct partition_session *session, enum cipher_mechanism mechanism,
    enum key_purpose purpose, uint64_t handle, struct key_use **use, struct error *err);
/* length bytes for a new secret key. Errors as crypto_derive, and of using the key. */
MUST_CHECK int partition_derive(const struct partition *partition,
    const struct partition_session *session, const struct derive_parameters *parameters,
    uint64_t handle, size_t length, struct secret *material, struct error *err);
/* ERR_KEY_NOT_PERMITTED for a key whose attributes do not allow it. */
MUST_CHECK int partition_check_use(
    enum key_purpose purpose, const struct key_view *key, struct error *err);
MUST_CHECK int partition_verify(const struct partition *partition,
    const struct partition_session *session, const struct sign_parameters *parameters,
    uint64_t handle, const void *data, size_t data_len, const void *signature, size_t signature_len,
    struct error *err);

/*
 * certificate.c: what applications keep beside their keys. Only the list asks whether the HSM type
 * has them: ERR_POLICY.
 */
MUST_CHECK int partition_certificate_list(const struct partition *partition,
    struct certificate **certificates, size_t *count, struct error *err);
MUST_CHECK int partition_certificate_put(
    struct partition *partition, const struct certificate *certificate, struct error *err);
MUST_CHECK int partition_certificate_remove(
    struct partition *partition, uint32_t reference, struct error *err);

#endif
