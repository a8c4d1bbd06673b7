/* Inside the client: connections, their links to HSMs, and how a request goes to each of them. */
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

/* One HSM as a connection knows it. */
struct hsm_link {
	struct topology_hsm hsm;
	struct partition partition;
	struct partition_session session; /* role ROLE_NONE: not logged in to this HSM */
	bool login_tried;  /* a login with the connection's credentials was refused here */
	bool wants_factor; /* because the user's second factor was not given with them */
	bool lacks_self;   /* because it does not have that user */
	bool lacks_user;   /* the user whom the last request was to change is missing here */
	bool refused;      /* it refused the last request */
	/* The certificate that the connection was made with has expired since, and is not needed.
	 */
	bool outlived;
};

/* Why a login or a change has not come to an HSM. */
enum miss { MISS_AWAY, MISS_JOINING, MISS_SECOND_FACTOR, MISS_LOGIN, MISS_USER, MISS_REFUSED };
struct absent_hsm {
	char hsm_id[RESOURCE_ID_MAX + 1];
	enum miss miss;
};

struct connection {
	struct client *client;
	size_t index; /* in the configuration */
	/* See hsm_connect. address is NULL in a connection to a whole cluster. */
	struct {
		const char *address, *ca_file;
		unsigned node;
	} single;
	char cluster_id[RESOURCE_ID_MAX + 1];
	enum hsm_type type;
	enum cluster_mode mode;
	char *verified_certificate; /* the cluster certificate that was checked; NULL: none yet */
	/* PEM of the client's own certificate and what signed it; NULL: none is configured. */
	char *client_certificate;
	struct hsm_link *links; /* HSMs that answer */
	size_t n_links;
	size_t n_hsms;             /* of the cluster, those too that do not answer */
	struct absent_hsm *absent; /* HSMs that do not answer, or are still joining */
	size_t n_absent;
	struct store_mark seen; /* the estate as it was when all this was looked up */
	bool logs_only_changes;
	uint64_t
	    minimum_hsms; /* for a new key of Client SDK 3: see key_await_hsms. 0: it is SDK 5 */
	uint32_t handles; /* see count_handle; 0: it has given none */
	char username[USERNAME_MAX + 1];
	enum user_role role;
	struct secret password; /* kept while logged in, for HSMs that join */
	bool second_factor;     /* the login had one, which HSMs that join do not get */
	bool has_answered;      /* what the client asked since it connected, it has waited for */
	bool meets_faults;      /* it serves a front end: see connection_request */
	/* In a trial of the drill: the change that is under way, or NULL; an HSM was away for it.
	 */
	const struct trial_change *trial_change;
	bool missed_hsm;
	char *warning;             /* what has not come to every HSM since; NULL: nothing */
	bool warning_passes;       /* it is about a login that comes to the others by itself */
	char *last_warning;        /* the last warning that needs no repeating; NULL: none */
	struct absences *absences; /* NULL until a key is not found */
};

struct client {
	struct store *store;
	const struct config *config;
	const struct ports *ports;
	struct connection *connections; /* one for each cluster of the configuration */
	size_t n_connections;
	const char *anchor; /* see client_trust; or NULL */
};

/* client.c */

/* Looks which HSMs there are, inside a transaction. Sessions of HSMs that went away are dropped. */
MUST_CHECK int connection_refresh(struct connection *connection, struct error *err);

/* The cluster that the configuration means, by its id or else by an address; within a transaction.
 */
MUST_CHECK int connection_find_cluster(struct connection *connection,
    struct topology_cluster *cluster, bool *found, struct error *err);
/* Whether an HSM that can be reached has one of the configured addresses. */
bool connection_address_answers(
    const struct connection *connection, const struct topology_cluster *cluster);

/* Frees what the connection holds. */
void connection_done(struct connection *connection);

/* sdk3/hsm.c */

/* connection_find_cluster for a connection to a single HSM: the cluster has no other. */
MUST_CHECK int connection_find_hsm(struct connection *connection, struct topology_cluster *cluster,
    bool *found, struct error *err);
/* Whether both lead to the same HSMs. */
bool connection_is_same(const struct connection *a, const struct connection *b);
/* The first HSM that is logged in to, or else the first. Inside a transaction. */
struct hsm_link *connection_first_link(struct connection *connection);

/* connect-hints.c: none of them inside a transaction */

/* Adds to the error of a connection that did not come about what helps in this situation. */
void connection_advise(struct connection *connection, struct error *err);
/* Says why a login was refused, as far as that can be seen without one, and who can help. */
void client_advise_login(
    struct connection *connection, const char *name, enum user_role role, struct error *err);
/* Hints at why an HSM refused, where the service's text tells only that some did. */
void client_advise_refusal(const struct error *refusal, const char *hsm_id, struct error *err);
/*
 * Refuses where the configuration has several clusters and cluster_id is NULL, or has none of that
 * id. ERR_MANY_CLUSTERS, ERR_CLUSTER_UNKNOWN, ERR_CLUSTER_NOWHERE.
 */
void client_refuse_choice(struct client *client, const char *cluster_id, struct error *err);

/* links.c */

/*
 * The HSMs of the cluster that can be reached and take the client. What is known of those that were
 * there before stays, unless their connection was lost.
 */
MUST_CHECK int connection_adopt_links(
    struct connection *connection, const struct topology_cluster *cluster, struct error *err);
/* With their sessions and what these hold. */
void connection_links_free(struct hsm_link *links, size_t count);
/* The first HSM that is logged in to; NULL: none. */
struct hsm_link *connection_first_login(struct connection *connection);

/* request.c */

/*
 * Begins a read transaction with the connection refreshed in it: since its command connected, it
 * may have waited long for its input, and HSMs may have gone and logins with them. No transaction
 * is open on failure. Pointers to links from before are stale. ERR_HSM_DISCONNECTED.
 */
MUST_CHECK int connection_begin_read(struct connection *connection, struct error *err);
/* The same with store_begin_cached_read, if only changes are logged. */
MUST_CHECK int connection_begin_cached_read(struct connection *connection, struct error *err);
void connection_end_read(struct connection *connection);

/* What helps where a request has not come to every HSM. */
enum remedy {
	REMEDY_BY_DURABILITY, /* REMEDY_AGAIN for what lasts, REMEDY_NONE for what dies with a login
			       */
	REMEDY_NONE,          /* there is nothing to miss */
	REMEDY_AGAIN,
	REMEDY_APPROVE_AGAIN, /* the same of a request that takes approvals */
	REMEDY_KEYS_FOLLOW,
	REMEDY_REPLACE, /* nothing but another HSM */
	REMEDY_LOGIN,   /* it was a login */
};

/*
 * One request to each HSM in turn, in one write transaction.
 * An answer of `absent` (an error code) is no failure while another HSM accepts: the thing asked
 * for is missing, or is there already, on that HSM. Any other refusal fails the request. What the
 * other HSMs accepted stays with keep_partial, in strict mode, and after the fault refuses.
 * Otherwise it is undone.
 */
struct fan_out {
	/* For the drill: the kind of a lasting change, as one word, and a name or label, or NULL.
	 */
	const char *kind, *subject;
	/* Inside the transaction, when it is known which HSMs there are; or NULL. */
	int (*before)(struct connection *connection, struct fan_out *fan_out, struct error *err);
	int (*each)(struct hsm_link *link, void *context, struct error *err);
	void *context;
	enum error_code absent; /* ERR_OK: none */
	/* The same for what is on that HSM as it was asked for; a repeated request repairs others.
	 */
	enum error_code standing;
	bool keep_partial;
	bool makes_key; /* with Client SDK 3 it succeeds on the minimum of HSMs, or stays on none */
	bool all_or_none; /* a refusal undoes it everywhere, in strict mode too */
	/* The error for the fault refuses, which takes two counts. ERR_OK: ERR_HSM_REFUSED. */
	enum error_code failed_on_some;
	/* STORE_NO_FLUSH for what dies with the process: it has nothing to lose with the machine.
	 */
	enum store_durability durability;
	/*
	 * It may need no write, if only changes are logged. It is then tried in a cached read
	 * first, and must work when it is tried again.
	 */
	bool may_skip_write;
	struct hsm_link *only; /* for before to set: the one HSM to ask; NULL: all of them */
	/* What approved the request: used up on HSMs that were not asked, or had nothing to do. */
	const struct quorum_approval *approvals[2];
	/* What a person is told where it has not come to every HSM: see reach.c. */
	enum remedy remedy;
	const char *meanwhile;  /* what this means until then, a sentence; or NULL */
	bool changes_user;      /* absent: the HSM does not have the user who was to change */
	size_t asked, accepted; /* outputs */
	size_t faulted;         /* output: HSMs that refused because of their fault */
	bool committed;         /* output: what was accepted is there */
};
MUST_CHECK int connection_fan_out(
    struct connection *connection, struct fan_out *fan_out, struct error *err);
/* The same, without a look at whether a drill is running. */
MUST_CHECK int connection_send(
    struct connection *connection, struct fan_out *fan_out, struct error *err);

/* reach.c: for connection_take_warning, and the log */

struct hsm_ids {
	char list[ERROR_HINT_MAX];
};
#define LINK_BIT(index) (UINT32_C(1) << (index))
#define ADMIN_FOR(role) ((role) == ROLE_ADMIN ? "another" : "an") /* who repairs a login */
/* The ids of the HSMs whose links are in the mask; without any, that of an absent HSM. */
struct hsm_ids connection_name_hsms(const struct connection *connection, uint32_t mask);
/* Which HSMs a request that was accepted has not come to. */
void connection_report_change(struct connection *connection, const struct fan_out *fan_out);
/* The same of a login. */
void connection_report_login(struct connection *connection);
/* Any other warning; text is done. One command has one warning, the last. */
void connection_warn(struct connection *connection, struct bytes *text);

/* hsm-info.c: records that a client has connected, for a migration. Outside of transactions. */
void connection_record_use(const struct connection *connection);

/* fault.c */

/* After a lasting change was committed: ERR_ANSWER_LOST, if a fault says so. */
MUST_CHECK int connection_receive_answer(struct connection *connection, struct error *err);

/* After a change that met the fault refuses, outside of transactions. */
void connection_count_refusal(struct connection *connection);

/* Gives the newest HSM that answers the fault of a trial, for the change that is under way. */
void connection_add_trial_fault(
    const struct connection *connection, struct topology_cluster *cluster);
/* Counts a lasting change of a front end in a trial, and sends it with its fault. */
MUST_CHECK int connection_send_in_trial(
    struct connection *connection, struct fan_out *fan_out, struct error *err);

/* Counts a read of a front end in a trial. ERR_THROTTLED or ERR_HSM_DISCONNECTED, if it fails. */
MUST_CHECK int connection_trial_read(
    struct connection *connection, const char *kind, struct error *err);
/* The same of a login, which comes before connection_request has marked the connection. */
MUST_CHECK int connection_trial_login(
    struct connection *connection, const char *username, struct error *err);
/* connection_trial_read, and then connection_begin_read. */
MUST_CHECK int connection_begin_list(
    struct connection *connection, const char *kind, struct error *err);

/* wait.c: none of them inside a transaction */

/* Whether the estate has the delays of the service; false if that cannot be read. */
bool connection_has_lag(const struct connection *connection);
/* Whether the slowest HSM has the fault without a delay: then every look at it is late. */
bool connection_is_slow(const struct connection *connection);
/* Its delay otherwise, in milliseconds, for each connection_request; 0: none is slow. */
unsigned connection_chosen_delay(const struct connection *connection);
/* Makes the answer late: see client-wait.h. ERR_INTERRUPTED. */
MUST_CHECK int connection_delay(
    const struct connection *connection, unsigned milliseconds, struct error *err);
/* A slow HSM lets its client wait, once however many of them there are. */
void connection_wait_for_slow(struct connection *connection);
/* The same, once from one client_connect to the next: one request may take several transactions. */
void connection_answered(struct connection *connection);
/*
 * Whether what ended with rc is worth another try: for a while, where the estate has the lag of the
 * service, if keys were not on enough HSMs. Waits before, and clears err. *waited is 0 at first.
 */
bool connection_try_again(
    struct connection *connection, int rc, unsigned *waited, struct error *err);

/* user/login.c */

/* Tells a trial of the drill, if there is one, of a password. */
void client_tell_trial(const struct client *client, enum password_use use,
    const struct secret *password, const struct password_verifier *verifier);
MUST_CHECK int client_verifier(struct client *client, const struct secret *password,
    struct password_verifier *verifier, struct error *err);
/* Logs in to HSMs that joined since; those that refuse are not asked again. */
MUST_CHECK int connection_login_joined(struct connection *connection, struct error *err);
/* Ends the login without asking the HSMs: their rows die with the process. */
void connection_forget_login(struct connection *connection);

/* A login with a password and, where proofs is not NULL, what the user's key has signed. */
struct token_proofs;
MUST_CHECK int connection_login(struct connection *connection, const char *username,
    enum user_role role, const struct secret *password, const struct token_proofs *proofs,
    struct error *err);
struct mfa_change;
/* As quorum_register and mfa_change, with what those read from files. */
MUST_CHECK int connection_register(struct connection *connection, const struct bytes *public_key,
    const struct token_proofs *proofs, struct error *err);
MUST_CHECK int connection_change_mfa(struct connection *connection, const struct mfa_change *wanted,
    const struct bytes *public_key, const struct token_proofs *proofs, struct error *err);

/* user/user.c: what of a user changes on each HSM */
struct user_request {
	char name[USERNAME_MAX + 1];
	enum user_role role;
	struct password_verifier verifier;
	const struct quorum_approval *approval;
	const struct user_password_change *change;
};
/* Checks and hashes the password, which may be NULL; wiped on failure. */
MUST_CHECK int user_request_init(struct connection *connection, struct user_request *request,
    const char *username, enum user_role role, const struct secret *password, struct error *err);
/* One HSM's row as it is shown. */
void user_view_of(const struct user_row *row, bool is_full, struct user_view *view);
/* HSMs that join from now on are to know the new password of who is logged in. */
MUST_CHECK int connection_adopt_password(struct connection *connection, const char *username,
    enum user_role role, const struct secret *password, struct error *err);

/* key/absence.c */

/* ERR_KEY_NOT_SINGLE for a filter that selects no key, with the cause as its hint. In a
 * transaction. */
int refuse_absent_key(
    struct connection *connection, const struct key_filter *filter, struct error *err);
void absences_free(struct absences *absences);

/* key/make.c */

/* Chooses a handle that is free on all HSMs; inside a transaction. key may be NULL. */
MUST_CHECK int make_handle(
    struct connection *connection, const struct key_view *key, uint64_t *handle, struct error *err);
/* After logs was set to full, outside of transactions: gives back room that was reserved. */
void connection_release_room(struct connection *connection);
/* Asks the HSM whether it would make such a key, before any work is spent on it. */
MUST_CHECK int make_prepare(struct connection *connection, enum key_origin origin,
    const struct key_kind *kind, const struct key_template *template, struct key_object *key,
    struct error *err);
/* Gives a prepared key its material, as key_object_set_material does, and the key to the HSMs. */
struct unwrapping {
	uint64_t handle;
	const struct quorum_approval *approval;
};
/* unwrapping: what the key came in with, or NULL. */
MUST_CHECK int make_finish(struct connection *connection, struct key_object *key,
    struct secret *material, struct bytes *public_material, const struct unwrapping *unwrapping,
    struct key_view *view, struct error *err);

/* key/select.c */

/* A key that a filter selected, as the HSMs of the connection hold it. */
struct selected_key {
	uint64_t handle;
	int64_t version;  /* of the first holder; 0: a session key */
	uint32_t holders; /* a bit for each link of the connection */
	bool differs;     /* between holders */
};
struct selection {
	struct selected_key *keys;
	size_t count;
};
/* Whether keys must be on two HSMs to be used. */
bool connection_checks_availability(const struct connection *connection);
/* ERR_KEY_AVAILABILITY when the check is on and fewer than two HSMs answer. */
MUST_CHECK int connection_check_availability(struct connection *connection, struct error *err);
/* Inside a transaction. */
MUST_CHECK int select_keys(struct connection *connection, const struct key_filter *filter,
    struct selection *selection, struct error *err);
void selection_done(struct selection *selection);
/* Whether a key is on enough HSMs to be used. ERR_KEY_AVAILABILITY. */
MUST_CHECK int check_usable(
    struct connection *connection, const struct selected_key *key, struct error *err);
/* Exactly one key, on however many HSMs. ERR_KEY_NOT_SINGLE. */
MUST_CHECK int select_single(struct connection *connection, const struct key_filter *filter,
    struct selected_key *key, struct error *err);
/* The same, and on enough HSMs to be used. */
MUST_CHECK int select_one(struct connection *connection, const struct key_filter *filter,
    struct selected_key *key, struct error *err);
/* The same by its handle, for an HSM that holds the key. */
MUST_CHECK int select_holder(
    struct connection *connection, uint64_t handle, struct hsm_link **link, struct error *err);
/* The same of the selection that the filter has made. */
MUST_CHECK int use_one(struct connection *connection, const struct key_filter *filter,
    const struct selection *selection, struct selected_key *key, struct error *err);
/*
 * For using one key: connection_begin_read, select_one, and an HSM that holds the key. No
 * transaction is open on failure.
 */
MUST_CHECK int begin_use_one(struct connection *connection, const struct key_filter *filter,
    struct selected_key *key, struct hsm_link **link, struct error *err);
/* The first HSM that holds the key, for reading it. */
struct hsm_link *holder_of(struct connection *connection, const struct selected_key *key);
/* The HSM that serves a use of two keys, or of one that is given twice: any holder, or NULL. */
struct hsm_link *serving_holder(
    struct connection *connection, const struct selected_key *a, const struct selected_key *b);
size_t count_holders(const struct selected_key *key);
/* Adds the HSMs that hold the key with attributes that the filter did not match. */
MUST_CHECK int select_all_holders(struct connection *connection, const struct selected_key *key,
    struct selected_key *all, struct error *err);
/* For what goes outside: its public half. */
MUST_CHECK int load_selected_public(struct connection *connection, const struct selected_key *key,
    struct key_object *object, struct error *err);
MUST_CHECK int load_selected(struct connection *connection, const struct selected_key *key,
    struct key_object *object, struct error *err);

/* key/sign.c */

/* Opens a key for use_cache_open. *differs: another HSM may answer otherwise. */
struct key_use;
struct key_wanted;
MUST_CHECK int key_use_open(struct connection *connection, const struct key_wanted *wanted,
    struct key_use **use, bool *differs, struct error *err);

/* coverage.c */

/* For a key that is the same on all HSMs that hold it. */
void set_coverage(struct key_view *view, bool is_everywhere);
/* For showing a key: with the sharees of all HSMs, and with what is inconsistent marked. */
MUST_CHECK int load_with_coverage(struct connection *connection, const struct selected_key *key,
    struct key_object *object, struct error *err);
/* ERR_KEY_NOT_SYNCHRONIZED for a token key that an HSM lacks, or that HSMs disagree on. */
MUST_CHECK int check_synchronized(
    const struct connection *connection, const struct selected_key *key, struct error *err);

#endif
