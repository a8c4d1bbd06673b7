/*
 * Builds repair commands. This file decides which user can run a cloudhsm-cli command, whether it
 * needs an interactive session, and which steps must come first.
 */
#include "lab/check/repair/repair.h"

#include "base/error.h"

#include <assert.h>
#include <string.h>

static bool has_blocking_fault(const struct inventory_hsm *hsm)
{
	bool blocks = !faults_allow_changes(&hsm->faults);

	for (enum fault_kind kind = 0; kind < FAULT_KINDS; kind++)
		blocks |= fault_kind_is_counted(kind) && hsm->faults.has[kind];
	return blocks && hsm->state == HSM_ACTIVE;
}

static bool has_expired(const struct inventory *cluster, int64_t expires)
{
	return expires != 0 && expires <= cluster->now;
}

static bool must_join(const struct inventory *cluster)
{
	return !cluster->is_from_lists && !cluster->client.is_known;
}

static const char *find_obstacle(const struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (cluster_state_is_migrating(cluster->state))
		return AWAIT_MIGRATION;
	if (inventory_hsms(cluster, HSM_CREATE_IN_PROGRESS) != 0)
		return "First wait until the new HSM is ACTIVE, so that it doesn't miss the "
		       "change.";
	if (inventory_is_partly_listed(cluster))
		return "First make sure that all HSMs are reachable, so that none of them misses "
		       "the change.";
	if (access_find_hidden_lock(cluster, ~access_responding_hsms(cluster)))
		return CLEAR_FAULTS_FIRST;
	if (cluster->client_refused_on != 0)
		return "An HSM is rejecting mutual TLS connections from this host. Fix that "
		       "problem first.";
	if (must_join(cluster) && cluster->mtls_level != MTLS_NONE)
		return "First configure this host's client to connect to the cluster with a mutual "
		       "TLS certificate.";
	if (cluster->is_strict && (has_expired(cluster, cluster->certificate_expires) ||
				      has_expired(cluster, cluster->ca_expires)))
		return "Clients can't connect, because a certificate has expired. To make localhsm "
		       "accept expired certificates, first run 'localhsm set strict off'.";
	return NULL;
}

/* The ways in which a user logs in, from the most to the least suitable for a repair command. */
enum login_kind {
	LOGIN_PASSWORD,
	LOGIN_MFA,
	/*
	 * An inventory shows MFA on only some HSMs. The commands that enable and disable MFA also
	 * set the password, so a login might fail on the other HSMs and count toward a lockout.
	 */
	LOGIN_DOUBTFUL,
};

static enum login_kind login_kind_of(const struct inventory_user *user)
{
	if (user->mfa_on == SOME_LISTED_HSMS)
		return LOGIN_DOUBTFUL;
	return user->mfa_on != 0 ? LOGIN_MFA : LOGIN_PASSWORD;
}

/* Returns the admin who can log in to all HSMs most easily, or NULL if no admin can log in. */
static const struct inventory_user *choose_admin(const struct inventory *cluster)
{
	const struct inventory_user *admin = NULL;

	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if (access_can_log_in_on(user, ROLE_ADMIN, cluster->serving) &&
		    (!admin || login_kind_of(user) < login_kind_of(admin)))
			admin = user;
	}
	return admin;
}

struct repair_prerequisites check_find_prerequisites(
    const struct inventory *cluster, const char *username, const char *approval)
{
	const struct inventory_user *user =
	    username ? inventory_user(cluster, username) : choose_admin(cluster);

	/* A quorum token expires when its user logs out, so it works only in a session. */
	return (struct repair_prerequisites){
	    username, approval, approval || (user && user->mfa_on != 0)};
}

static void find_admin(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	struct repair_context *context = &checker->repairs;

	context->admin = choose_admin(cluster);
	context->any_admin_works = context->admin != NULL;
	for (size_t i = 0; context->admin && i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if (user->admin_on != 0 &&
		    (!access_can_log_in_on(user, ROLE_ADMIN, cluster->serving) ||
			login_kind_of(user) > login_kind_of(context->admin)))
			context->any_admin_works = false;
	}
}

void repair_prepare(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	struct repair_context *context = &checker->repairs;

	context->user_repairs =
	    pool_array(&checker->scratch, cluster->n_users, sizeof(*context->user_repairs));
	for (size_t i = 0; i < cluster->n_hsms; i++)
		context->has_faults |= has_blocking_fault(&cluster->hsms[i]);
	context->obstacle = find_obstacle(checker);
	find_admin(checker);
	repair_find_helper(checker);
	repair_choose_replacement(checker);
	if (context->is_replacement_safe)
		context->obstacle = "First replace the HSMs that admins can no longer access.";
}

/* Choosing the user who runs a command */

static bool defer_repair(struct checker *checker, const char *obstacle)
{
	advise(checker, " %s " NEXT_CHECK, obstacle);
	return false;
}

static void add_preparation_steps(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	for (size_t i = 0; checker->repairs.has_faults && i < cluster->n_hsms; i++) {
		if (has_blocking_fault(&cluster->hsms[i]))
			step_localhsm(
			    checker, "fault", "clear", "--hsm-id", cluster->hsms[i].hsm_id);
	}
	if (must_join(cluster))
		step_localhsm(checker, "join", "--cluster-id", cluster->cluster_id);
}

static bool run_as(struct checker *checker, const struct inventory_user *user, bool any_admin,
    const char *approval)
{
	const struct repair_prerequisites terms =
	    check_find_prerequisites(checker->cluster, user->name, approval);
	const bool needs_session = terms.needs_session;

	if (checker->repairs.obstacle)
		return defer_repair(checker, checker->repairs.obstacle);
	if (needs_session && checker->repairs.has_faults)
		return defer_repair(checker, CLEAR_FAULTS_FIRST);
	if (login_kind_of(user) == LOGIN_DOUBTFUL) {
		advise(checker,
		    " The repair must run as user %s, who has MFA on only some HSMs. That user's "
		    "password might also differ between HSMs.",
		    user->name);
		return defer_repair(checker, "First fix that user's account.");
	}
	/*
	 * If this host isn't configured for the cluster yet, the repair command normally starts
	 * with 'localhsm join'. In two cases, we ask the user to run 'localhsm join' separately
	 * instead:
	 * - The repair needs an interactive cloudhsm-cli session, which can't run other programs.
	 * - The host is already configured for another cluster. Adding a second cluster would break
	 *   the first cluster's repair commands, which don't pass --cluster-id.
	 */
	if ((needs_session || checker->cluster->client_has_other_clusters) &&
	    must_join(checker->cluster))
		return defer_repair(checker, JOIN_FIRST);
	if (any_admin)
		advise(checker, " Run the command as an admin.");
	else
		advise(checker, " Run the command as user %s.", user->name);
	if (needs_session)
		advise(checker, " %s", steps_explain_session(&terms));
	if (checker->cluster->saved.is_from_sdk3)
		advise(checker, " The command requires a Client SDK 5 installation that is "
				"configured for this cluster.");
	checker->terms = terms;
	add_preparation_steps(checker);
	return true;
}

bool repair_run_as_user(
    struct checker *checker, const struct inventory_user *user, const char *approval)
{
	return run_as(checker, user, false, approval);
}

bool repair_run_as_admin(struct checker *checker, enum quorum_service service)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *admin = checker->repairs.admin, *doubtful = NULL;
	struct approvers approvers = {.value = QUORUM_OFF};

	if (service < QUORUM_VALUES) {
		approvers = approvers_for_service(cluster, service, cluster->serving);
		doubtful = access_find_doubtful_approver(cluster, service);
	}
	if (!admin)
		return defer_repair(
		    checker, "First make sure that at least one admin can log in to all HSMs.");
	if (!approvers_suffice(&approvers))
		return defer_repair(checker,
		    "This change requires quorum approval, but too few admins can approve "
		    "it. First fix the problem that the 'quorum-unmet' rule reports.");
	if (doubtful) {
		advise(checker,
		    " This change requires approval from user %s, whose signing key differs "
		    "between HSMs. The HSMs that require approval might accept only the user's "
		    "old key.",
		    doubtful->name);
		return defer_repair(checker,
		    "If that user can log in, first ask the user to register a signing key again.");
	}
	if (!run_as(checker, admin, checker->repairs.any_admin_works,
		approvers.value >= QUORUM_MIN ? quorum_service_name(service) : NULL))
		return false;
	for (size_t i = 0; checker->terms.approval && i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];
		const bool is_rejected = access_invalidates_token(cluster, service, user);

		if (is_rejected || access_endangers_token(cluster, service, user))
			advise(checker,
			    " Don't ask user %s to approve the change, because some HSMs %s "
			    "reject that user's signature.",
			    user->name, is_rejected ? "would" : "might");
	}
	return true;
}

/*
 * Returns NULL if the key's owner can change the key. Otherwise, returns advice on what to fix
 * first. One possible obstacle is that, by default, the client refuses to use a key that exists on
 * only one HSM. We ignore that obstacle if the key is being deleted.
 */
static const char *find_key_obstacle(const struct inventory *cluster, const struct key_record *key,
    const struct inventory_user *owner)
{
	const struct spread *spread = check_key_spread(cluster, key);
	const uint64_t holders =
	    cluster->is_from_lists ? inventory_hsms(cluster, HSM_ACTIVE) : spread->held_by;

	if (!access_can_log_in_on(owner, ROLE_CRYPTO_USER, spread->held_by) || owner->is_locked ||
	    (owner->spread.differs && !spread->is_deleted) || repair_drops_mfa(owner))
		return "First fix the reported problems with the key owner's account.";
	if (check_count_hsms(holders) == 1 && !cluster->client.takes_one_hsm && !spread->is_deleted)
		return "By default, the client can use a key only if at least two HSMs have it. "
		       "First make sure that this key exists on at least two HSMs.";
	return NULL;
}

bool repair_run_as_owner(struct checker *checker, const struct key_record *key, bool needs_quorum)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *owner = inventory_user(cluster, key->owner);
	const char *obstacle = find_key_obstacle(cluster, key, owner);
	const struct approvers managers = approvers_for_key_management(cluster, key);

	if (check_is_kms_user(cluster, key->owner)) {
		advise(checker,
		    " No repair command is shown, because the repair requires logging in as the "
		    "key's owner, kmsuser. Only KMS knows that user's password. Disconnect the key "
		    "store, and set a new password for kmsuser. Log in as kmsuser with the new "
		    "password, and change the key's attributes or sharing settings as needed. Then "
		    "pass the new password to 'kms update-custom-key-store', and reconnect the key "
		    "store. The keys in the key store are unavailable during the repair.");
		return false;
	}
	if (obstacle)
		return defer_repair(checker, obstacle);
	if (needs_quorum && !approvers_suffice(&managers))
		return defer_repair(checker,
		    "Changing this key requires quorum approval, but too few users can "
		    "approve the change. First fix the problem that the "
		    "'key-quorum-unmet' rule reports for this key.");
	return repair_run_as_user(checker, owner,
	    needs_quorum && managers.value >= QUORUM_MIN
		? quorum_service_name(QUORUM_KEY_MANAGEMENT)
		: NULL);
}

/* Adding steps to a command */

struct bytes *repair_begin_cli_step(struct checker *checker)
{
	if (!checker->terms.needs_session) {
		steps_add(&checker->command, "cloudhsm-cli");
	} else if (checker->command.len > 0) {
		bytes_clear(&checker->later_step);
		return &checker->later_step;
	}
	return &checker->command;
}

void repair_end_cli_step(struct checker *checker, struct bytes *line)
{
	if (checker->cluster->option_id)
		quoted_append_words(line, "--cluster-id", checker->cluster->option_id);
	checker->pool->failed |= bytes_failed(line);
	if (line == &checker->later_step)
		advise(checker, " After that, enter '%s' in the same way.", bytes_text(line));
}

void repair_add_region_option(struct checker *checker)
{
	if (checker->cluster->region[0] != '\0')
		quoted_append_words(&checker->command, "--region", checker->cluster->region);
}

/*
 * This function can run for thousands of keys. To save time, it applies shell quoting only to the
 * attribute's value, because the rest of the command never needs quoting.
 */
void repair_add_key_step(
    struct checker *checker, const struct key_record *key, const char *attribute, const char *value)
{
	struct bytes *line = repair_begin_cli_step(checker);
	char reference[KEY_REFERENCE_SIZE];

	bytes_append_text(line, line->len > 0 ? " key " : "key ");
	bytes_append_text(line, attribute ? "set-attribute" : "delete");
	bytes_append_text(line, " --filter key-reference=");
	bytes_append_text(line, key_reference_text(key->reference, reference));
	if (attribute) {
		bytes_append_text(line, " --name ");
		bytes_append_text(line, attribute);
		quoted_append_option(line, "--value", value);
	}
	repair_end_cli_step(checker, line);
}

/* Repairs that are shared by several findings */

void repair_save(struct checker *checker, struct pool *pool, struct check_repair *repair)
{
	const char *command = pool_take(pool, &checker->command);

	repair->command = command[0] != '\0' ? command : NULL;
	repair->advice = pool_take(pool, &checker->advice);
	repair->terms = checker->terms;
	checker->terms = (struct repair_prerequisites){0};
}

void repair_load(struct checker *checker, const struct check_repair *repair)
{
	bytes_append_text(&checker->advice, repair->advice);
	bytes_append_text(&checker->command, repair->command ? repair->command : "");
	checker->terms = repair->terms;
}

int check_find_repairs(
    const struct inventory *inventory, struct check_repairs *repairs, struct error *err)
{
	struct checker checker = {.cluster = inventory, .pool = inventory->pool};
	const struct check_repairs found = {
	    .users = pool_array(inventory->pool, inventory->n_users, sizeof(*found.users)),
	    .keys = pool_array(inventory->pool, inventory->n_keys, sizeof(*found.keys))};
	int rc;

	assert(!inventory->is_from_lists);
	if (!found.users || !found.keys)
		return error_raise(err, ERR_MEMORY);
	repair_prepare(&checker);
	rc = pool_check(&checker.scratch, err);
	for (size_t i = 0; rc == 0 && i < inventory->n_users; i++) {
		const struct inventory_user *user = &inventory->users[i];

		if (!user->is_inconsistent && !user->spread.differs)
			continue;
		repair_user(&checker, user);
		repair_save(&checker, inventory->pool, &found.users[i]);
	}
	for (size_t i = 0; rc == 0 && i < inventory->n_keys; i++) {
		if (!inventory->keys[i].is_inconsistent)
			continue;
		rc = repair_key(&checker, i, err);
		repair_save(&checker, inventory->pool, &found.keys[i]);
	}
	checker_done(&checker);
	if (rc == 0)
		rc = pool_check(inventory->pool, err);
	if (rc == 0)
		*repairs = found;
	return rc;
}
