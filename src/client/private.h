/*
 * This header declares the internals of the client. A client has one connection for each configured
 * cluster, and a connection has one link for each reachable HSM.
 *
 * To read from the HSMs, call connection_begin_read(), use the links, and call
 * connection_end_read(). To change them, fill in a struct fan_out and call connection_fan_out(),
 * which sends the request to each HSM in one write transaction.
 *
 * Each transaction can rebuild the array of links, so don't keep a pointer to a link between
 * transactions. Do slow work, such as hashing passwords and generating keys, before the write
 * transaction begins.
 */
#ifndef LOCALHSM_CLIENT_PRIVATE_H
#define LOCALHSM_CLIENT_PRIVATE_H

#include "base/attributes.h"
#include "base/error.h"
#include "base/ports.h"
#include "base/secret.h"
#include "base/trial.h"
#include "localhsm/client.h"
#include "localhsm/config.h"
#include "partition/key/object.h"
#include "partition/partition.h"
#include "store/store.h"
#include "topology/topology.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The connection's state for one HSM. */
struct hsm_link {
	struct topology_hsm hsm;
	struct partition partition;
	/* session.role is ROLE_NONE if the client isn't logged in to this HSM. */
	struct partition_session session;
	bool login_tried; /* This HSM rejected the connection's credentials, so don't retry them. */
	bool wants_factor; /* The login was rejected because it didn't include MFA. */
	bool lacks_self;   /* The login was rejected because this HSM doesn't have the user. */
	bool lacks_user; /* This HSM doesn't have the user that the last request tried to change. */
	bool refused;    /* This HSM rejected the last request. */
	/*
	 * The client certificate expired after the connection was made. The connection stays open
	 * because the HSM doesn't require a certificate.
	 */
	bool outlived;
};

/* The reasons why a login or a change can fail to reach an HSM. */
enum miss { MISS_AWAY, MISS_JOINING, MISS_SECOND_FACTOR, MISS_LOGIN, MISS_USER, MISS_REFUSED };
struct absent_hsm {
	char hsm_id[RESOURCE_ID_MAX + 1];
	enum miss miss;
};

struct connection {
	struct client *client;
	size_t index; /* Index of the cluster in the configuration. */
	/*
	 * Set by hsm_connect() for a connection to one HSM. 'address' is NULL for a connection to a
	 * whole cluster.
	 */
	struct {
		const char *address, *ca_file;
		unsigned node;
	} single;
	char cluster_id[RESOURCE_ID_MAX + 1];
	enum hsm_type type;
	enum cluster_mode mode;
	/* The cluster certificate that was last verified, or NULL before the first verification. */
	char *verified_certificate;
	/* The client's certificate chain in PEM format, or NULL if none is configured. */
	char *client_certificate;
	struct hsm_link *links; /* The reachable HSMs. */
	size_t n_links;
	size_t n_hsms;             /* Number of HSMs in the cluster, including unreachable ones. */
	struct absent_hsm *absent; /* The HSMs that are unreachable or still joining. */
	size_t n_absent;
	/* The database state at the last refresh, used to detect changes. */
	struct store_mark seen;
	bool logs_only_changes;
	/*
	 * Number of HSMs that must accept a new key in Client SDK 3, or 0 for SDK 5. See
	 * key_await_hsms().
	 */
	uint64_t minimum_hsms;
	/*
	 * Counter for the handles of session keys that aren't logged. It is 0 until the first use.
	 */
	uint32_t handles;
	char username[USERNAME_MAX + 1];
	enum user_role role;
	/* Kept during the login, so that the client can log in to HSMs that join later. */
	struct secret password;
	/* The login used MFA, so the client can't log in to new HSMs automatically. */
	bool second_factor;
	/* The delay of a slow HSM has already been applied since the last client_connect(). */
	bool has_answered;
	/* Injected faults apply to this connection. Set by connection_request(). */
	bool meets_faults;
	/*
	 * The change that 'localhsm drill' is currently injecting a fault into, or NULL.
	 * 'missed_hsm' is set if that fault made an HSM unreachable.
	 */
	const struct trial_change *trial_change;
	bool missed_hsm;
	char *warning; /* The pending message for connection_take_warning(), or NULL. */
	/* The warning is about a login that the client will complete automatically. */
	bool warning_is_transient;
	char *last_warning; /* The previous warning, kept to suppress duplicates. Can be NULL. */
	/* Cached explanations of failed key searches. Allocated on first use. */
	struct absences *absences;
};

struct client {
	struct store *store;
	const struct config *config;
	const struct ports *ports;
	struct connection *connections; /* One for each cluster in the configuration. */
	size_t n_connections;
	const char *anchor; /* The CA certificate from client_trust(), or NULL. */
};

/* client.c */

/*
 * Updates the connection's list of HSMs, and drops the sessions of HSMs that are gone. Must be
 * called inside a transaction.
 */
MUST_CHECK int connection_refresh(struct connection *connection, struct error *err);

/*
 * Finds the configured cluster by its ID, or by an HSM address if no ID is configured. Must be
 * called inside a transaction.
 */
MUST_CHECK int connection_find_cluster(struct connection *connection,
    struct topology_cluster *cluster, bool *found, struct error *err);
/* Returns true if one of the configured addresses belongs to a reachable HSM. */
bool connection_address_answers(
    const struct connection *connection, const struct topology_cluster *cluster);

/* Frees the connection's resources, but not the struct itself. */
void connection_done(struct connection *connection);

/* sdk3/hsm.c */

/*
 * Works like connection_find_cluster() for a connection to a single HSM. The result contains only
 * that HSM.
 */
MUST_CHECK int connection_find_hsm(struct connection *connection, struct topology_cluster *cluster,
    bool *found, struct error *err);
/* Returns true if both connections go to the same cluster or to the same single HSM. */
bool connection_is_same(const struct connection *a, const struct connection *b);
/*
 * Returns the first HSM that the client is logged in to, or the first HSM if there is no login.
 * Must be called inside a transaction.
 */
struct hsm_link *connection_first_link(struct connection *connection);

/*
 * Error hints (connect-hints.c). Except for client_advise_refusal(), these functions must be called
 * outside a transaction.
 */

/* Adds a hint to a connection error that explains the cause and how to fix it. */
void connection_advise(struct connection *connection, struct error *err);
/* Adds a hint to a login error that explains the likely cause and who can fix it. */
void client_advise_login(
    struct connection *connection, const char *name, enum user_role role, struct error *err);
/*
 * Adds a hint with the reason why an HSM rejected a request. AWS's message says only that some HSMs
 * failed.
 */
void client_advise_refusal(const struct error *refusal, const char *hsm_id, struct error *err);
/*
 * Raises the error for a cluster that can't be selected. If 'cluster_id' is NULL, the error is
 * ERR_MANY_CLUSTERS. Otherwise, it is ERR_CLUSTER_UNKNOWN if the cluster exists but isn't
 * configured, and ERR_CLUSTER_NOWHERE if it doesn't exist.
 */
void client_refuse_choice(struct client *client, const char *cluster_id, struct error *err);

/* links.c */

/*
 * Rebuilds the links from the cluster's HSMs that are reachable and accept the client. An HSM that
 * was already linked keeps its session, unless its connection was lost.
 */
MUST_CHECK int connection_adopt_links(
    struct connection *connection, const struct topology_cluster *cluster, struct error *err);
/* Frees an array of links, including their sessions and session keys. */
void connection_links_free(struct hsm_link *links, size_t count);
/* Returns the first HSM that the client is logged in to, or NULL if there is none. */
struct hsm_link *connection_first_login(struct connection *connection);

/* request.c */

/*
 * Begins a read transaction, and refreshes the connection. The refresh is needed because HSMs and
 * logins can disappear while a command waits for input. It invalidates all pointers to links.
 *
 * On failure, no transaction is open. Returns ERR_HSM_DISCONNECTED if no HSM is reachable.
 */
MUST_CHECK int connection_begin_read(struct connection *connection, struct error *err);
/*
 * Works like connection_begin_read(), but uses store_begin_cached_read() if the 'logs' setting is
 * "changes".
 */
MUST_CHECK int connection_begin_cached_read(struct connection *connection, struct error *err);
void connection_end_read(struct connection *connection);

/* The advice to give the user when a request didn't reach every HSM. */
enum remedy {
	/*
	 * Use REMEDY_AGAIN for a persistent change, and REMEDY_NONE for a change that ends with the
	 * login.
	 */
	REMEDY_BY_DURABILITY,
	REMEDY_NONE, /* No warning is needed. */
	REMEDY_AGAIN,
	REMEDY_APPROVE_AGAIN, /* Repeat the command with a new quorum token. */
	REMEDY_KEYS_FOLLOW,
	REMEDY_REPLACE, /* The affected HSMs must be replaced. */
	REMEDY_LOGIN,   /* The request was a login. */
};

/*
 * A request that is sent to each HSM in turn, in one write transaction.
 *
 * An HSM that returns the error 'absent' or 'standing' doesn't fail the request, as long as another
 * HSM accepts it. Any other error fails the request. The changes on the other HSMs are then rolled
 * back, unless 'keep_partial' is set, strict mode is on, or the error came from an injected
 * 'refuses' fault.
 */
struct fan_out {
	/*
	 * Identify a persistent change for 'localhsm drill'. 'kind' is a name such as "key-delete".
	 * 'subject' is the affected username or key label, or NULL.
	 */
	const char *kind, *subject;
	/*
	 * An optional callback that runs inside the transaction, after the links are refreshed and
	 * before the first call of 'each'.
	 */
	int (*before)(struct connection *connection, struct fan_out *fan_out, struct error *err);
	int (*each)(struct hsm_link *link, void *context, struct error *err);
	void *context;
	/* The error which means that the HSM has nothing to do, or ERR_OK if there is none. */
	enum error_code absent;
	/*
	 * The error which means that the HSM already has the requested state. Tolerating it lets a
	 * repeated request repair the other HSMs.
	 */
	enum error_code standing;
	bool keep_partial;
	/*
	 * The request creates a key. With Client SDK 3, the key is kept only if at least
	 * 'minimum_hsms' HSMs accept it.
	 */
	bool makes_key;
	/* If any HSM rejects the request, roll it back everywhere, even in strict mode. */
	bool all_or_none;
	/*
	 * The error to return for an injected 'refuses' fault, or ERR_OK to use ERR_HSM_REFUSED.
	 * Its message must take two counts as arguments.
	 */
	enum error_code failed_on_some;
	/*
	 * Use STORE_NO_FLUSH for changes that end with the process, such as session keys. They
	 * don't need to survive a power failure.
	 */
	enum store_durability durability;
	/*
	 * True if the request might not need to write when the 'logs' setting is "changes". It is
	 * then tried in a cached read first, so the callbacks must be safe to run twice.
	 */
	bool may_skip_write;
	/* The 'before' callback can set this to send the request to only one HSM. */
	struct hsm_link *only;
	/*
	 * The quorum approvals for the request. They are consumed on every HSM, including those
	 * that were skipped or had nothing to do.
	 */
	const struct quorum_approval *approvals[2];
	/* The advice to give if the request doesn't reach every HSM. See reach.c. */
	enum remedy remedy;
	const char *meanwhile; /* An additional sentence for the warning, or NULL. */
	/* True if the error 'absent' means that the HSM is missing the user to be changed. */
	bool changes_user;
	/* Output: the number of HSMs that received and that accepted the request. */
	size_t asked, accepted;
	/* Output: the number of HSMs that rejected the request because of an injected fault. */
	size_t faulted;
	bool committed; /* Output: true if the accepted changes were committed. */
};
MUST_CHECK int connection_fan_out(
    struct connection *connection, struct fan_out *fan_out, struct error *err);
/* Works like connection_fan_out(), but bypasses the fault injection of 'localhsm drill'. */
MUST_CHECK int connection_send(
    struct connection *connection, struct fan_out *fan_out, struct error *err);

/* Warnings about HSMs that missed a request (reach.c) */

struct hsm_ids {
	char list[ERROR_HINT_MAX];
};
#define LINK_BIT(index) (UINT32_C(1) << (index))
/* Completes "ask ... admin", because admins can't repair their own login. */
#define ADMIN_FOR(role) ((role) == ROLE_ADMIN ? "another" : "an")
/*
 * Returns a comma-separated list of the HSM IDs whose link bits are set in 'mask'. If there are
 * none, returns the ID of the first unreachable or joining HSM.
 */
struct hsm_ids connection_name_hsms(const struct connection *connection, uint32_t mask);
/* Sets a warning if a successful change didn't reach every HSM. */
void connection_report_change(struct connection *connection, const struct fan_out *fan_out);
/* Sets a warning if a successful login didn't reach every HSM. */
void connection_report_login(struct connection *connection);
/*
 * Logs a warning, stores it for connection_take_warning(), and frees 'text'. Only the last warning
 * of a command is kept.
 */
void connection_warn(struct connection *connection, struct bytes *text);

/*
 * Records that a client has connected, which is a prerequisite for an in-place migration. Must be
 * called outside a transaction.
 */
void connection_record_use(const struct connection *connection);

/* fault.c */

/*
 * Returns ERR_ANSWER_LOST if an injected fault drops the response. Call this function after
 * committing a persistent change.
 */
MUST_CHECK int connection_receive_answer(struct connection *connection, struct error *err);

/*
 * Decrements the remaining count of the 'refuses' fault after it has rejected a change. Must be
 * called outside a transaction.
 */
void connection_count_refusal(struct connection *connection);

/*
 * Applies the fault that 'localhsm drill' chose for the current change to the newest reachable HSM.
 */
void connection_add_trial_fault(
    const struct connection *connection, struct topology_cluster *cluster);
/*
 * Reports a persistent change to 'localhsm drill', and sends the change with any fault that the
 * drill chooses.
 */
MUST_CHECK int connection_send_in_trial(
    struct connection *connection, struct fan_out *fan_out, struct error *err);

/*
 * Reports a read to 'localhsm drill', if it is running. Returns ERR_THROTTLED or
 * ERR_HSM_DISCONNECTED if the drill injects a fault.
 */
MUST_CHECK int connection_trial_read(
    struct connection *connection, const char *kind, struct error *err);
/*
 * Works like connection_trial_read() for a login. Logins need their own function because they
 * happen before connection_request() enables faults.
 */
MUST_CHECK int connection_trial_login(
    struct connection *connection, const char *username, struct error *err);
/* Calls connection_trial_read(), and then connection_begin_read(). */
MUST_CHECK int connection_begin_list(
    struct connection *connection, const char *kind, struct error *err);

/* Simulated delays (wait.c). These functions must be called outside a transaction. */

/* Returns true if the 'lag' setting is "realistic". Returns false if the setting can't be read. */
bool connection_has_lag(const struct connection *connection);
/*
 * Returns true if the slowest HSM has a 'slow' fault without an explicit delay. Such a fault delays
 * every access, even one that could use a cache.
 */
bool connection_is_slow(const struct connection *connection);
/*
 * Returns the explicit delay of the slowest HSM in milliseconds, or 0 if there is none.
 * connection_request() applies this delay.
 */
unsigned connection_chosen_delay(const struct connection *connection);
/*
 * Delays the response (see client-wait.h). Returns ERR_INTERRUPTED if a signal interrupts the wait.
 */
MUST_CHECK int connection_delay(
    const struct connection *connection, unsigned milliseconds, struct error *err);
/* Waits for the delay of the slowest HSM, if any. The delays of several slow HSMs don't add up. */
void connection_wait_for_slow(struct connection *connection);
/*
 * Waits for a slow HSM at most once per client_connect(), because one request can consist of
 * several transactions.
 */
void connection_answered(struct connection *connection);
/*
 * Returns true if the operation that returned 'rc' should be retried. With realistic delays
 * enabled, ERR_KEY_AVAILABILITY is retried for a limited time. Before returning true, this function
 * waits and clears 'err'. Initialize *waited to 0.
 */
bool connection_try_again(
    struct connection *connection, int rc, unsigned *waited, struct error *err);

/* user/login.c */

/* Reports the use of a password to 'localhsm drill', if it is running. */
void client_tell_trial(const struct client *client, enum password_use use,
    const struct secret *password, const struct password_verifier *verifier);
/* Hashes a new password with a random salt. Must be called outside a transaction. */
MUST_CHECK int client_verifier(struct client *client, const struct secret *password,
    struct password_verifier *verifier, struct error *err);
/*
 * Logs in to the HSMs that have joined since the login. An HSM that rejects the login isn't tried
 * again.
 */
MUST_CHECK int connection_login_joined(struct connection *connection, struct error *err);
/*
 * Discards the login without contacting the HSMs. They close the session after this process exits.
 */
void connection_forget_login(struct connection *connection);

/*
 * connection_login() logs in with a password. For an MFA login, 'proofs' contains the signed
 * challenges. Otherwise, it is NULL.
 */
struct token_proofs;
MUST_CHECK int connection_login(struct connection *connection, const char *username,
    enum user_role role, const struct secret *password, const struct token_proofs *proofs,
    struct error *err);
struct mfa_change;
/*
 * These two functions work like quorum_register() and mfa_change(), but take the contents of the
 * files instead of their paths.
 */
MUST_CHECK int connection_register(struct connection *connection, const struct bytes *public_key,
    const struct token_proofs *proofs, struct error *err);
MUST_CHECK int connection_change_mfa(struct connection *connection, const struct mfa_change *wanted,
    const struct bytes *public_key, const struct token_proofs *proofs, struct error *err);

/* The arguments of a request to create, change, or delete a user. */
struct user_request {
	char name[USERNAME_MAX + 1];
	enum user_role role;
	struct password_verifier verifier;
	const struct quorum_approval *approval;
	const struct user_password_change *change;
};
/*
 * Initializes a request, and validates and hashes the password unless it is NULL. On failure, the
 * request is wiped.
 */
MUST_CHECK int user_request_init(struct connection *connection, struct user_request *request,
    const char *username, enum user_role role, const struct secret *password, struct error *err);
/*
 * Converts one HSM's user record to its displayed form. 'is_full' means that every HSM has the
 * user.
 */
void user_view_of(const struct user_row *row, bool is_full, struct user_view *view);
/*
 * Updates the stored password if the logged-in user has changed their own. The client needs the new
 * password to log in to HSMs that join later.
 */
MUST_CHECK int connection_adopt_password(struct connection *connection, const char *username,
    enum user_role role, const struct secret *password, struct error *err);

/* key/absence.c */

/*
 * Raises ERR_KEY_NOT_SINGLE for a filter that matches no key, with the likely cause as the hint.
 * Must be called inside a transaction.
 */
int refuse_absent_key(
    struct connection *connection, const struct key_filter *filter, struct error *err);
void absences_free(struct absences *absences);

/* key/make.c */

/*
 * Chooses a random handle that is free on all HSMs. 'key' can be NULL. Must be called inside a
 * transaction.
 */
MUST_CHECK int make_handle(
    struct connection *connection, const struct key_view *key, uint64_t *handle, struct error *err);
/*
 * Releases the capacity reserved for session keys if the 'logs' setting has changed to "full". Must
 * be called outside a transaction.
 */
void connection_release_room(struct connection *connection);
/*
 * Checks that the HSM would accept the key, and fills in its attributes. Call this function before
 * generating the material, which can be slow.
 */
MUST_CHECK int make_prepare(struct connection *connection, enum key_origin origin,
    const struct key_kind *kind, const struct key_template *template, struct key_object *key,
    struct error *err);
/* The unwrapping key, and its quorum approval, for a key that is being unwrapped. */
struct unwrapping {
	uint64_t handle;
	const struct quorum_approval *approval;
};
/*
 * Moves the material into a key from make_prepare(), and stores the key in the HSMs. 'unwrapping'
 * is NULL unless the key was unwrapped.
 */
MUST_CHECK int make_finish(struct connection *connection, struct key_object *key,
    struct secret *material, struct bytes *public_material, const struct unwrapping *unwrapping,
    struct key_view *view, struct error *err);

/* key/select.c */

/* A key that matched a filter, and the HSMs that have it. */
struct selected_key {
	uint64_t handle;
	/* The key's version on the first HSM that has it, or 0 for a session key. */
	int64_t version;
	uint32_t holders; /* Bit n is set if link n has the key. */
	bool differs;     /* True if the HSMs have different versions of the key. */
};
struct selection {
	struct selected_key *keys;
	size_t count;
};
/* Returns true if a key must exist on two HSMs before it can be used. */
bool connection_checks_availability(const struct connection *connection);
/*
 * Returns ERR_KEY_AVAILABILITY if the key availability check is on and fewer than two HSMs are
 * reachable.
 */
MUST_CHECK int connection_check_availability(struct connection *connection, struct error *err);
/* Finds the keys that match the filter on any HSM. Must be called inside a transaction. */
MUST_CHECK int select_keys(struct connection *connection, const struct key_filter *filter,
    struct selection *selection, struct error *err);
void selection_done(struct selection *selection);
/* Returns ERR_KEY_AVAILABILITY if the key is on too few HSMs to be used. */
MUST_CHECK int check_usable(
    struct connection *connection, const struct selected_key *key, struct error *err);
/*
 * Finds the only key that matches the filter, without the availability check. Returns
 * ERR_KEY_NOT_SINGLE unless exactly one key matches.
 */
MUST_CHECK int select_single(struct connection *connection, const struct key_filter *filter,
    struct selected_key *key, struct error *err);
/* Works like select_single(), and also checks that the key is on enough HSMs to be used. */
MUST_CHECK int select_one(struct connection *connection, const struct key_filter *filter,
    struct selected_key *key, struct error *err);
/* Looks up a key by handle with select_one(), and chooses an HSM that has the key. */
MUST_CHECK int select_holder(
    struct connection *connection, uint64_t handle, struct hsm_link **link, struct error *err);
/* Works like select_one(), but uses a selection that select_keys() already made with 'filter'. */
MUST_CHECK int use_one(struct connection *connection, const struct key_filter *filter,
    const struct selection *selection, struct selected_key *key, struct error *err);
/*
 * Begins a read transaction, finds the key with select_one(), and chooses an HSM that has the key.
 * On success, the caller must call connection_end_read(). On failure, no transaction is open.
 */
MUST_CHECK int begin_use_one(struct connection *connection, const struct key_filter *filter,
    struct selected_key *key, struct hsm_link **link, struct error *err);
/* Returns the first HSM that has the key. */
struct hsm_link *holder_of(struct connection *connection, const struct selected_key *key);
/*
 * Chooses a random HSM that has both keys, or returns NULL if there is none. For an operation with
 * one key, pass that key twice.
 */
struct hsm_link *serving_holder(
    struct connection *connection, const struct selected_key *a, const struct selected_key *b);
size_t count_holders(const struct selected_key *key);
/*
 * Finds all HSMs that have the key, including those on which its attributes didn't match the
 * filter.
 */
MUST_CHECK int select_all_holders(struct connection *connection, const struct selected_key *key,
    struct selected_key *all, struct error *err);
/*
 * Loads a key like load_selected(), and checks that the user is allowed to export its public key.
 */
MUST_CHECK int load_selected_public(struct connection *connection, const struct selected_key *key,
    struct key_object *object, struct error *err);
MUST_CHECK int load_selected(struct connection *connection, const struct selected_key *key,
    struct key_object *object, struct error *err);

/* key/sign.c */

/*
 * key_use_open() opens a key for use_cache_open(). It sets *differs if the key is inconsistent
 * between HSMs, so that another HSM might give a different result.
 */
struct key_use;
struct key_wanted;
MUST_CHECK int key_use_open(struct connection *connection, const struct key_wanted *wanted,
    struct key_use **use, bool *differs, struct error *err);

/* coverage.c */

/* Sets the coverage fields of a key that is identical on all HSMs that have it. */
void set_coverage(struct key_view *view, bool is_everywhere);
/*
 * Loads a key for display. The result lists the shared users from all HSMs, and marks the
 * attributes that are inconsistent.
 */
MUST_CHECK int load_with_coverage(struct connection *connection, const struct selected_key *key,
    struct key_object *object, struct error *err);
/* Returns ERR_KEY_NOT_SYNCHRONIZED if a token key is missing on an HSM or differs between HSMs. */
MUST_CHECK int check_synchronized(
    const struct connection *connection, const struct selected_key *key, struct error *err);

#endif
