/*
 * Builds the shell command that lets KMS log in to the cluster again. The command resets the
 * password for kmsuser, and gives the new password to the KMS key store.
 */
#include "lab/check/repair/repair.h"

#include "localhsm/api-kms.h"

#include <string.h>

/* The password can be random, because KMS replaces it as soon as the key store connects. */
#define MAKE_PASSWORD "password=$(openssl rand -hex 16)"
#define NEEDS_ADMIN                                                                                \
	"(test \"$CLOUDHSM_ROLE\" = admin || ! echo Export CLOUDHSM_ROLE=admin first >&2)"
#define PASSWORD " \"$password\""

#define BY_HAND                                                                                    \
	"Then disconnect the key store, wait until it is DISCONNECTED, and set a new password "    \
	"for kmsuser on all HSMs. Finally, pass the new password to 'kms "                         \
	"update-custom-key-store', and reconnect the key store."

bool check_is_kms_user(const struct inventory *cluster, const char *username)
{
	return cluster->n_key_stores > 0 && strcmp(username, KMS_USER) == 0;
}

bool check_may_be_kms_user(const struct inventory *cluster, const char *username)
{
	return strcmp(username, KMS_USER) == 0 &&
	       (cluster->n_key_stores > 0 || !inventory_shows(cluster, SHOWN_KEY_STORES));
}

bool check_is_managed_by_kms(const struct inventory *cluster, const char *username)
{
	return check_may_be_kms_user(cluster, username) &&
	       (cluster->n_key_stores == 0 ||
		   strcmp(cluster->key_stores->state, "DISCONNECTED") != 0);
}

void repair_disconnect_key_store(struct checker *checker)
{
	const char *id = checker->cluster->key_stores->id;

	step_api(checker, "kms", "disconnect-custom-key-store", "--custom-key-store-id", id);
	if (checker->cluster->has_lag)
		step_localhsm(checker, "clock", "advance", "--by", "5m");
	if (!checker->cluster->is_from_lists)
		return;
	steps_add(&checker->command, "while", "aws", "kms", "describe-custom-key-stores",
	    "--custom-key-store-id", id, "--query", "CustomKeyStores[0].ConnectionState",
	    "--output", "text");
	repair_add_region_option(checker);
	bytes_append_text(&checker->command, " | grep -qv DISCONNECTED; do sleep 10; done");
}

void repair_connect_key_store(struct checker *checker)
{
	step_api(checker, "kms", "connect-custom-key-store", "--custom-key-store-id",
	    checker->cluster->key_stores->id);
	if (checker->cluster->has_lag)
		step_localhsm(checker, "clock", "advance", "--by", "5m");
}

static bool is_disconnected(const struct checker *checker)
{
	return strcmp(checker->cluster->key_stores->state, "DISCONNECTED") == 0;
}

static void step_password(struct checker *checker, const char *command)
{
	step_cli(checker, "user", command, "--username", KMS_USER, "--role",
	    user_role_name(ROLE_CRYPTO_USER));
	quoted_append_words(&checker->command, "--password");
	bytes_append_text(&checker->command, PASSWORD);
}

/*
 * Adds repair steps that reset the password for kmsuser. It is safe to run the steps twice. If the
 * second run fails, the failure comes before the step that disconnects the KMS key store.
 */
static void write_steps(struct checker *checker, const struct inventory_user *user, bool connects)
{
	const struct listed_key_store *store = checker->cluster->key_stores;

	/* Verify that an admin can log in before disconnecting the key store. */
	if (!is_disconnected(checker)) {
		step_cli(checker, "quorum", "token-sign", "list");
		bytes_append_text(steps_next(&checker->command), " " NEEDS_ADMIN);
	}
	steps_next(&checker->command);
	bytes_append_text(
	    &checker->command, checker->command.len > 0 ? " " MAKE_PASSWORD : MAKE_PASSWORD);
	if (!user || user->spread.missing_on != 0)
		step_password(checker, "create");
	if (!is_disconnected(checker))
		repair_disconnect_key_store(checker);
	step_password(checker, "change-password");
	step_api(checker, "kms", "update-custom-key-store", "--custom-key-store-id", store->id);
	quoted_append_words(&checker->command, "--key-store-password");
	bytes_append_text(&checker->command, PASSWORD);
	if (!is_disconnected(checker) || connects)
		repair_connect_key_store(checker);
}

/*
 * Returns NULL if a single command line can reset the password for kmsuser. Otherwise, returns
 * advice on what to do first.
 */
static const char *find_blocker(const struct checker *checker, const struct inventory_user *user)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *admin = checker->repairs.admin;
	const char *state = cluster->key_stores->state;

	if (cluster->mtls_level != MTLS_NONE)
		return "First turn off mutual TLS enforcement, because KMS has no client "
		       "certificate.";
	if (user && (user->mfa_on != 0 || user->admin_on != 0))
		return "KMS requires kmsuser to be a crypto user without MFA. Before you reconnect "
		       "the key store, correct the role or the MFA setting of kmsuser.";
	if (user && user->spread.is_deleted)
		return "User kmsuser was deleted from some HSMs, but still exists on others. To "
		       "keep using the key store, first re-create the user.";
	if (user && user->quorum_on != 0 && user->is_inconsistent)
		return "The kmsuser account differs between HSMs. The HSMs might have different "
		       "quorum signing keys for kmsuser, which a password reset wouldn't fix. "
		       "First make sure that kmsuser has the same signing key on every HSM.";
	if (strcmp(state, "CONNECTED") != 0 && strcmp(state, "FAILED") != 0 &&
	    strcmp(state, "DISCONNECTED") != 0)
		return "First wait for the key store to finish connecting or disconnecting.";
	if (cluster->quorum[QUORUM_USER] >= QUORUM_MIN || (admin && admin->mfa_on != 0))
		return "This repair requires MFA or quorum approval, so you must use a "
		       "'cloudhsm-cli interactive' session. First log in to that session as an "
		       "admin.";
	return NULL;
}

void repair_kms_login(struct checker *checker, bool connects)
{
	const struct inventory_user *user = inventory_user(checker->cluster, KMS_USER);
	const char *blocker = find_blocker(checker, user);

	if (blocker) {
		advise(checker, "%s " BY_HAND, blocker);
		return;
	}
	if (is_disconnected(checker))
		advise(checker, connects
				    ? "Before you reconnect it, set a new password for kmsuser, "
				      "and pass the password to 'kms update-custom-key-store'."
				    : "Set a new password for kmsuser, and pass it to 'kms "
				      "update-custom-key-store'.");
	else
		advise(checker,
		    "Disconnect the key store, and set a new password for kmsuser. Then pass the "
		    "password to 'kms update-custom-key-store', and reconnect the key store. The "
		    "keys in the key store are unavailable during the repair.");
	if (checker->cluster->is_from_lists)
		advise(checker, " If a step fails, collect a new inventory, and run 'localhsm "
				"check' again to get the remaining steps.");
	if (repair_run_as_admin(checker, QUORUM_USER))
		write_steps(checker, user, connects);
}
