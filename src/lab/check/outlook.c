/* Determines which users can log in to each HSM of a cluster and approve quorum operations. */
#include "lab/check/outlook.h"

#include "base/guess.h"
#include "localhsm/api-kms.h"

#include <string.h>

bool is_in_service(const struct inventory *cluster)
{
	const enum cluster_state state = cluster->state;

	/* The AWS API reports ACTIVE only some time after the cluster has been activated. */
	if (state == CLUSTER_INITIALIZED)
		return cluster->n_users > 0 && cluster->users[0].role != ROLE_UNACTIVATED_ADMIN;
	return state == CLUSTER_ACTIVE || state == CLUSTER_DEGRADED ||
	       state == CLUSTER_UPDATE_IN_PROGRESS || cluster_state_is_migrating(state);
}

size_t count_hsms(uint64_t mask)
{
	return (size_t)__builtin_popcountll(mask);
}

uint64_t answering_hsms(const struct inventory *cluster)
{
	uint64_t mask = cluster->serving;

	for (size_t i = 0; i < cluster->n_hsms; i++)
		mask &= ~((uint64_t)!faults_allow_requests(&cluster->hsms[i].faults) << i);
	return mask;
}

uint64_t reached_hsms(const struct inventory *cluster)
{
	return answering_hsms(cluster) & ~cluster->client_refused_on;
}

const struct spread *spread_of(const struct inventory *cluster, const struct key_record *key)
{
	static const struct spread listed = {.held_by = LISTED_HSMS};

	return cluster->key_spreads ? &cluster->key_spreads[key - cluster->keys] : &listed;
}

bool has_doubtful_label(const struct inventory *cluster, const struct key_record *key)
{
	return cluster->is_from_lists && key->label && strcmp(key->label, "inconsistent") == 0;
}

bool hsms_disagree(const struct inventory *cluster)
{
	bool disagree = cluster->mtls_level == MTLS_INCONSISTENT;

	for (size_t i = 0; i < QUORUM_VALUES; i++)
		disagree |= cluster->quorum_lower_on[i] != 0;
	for (size_t i = 0; i < cluster->n_anchors; i++)
		disagree |= cluster->anchors[i].is_inconsistent;
	for (size_t i = 0; i < cluster->n_users; i++)
		disagree |= cluster->users[i].is_inconsistent || cluster->users[i].password_differs;
	for (size_t i = 0; i < cluster->n_keys; i++) {
		const struct spread *spread = spread_of(cluster, &cluster->keys[i]);

		disagree |= cluster->is_from_lists
				? cluster->keys[i].is_inconsistent ||
				      has_doubtful_label(cluster, &cluster->keys[i])
				: spread->differs || spread->is_deleted;
	}
	return disagree;
}

/* Logins */

static bool covers(uint64_t mask, uint64_t hsms)
{
	return (hsms & ~mask) == 0;
}

static uint64_t role_on(const struct inventory_user *user, enum user_role role)
{
	return role == ROLE_ADMIN ? user->admin_on : user->crypto_user_on;
}

bool is_welcome_on(const struct inventory_user *user, enum user_role role, uint64_t hsms)
{
	return user && covers(role_on(user, role) & ~user->locked_on, hsms);
}

bool logs_in_on(const struct inventory_user *user, enum user_role role, uint64_t hsms)
{
	return is_welcome_on(user, role, hsms) && inventory_agree(user->same_password, hsms) &&
	       inventory_agree(user->same_key, hsms & user->mfa_on);
}

const struct inventory_user *find_hidden_lock(const struct inventory *cluster, uint64_t hsms)
{
	const uint64_t reached = reached_hsms(cluster);

	for (size_t i = 0; !cluster->is_from_lists && i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if ((user->locked_on & cluster->serving & hsms) && !(user->locked_on & reached) &&
		    (user->spread.held_by & reached) && !user->spread.is_deleted)
			return user;
	}
	return NULL;
}

uint64_t kms_admitted_on(const struct inventory *cluster)
{
	const struct inventory_user *user = inventory_user(cluster, KMS_USER);

	if (!user || cluster->n_key_stores == 0)
		return 0;
	return user->crypto_user_on & ~user->locked_on & ~cluster->kms_refused_on;
}

/* Effects of repairs on a user's MFA key and signing key */

static bool newest_lacks(const struct inventory_user *user, uint64_t registered_on)
{
	return registered_on != 0 && user->spread.newest_on != 0 &&
	       !(registered_on & user->spread.newest_on);
}

bool repair_drops_mfa(const struct inventory_user *user)
{
	return newest_lacks(user, user->mfa_on);
}

/* A password change also removes a quorum signing key that was registered together with MFA. */
bool repair_drops_quorum(const struct inventory_user *user)
{
	const bool gets_password =
	    user->is_locked || !inventory_agree(user->same_password, user->spread.held_by);

	return newest_lacks(user, user->quorum_on) ||
	       (gets_password && (user->mfa_on & user->quorum_on));
}

/* Quorum approvals */

/*
 * Returns true if every HSM in 'hsms' accepts the user's signature. All of them must, because a
 * single rejected signature invalidates the whole quorum token.
 */
static bool signs_on(const struct inventory_user *user, enum user_role role, uint64_t hsms)
{
	return covers(role_on(user, role) & user->quorum_on, hsms) &&
	       inventory_agree(user->same_key, hsms);
}

/*
 * Adds a user to the counts. 'allowed_on' is a mask of the HSMs on which the user is eligible to
 * approve, such as those on which a key is shared with the user.
 */
static void add_approver(struct approvers *approvers, const struct inventory_user *user,
    enum user_role role, uint64_t hsms, uint64_t allowed_on)
{
	const bool is_absent = user && !covers(role_on(user, role) & allowed_on, hsms);

	if (!user || role_on(user, role) == 0)
		return;
	approvers->is_presumed |= user->is_presumed;
	if (is_absent) {
		approvers->first_absent = approvers->first_absent ? approvers->first_absent : user;
	} else if (user->locked_on & hsms) {
		approvers->locked += signs_on(user, role, hsms);
		if (!approvers->first_locked || signs_on(user, role, hsms))
			approvers->first_locked = user;
	} else if (signs_on(user, role, hsms)) {
		approvers->ready++;
		approvers->lasting += !user->spread.is_deleted && !repair_drops_quorum(user);
	} else if (approvers->unregistered++ == 0) {
		approvers->first_unregistered = user;
	}
}

bool is_met(const struct approvers *approvers)
{
	const size_t locked = guess_chosen() == GUESS_LOCKED_APPROVER ? 0 : approvers->locked;

	return approvers->value < QUORUM_MIN || approvers->ready + locked >= approvers->value;
}

bool can_be_met(const struct approvers *approvers)
{
	struct approvers registered = *approvers;

	registered.ready += approvers->unregistered;
	return is_met(&registered);
}

static struct approvers find_admins(const struct inventory *cluster, unsigned value, uint64_t hsms)
{
	struct approvers approvers = {.value = value};

	for (size_t i = 0; i < cluster->n_users; i++)
		add_approver(&approvers, &cluster->users[i], ROLE_ADMIN, hsms, hsms);
	return approvers;
}

/*
 * Returns the highest quorum value for 'service' among 'hsms', and stores the HSMs that enforce a
 * quorum in '*enforcing'. The other HSMs ignore the signatures.
 */
static unsigned find_guards(
    const struct inventory *cluster, enum quorum_service service, uint64_t hsms, uint64_t *guards)
{
	unsigned value = QUORUM_OFF;

	*guards = hsms & LISTED_HSMS;
	if (*guards != 0)
		return cluster->quorum[service];
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		const unsigned own = cluster->hsms[i].quorum[service];

		if (!((hsms >> i) & 1U) || own < QUORUM_MIN)
			continue;
		*guards |= UINT64_C(1) << i;
		value = own > value ? own : value;
	}
	return value;
}

struct approvers service_approvers(
    const struct inventory *cluster, enum quorum_service service, uint64_t hsms)
{
	uint64_t guards = 0;
	const unsigned value = find_guards(cluster, service, hsms, &guards);

	return find_admins(cluster, value, guards != 0 ? guards : hsms);
}

bool spoils_approval(
    const struct inventory *cluster, enum quorum_service service, const struct inventory_user *user)
{
	uint64_t guards = 0;

	(void)find_guards(cluster, service, cluster->serving, &guards);
	return (user->admin_on & user->quorum_on) && !signs_on(user, ROLE_ADMIN, guards);
}

struct approvers approvers_for_value(const struct inventory *cluster, unsigned value)
{
	return find_admins(cluster, value, cluster->serving);
}

static uint64_t shared_on(const struct spread *spread, const char *name)
{
	for (size_t i = 0; spread->variance && i < spread->variance->n_shares; i++) {
		if (strcmp(spread->variance->shares[i].user, name) == 0)
			return spread->variance->shares[i].shared_on;
	}
	return spread->held_by;
}

static struct approvers find_key_users(
    const struct inventory *cluster, const struct key_record *key, unsigned value, uint64_t hsms)
{
	struct approvers approvers = {.value = value};

	if (value < QUORUM_MIN)
		return approvers;
	for (size_t i = 0; i < key->n_sharees; i++)
		add_approver(&approvers, inventory_user(cluster, key->sharees[i]), ROLE_CRYPTO_USER,
		    hsms, shared_on(spread_of(cluster, key), key->sharees[i]));
	add_approver(&approvers, inventory_user(cluster, key->owner), ROLE_CRYPTO_USER, hsms, hsms);
	return approvers;
}

struct approvers key_managers(const struct inventory *cluster, const struct key_record *key)
{
	return find_key_users(cluster, key, key->manage_quorum, spread_of(cluster, key)->held_by);
}

struct approvers key_users_on(
    const struct inventory *cluster, const struct key_record *key, uint64_t hsm)
{
	return find_key_users(cluster, key, key->use_quorum, hsm);
}

struct approvers key_users(const struct inventory *cluster, const struct key_record *key)
{
	uint64_t holders = spread_of(cluster, key)->held_by;
	struct approvers best = key_users_on(cluster, key, holders);

	if (holders & answering_hsms(cluster))
		holders &= answering_hsms(cluster);
	for (; best.value >= QUORUM_MIN && holders != 0; holders &= holders - 1) {
		const struct approvers here = key_users_on(cluster, key, holders & -holders);

		if (here.ready + here.locked > best.ready + best.locked)
			best = here;
	}
	return best;
}

bool can_manage_users(const struct inventory *cluster, uint64_t hsms)
{
	const struct approvers approvers = service_approvers(cluster, QUORUM_USER, hsms);

	for (size_t i = 0; i < cluster->n_users; i++) {
		if (logs_in_on(&cluster->users[i], ROLE_ADMIN, hsms))
			return is_met(&approvers);
	}
	return false;
}

static bool is_needed(const struct approvers *approvers)
{
	return approvers->value >= QUORUM_MIN && is_met(approvers) &&
	       approvers->lasting < approvers->value;
}

const char *service_that_needs(const struct inventory *cluster, const struct inventory_user *user)
{
	for (enum quorum_service service = 0; service < QUORUM_VALUES; service++) {
		const struct approvers approvers =
		    service_approvers(cluster, service, cluster->serving);
		uint64_t guards = 0;

		(void)find_guards(cluster, service, cluster->serving, &guards);
		if (is_needed(&approvers) && signs_on(user, ROLE_ADMIN, guards))
			return quorum_service_name(service);
	}
	return NULL;
}

static bool is_user_of(const struct key_record *key, const char *name)
{
	for (size_t i = 0; i < key->n_sharees; i++) {
		if (strcmp(key->sharees[i], name) == 0)
			return true;
	}
	return key_knows(key, FACT(FACT_OWNER)) && strcmp(key->owner, name) == 0;
}

const struct key_record *key_that_needs(
    const struct inventory *cluster, const struct inventory_user *user)
{
	for (size_t i = 0; (user->crypto_user_on & user->quorum_on) && i < cluster->n_keys; i++) {
		const struct key_record *key = &cluster->keys[i];
		struct approvers managers, users;

		if (!is_user_of(key, user->name) || spread_of(cluster, key)->is_deleted)
			continue;
		managers = key_managers(cluster, key);
		users = key_users(cluster, key);
		if (is_needed(&managers) || is_needed(&users))
			return key;
	}
	return NULL;
}
