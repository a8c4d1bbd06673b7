/* Implements the rules that check whether KMS can use a cluster as a custom key store. */
#include "lab/check/repair/repair.h"

#include "localhsm/api-kms.h"

#include <string.h>

/* Returns the cluster's KMS key store if its connection state is 'state', and NULL otherwise. */
static const struct listed_key_store *find_store(struct checker *checker, const char *state)
{
	const struct listed_key_store *store = checker->cluster->key_stores;

	if (!checker_require(checker, SHOWN_KEY_STORES) || !store)
		return NULL;
	if (store->state[0] == '\0')
		checker_note_missing(checker, "key-stores",
		    "The inventory doesn't show the connection state of the key store.");
	return strcmp(store->state, state) == 0 ? store : NULL;
}

/* Describes the HSMs that KMS can't log in to, and the main reason why. */
struct login_failure {
	uint64_t hsms;
	/* A sentence that explains why the login fails, or NULL if KMS can log in to every HSM. */
	const char *cause;
};

static void add_cause(struct login_failure *login_failure, uint64_t hsms, const char *cause)
{
	if (hsms != 0 && check_count_hsms(hsms) >= check_count_hsms(login_failure->hsms))
		login_failure->cause = cause;
	login_failure->hsms |= hsms;
}

/*
 * Finds the HSMs that KMS can't log in to. If kmsuser is locked on any HSM that KMS can reach, the
 * login fails on all HSMs.
 */
static struct login_failure find_login_failure(const struct inventory *cluster)
{
	const struct inventory_user *user = inventory_user(cluster, KMS_USER);
	const uint64_t reached = access_responding_hsms(cluster) & ~cluster->mtls_enforced_on;
	struct login_failure login_failure = {0, NULL};

	if (!cluster->has_contents || !inventory_shows(cluster, SHOWN_USERS))
		return login_failure;
	add_cause(&login_failure, cluster->serving & ~(user ? user->crypto_user_on : 0),
	    "There is no crypto user named kmsuser.");
	add_cause(
	    &login_failure, cluster->kms_refused_on, "KMS has the wrong password for kmsuser.");
	add_cause(&login_failure, user ? user->mfa_on : 0, "User kmsuser has MFA enabled.");
	add_cause(&login_failure, user ? user->locked_on : 0, "User kmsuser is locked.");
	if (user && (user->locked_on & reached))
		add_cause(&login_failure, cluster->serving, "User kmsuser is locked.");
	add_cause(&login_failure, cluster->mtls_enforced_on, "Mutual TLS is enforced.");
	return login_failure;
}

static bool has_hsms(const struct inventory *cluster)
{
	return inventory_hsms(cluster, HSM_ACTIVE) != 0 &&
	       (cluster->is_from_lists || access_responding_hsms(cluster) != 0);
}

static bool advise_if_no_hsm(struct checker *checker)
{
	if (!has_hsms(checker->cluster))
		advise(
		    checker, "First make sure that the cluster has a reachable HSM. " NEXT_CHECK);
	return !has_hsms(checker->cluster);
}

/*
 * Adds the steps that connect the key store. Connecting changes the password for kmsuser, so every
 * HSM must be able to accept the change.
 */
static void connect_store(struct checker *checker, const struct listed_key_store *store)
{
	const char *obstacle =
	    checker->repairs.has_faults ? CLEAR_FAULTS_FIRST : checker->repairs.obstacle;

	if (obstacle) {
		advise(checker, " %s " NEXT_CHECK, obstacle);
		return;
	}
	if (strcmp(store->state, "FAILED") == 0)
		repair_disconnect_key_store(checker);
	repair_connect_key_store(checker);
}

static void repair_disconnected(struct checker *checker, const struct listed_key_store *store)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *user = inventory_user(cluster, KMS_USER);

	if (advise_if_no_hsm(checker))
		return;
	if (user && (user->is_locked || user->is_inconsistent || user->password_differs)) {
		advise(checker,
		    "First fix the reported problems with the kmsuser account. " NEXT_CHECK);
		return;
	}
	advise(checker, "Reconnect the key store, unless someone disconnected it on purpose, for "
			"example to log in as kmsuser.");
	/*
	 * For a real cluster, we can't tell whether KMS has the current password for kmsuser, so
	 * always reset that password.
	 */
	if (find_login_failure(cluster).cause || cluster->is_from_lists) {
		advise(checker, " ");
		repair_kms_login(checker, true);
	} else {
		connect_store(checker, store);
	}
}

void rule_key_store(struct checker *checker)
{
	const struct listed_key_store *store = checker->cluster->key_stores;

	if (find_store(checker, "CONNECTED") || !store || store->state[0] == '\0' ||
	    strcmp(store->state, "FAILED") == 0)
		return;
	finding_begin(checker, store->id);
	say(checker, "The key store is in the %s state, so KMS can't use its keys.", store->state);
	if (strcmp(store->state, "DISCONNECTED") == 0)
		repair_disconnected(checker, store);
	else
		advise(checker, "Wait for the key store to finish connecting or disconnecting.");
}

/* Explains each ConnectionErrorCode that KMS can report. The last entry matches any other code. */
static const struct failure {
	const char *code, *cause;
	bool needs_password, needs_network;
} failures[] = {
    {"INVALID_CREDENTIALS", "KMS has the wrong password for kmsuser.", true},
    {"USER_LOCKED_OUT", "User kmsuser was locked.", true},
    {"USER_NOT_FOUND", "KMS couldn't find a crypto user named kmsuser.", true},
    {"USER_LOGGED_IN",
	"When KMS tried to connect, another client was already logged in as kmsuser."},
    {"INSUFFICIENT_CLOUDHSM_HSMS", "The cluster had no reachable HSM."},
    {"INTERNAL_ERROR", "An internal error occurred in KMS."},
    {"CLUSTER_NOT_FOUND", "KMS couldn't find the cluster.", false, true},
    {"NETWORK_ERRORS", "KMS couldn't reach the cluster.", false, true},
    {"SUBNET_NOT_FOUND", "One of the cluster's subnets was deleted.", false, true},
    {"INSUFFICIENT_FREE_ADDRESSES_IN_SUBNET",
	"One of the cluster's subnets has no free IP addresses.", false, true},
    {NULL, "The cause of the failure is unknown.", false, true},
};

static void report_failure(struct checker *checker, const struct listed_key_store *store)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *user = inventory_user(cluster, KMS_USER);
	const struct failure *failure = failures;

	while (failure->code && strcmp(failure->code, store->error) != 0)
		failure++;
	finding_begin(checker, store->id);
	say(checker, "The key store failed to connect, so KMS can't use its keys. %s",
	    failure->cause);
	if (store->error[0] != '\0')
		say(checker, " The error code is %s.", store->error);
	if (advise_if_no_hsm(checker))
		return;
	if (failure->needs_network) {
		advise(checker, "Disconnect the key store, fix the cause of the failure, and then "
				"reconnect the key store.");
	} else if (find_login_failure(cluster).cause || (user && user->password_differs) ||
		   (failure->needs_password && cluster->is_from_lists)) {
		repair_kms_login(checker, true);
	} else {
		advise(checker, "Make sure that nobody is logged in as kmsuser, and then connect "
				"the key store again.");
		connect_store(checker, store);
	}
}

static void examine_connection(struct checker *checker, const struct listed_key_store *store)
{
	const struct inventory *cluster = checker->cluster;
	const struct login_failure login_failure = find_login_failure(cluster);

	if (cluster->is_from_lists)
		checker_note_limit(checker,
		    "The inventory doesn't show whether KMS has the current password for kmsuser.");
	if (inventory_shows(cluster, SHOWN_HSMS) && !has_hsms(cluster)) {
		finding_begin(checker, store->id);
		say(checker, "The key store is CONNECTED, but no HSM is reachable. The KMS keys in "
			     "this key store are therefore unusable.");
		(void)advise_if_no_hsm(checker);
	}
	if (!login_failure.cause || !has_hsms(cluster))
		return;
	finding_begin(checker, store->id);
	if (access_responding_hsms(cluster) & ~login_failure.hsms) {
		checker->severity = SEVERITY_WARNING;
		say(checker,
		    "The key store is CONNECTED, but KMS can't log in to %s. Some KMS requests "
		    "might fail as a result. %s",
		    checker_hsm_names(checker, login_failure.hsms), login_failure.cause);
	} else {
		say(checker,
		    "The key store is CONNECTED, but KMS can't log in to the cluster. The KMS keys "
		    "in this key store are therefore unusable. %s",
		    login_failure.cause);
	}
	repair_kms_login(checker, true);
}

void rule_key_store_broken(struct checker *checker)
{
	const struct listed_key_store *store = checker->cluster->key_stores;

	if (find_store(checker, "CONNECTED"))
		examine_connection(checker, store);
	else if (store && strcmp(store->state, "FAILED") == 0)
		report_failure(checker, store);
}

/*
 * KMS changes the password for kmsuser after it connects, so a backup might have a password that
 * KMS no longer knows.
 */
#define HOW_TO_MOVE_STORE                                                                          \
	" The new cluster needs HSMs in two Availability Zones. Disconnect the key store if it "   \
	"isn't already disconnected, and set a new password for kmsuser on the new cluster. Then " \
	"pass that password and the new cluster's ID to 'kms update-custom-key-store', and "       \
	"reconnect the key store."

void rule_key_store_orphaned(struct checker *checker)
{
	if (!checker->orphaned_store)
		return;
	finding_begin(checker, checker->orphaned_store);
	say(checker,
	    "The key store uses cluster %s, which no longer exists. The KMS keys in this key store "
	    "are therefore unusable.",
	    checker->cluster->cluster_id);
	advise(checker, "If you haven't already, create a new cluster from a backup of the deleted "
			"cluster. Do this soon, because backups expire." HOW_TO_MOVE_STORE);
}

/* KMS keys */

static void examine_kms_key(
    struct checker *checker, const struct inventory_kms_key *kms_key, uint64_t reached)
{
	const uint64_t uses = ATTRIBUTE(ENCRYPT) | ATTRIBUTE(DECRYPT);
	const struct inventory *cluster = checker->cluster;
	const struct key_record *key = inventory_key(cluster, kms_key->handle);
	const struct spread *spread = key ? check_key_spread(cluster, key) : NULL;
	const uint64_t varying =
	    spread && spread->variance ? spread->variance->attributes & uses : 0;
	char reference[KEY_REFERENCE_SIZE];

	if (spread && !spread->is_deleted && (key->flags & ~varying & uses) == uses &&
	    (spread->held_by & reached))
		return;
	finding_begin(checker, kms_key->id);
	key_reference_text(kms_key->handle, reference);
	if (!spread) {
		say(checker,
		    "HSM key %s, which backs this KMS key, no longer exists. KMS can't decrypt "
		    "data that was encrypted with this KMS key.",
		    reference);
		advise(checker, "Create a cluster from a backup that still contains the missing "
				"key. Keep the old cluster, because the backup lacks any keys that "
				"were created later." HOW_TO_MOVE_STORE);
	} else if (!(spread->held_by & reached)) {
		say(checker,
		    "HSM key %s, which backs this KMS key, exists only on HSMs that KMS can't "
		    "reach or log in to.",
		    reference);
		advise(checker,
		    "Fix the reported problems that prevent KMS from using those HSMs. Don't "
		    "delete the HSMs, because they have the only copies of the key.");
	} else if (spread->is_deleted) {
		checker->severity = SEVERITY_WARNING;
		say(checker,
		    "HSM key %s, which backs this KMS key, was deleted from some HSMs. The other "
		    "HSMs still have a copy of the key.",
		    reference);
		advise(checker, "Keep the HSMs that have the key until you have re-encrypted your "
				"data with another KMS key.");
	} else {
		if (((key->flags | varying) & uses) == uses)
			checker->severity = SEVERITY_WARNING;
		say(checker,
		    "HSM key %s, which backs this KMS key, has its 'encrypt' or 'decrypt' "
		    "attribute set to false on at least one HSM.",
		    reference);
		advise(checker, "Set the key's 'encrypt' and 'decrypt' attributes to true.");
		(void)repair_run_as_owner(checker, key, true);
	}
}

void rule_kms_key(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const uint64_t accepting_login =
	    access_responding_hsms(cluster) & ~find_login_failure(cluster).hsms;
	/*
	 * If KMS can't log in to any HSM, check the keys on all responding HSMs as if it could.
	 * Another rule (key-store-broken) already reports the login failure, so we don't repeat it
	 * for every key.
	 */
	const uint64_t reached =
	    accepting_login != 0 ? accepting_login : access_responding_hsms(cluster);

	if (cluster->is_from_lists && cluster->n_key_stores > 0)
		checker_note_limit(
		    checker, "The inventory doesn't show which HSM key backs each KMS key.");
	for (size_t i = 0; cluster->has_contents && has_hsms(cluster) && i < cluster->n_kms_keys;
	    i++)
		examine_kms_key(checker, &cluster->kms_keys[i], reached);
}
