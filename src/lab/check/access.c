/* Determines which users can log in to each HSM of a cluster and approve quorum operations. */
#include "lab/check/access.h"

#include "base/guess.h"
#include "base/text.h"
#include "lab/check.h"
#include "localhsm/api-kms.h"

#include <string.h>

bool check_is_in_service(const struct inventory *cluster)
{
	const enum cluster_state state = cluster->state;

	/* The AWS API reports ACTIVE only some time after the cluster has been activated. */
	if (state == CLUSTER_INITIALIZED)
		return cluster->n_users > 0 && cluster->users[0].role != ROLE_UNACTIVATED_ADMIN;
	return state == CLUSTER_ACTIVE || state == CLUSTER_DEGRADED ||
	       state == CLUSTER_UPDATE_IN_PROGRESS || cluster_state_is_migrating(state);
}

size_t check_count_hsms(uint64_t mask)
{
	return (size_t)__builtin_popcountll(mask);
}

uint64_t access_responding_hsms(const struct inventory *cluster)
{
	uint64_t mask = cluster->serving;

	for (size_t i = 0; i < cluster->n_hsms; i++)
		mask &= ~((uint64_t)!faults_allow_requests(&cluster->hsms[i].faults) << i);
	return mask;
}

uint64_t access_reachable_hsms(const struct inventory *cluster)
{
	return access_responding_hsms(cluster) & ~cluster->client_refused_on;
}

const struct spread *check_key_spread(const struct inventory *cluster, const struct key_record *key)
{
	static const struct spread listed = {.held_by = LISTED_HSMS};

	return cluster->key_spreads ? &cluster->key_spreads[key - cluster->keys] : &listed;
}

bool check_has_ambiguous_label(const struct inventory *cluster, const struct key_record *key)
{
	return cluster->is_from_lists && key->label && strcmp(key->label, "inconsistent") == 0;
}

bool check_hsms_disagree(const struct inventory *cluster)
{
	bool disagree = cluster->mtls_level == MTLS_INCONSISTENT;

	for (size_t i = 0; i < QUORUM_VALUES; i++)
		disagree |= cluster->quorum_lower_on[i] != 0;
	for (size_t i = 0; i < cluster->n_anchors; i++)
		disagree |= cluster->anchors[i].is_inconsistent;
	for (size_t i = 0; i < cluster->n_users; i++)
		disagree |= cluster->users[i].is_inconsistent || cluster->users[i].password_differs;
	for (size_t i = 0; i < cluster->n_keys; i++) {
		const struct spread *spread = check_key_spread(cluster, &cluster->keys[i]);

		disagree |= cluster->is_from_lists
				? cluster->keys[i].is_inconsistent ||
				      check_has_ambiguous_label(cluster, &cluster->keys[i])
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

bool access_is_unlocked_on(const struct inventory_user *user, enum user_role role, uint64_t hsms)
{
	return user && covers(role_on(user, role) & ~user->locked_on, hsms);
}

bool access_can_log_in_on(const struct inventory_user *user, enum user_role role, uint64_t hsms)
{
	return access_is_unlocked_on(user, role, hsms) &&
	       inventory_hsms_agree(user->same_password, hsms) &&
	       inventory_hsms_agree(user->same_key, hsms & user->mfa_on);
}

const struct inventory_user *access_find_hidden_lock(const struct inventory *cluster, uint64_t hsms)
{
	const uint64_t reached = access_reachable_hsms(cluster);

	for (size_t i = 0; !cluster->is_from_lists && i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if ((user->locked_on & cluster->serving & hsms) && !(user->locked_on & reached) &&
		    (user->spread.held_by & reached) && !user->spread.is_deleted)
			return user;
	}
	return NULL;
}

uint64_t access_kms_hsms(const struct inventory *cluster)
{
	const struct inventory_user *user = inventory_user(cluster, KMS_USER);

	if (!user || cluster->n_key_stores == 0)
		return 0;
	return user->crypto_user_on & ~user->locked_on & ~cluster->kms_refused_on;
}

/* Checking whether a repair command would remove a user's MFA key or quorum signing key */

static bool newest_copy_lacks(const struct inventory_user *user, uint64_t registered_on)
{
	return registered_on != 0 && user->spread.newest_on != 0 &&
	       !(registered_on & user->spread.newest_on);
}

bool repair_drops_mfa(const struct inventory_user *user)
{
	return newest_copy_lacks(user, user->mfa_on);
}

/* Changing a password also removes the user's quorum signing key if the user has MFA enabled. */
bool repair_drops_quorum(const struct inventory_user *user)
{
	const bool gets_password =
	    user->is_locked || !inventory_hsms_agree(user->same_password, user->spread.held_by);

	return newest_copy_lacks(user, user->quorum_on) ||
	       (gets_password && (user->mfa_on & user->quorum_on));
}

/* Quorum approvals */

/*
 * Returns true if every HSM in 'hsms' accepts the user's signature. All of them must, because a
 * single rejected signature invalidates the whole quorum token.
 */
static bool can_approve_on(const struct inventory_user *user, enum user_role role, uint64_t hsms)
{
	return covers(role_on(user, role) & user->quorum_on, hsms) &&
	       inventory_hsms_agree(user->same_key, hsms);
}

/*
 * Adds a user to the counts of quorum approvers. 'allowed_on' is a mask of the HSMs on which the
 * user may approve. For a key's quorum, these are the HSMs on which the user has access to the key.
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
		approvers->locked += can_approve_on(user, role, hsms);
		if (!approvers->first_locked || can_approve_on(user, role, hsms))
			approvers->first_locked = user;
	} else if (can_approve_on(user, role, hsms)) {
		approvers->ready++;
		approvers->ready_after_repairs +=
		    !user->spread.is_deleted && !repair_drops_quorum(user);
	} else if (approvers->unregistered++ == 0) {
		approvers->first_unregistered = user;
	}
}

bool approvers_suffice(const struct approvers *approvers)
{
	const size_t locked = guess_chosen() == GUESS_LOCKED_APPROVER ? 0 : approvers->locked;

	return approvers->value < QUORUM_MIN || approvers->ready + locked >= approvers->value;
}

bool approvers_could_suffice(const struct approvers *approvers)
{
	struct approvers registered = *approvers;

	registered.ready += approvers->unregistered;
	return approvers_suffice(&registered);
}

static struct approvers count_admin_approvers(
    const struct inventory *cluster, unsigned value, uint64_t hsms)
{
	struct approvers approvers = {.value = value};

	for (size_t i = 0; i < cluster->n_users; i++)
		add_approver(&approvers, &cluster->users[i], ROLE_ADMIN, hsms, hsms);
	return approvers;
}

/*
 * Returns the highest quorum value for 'service' among the HSMs in 'hsms'. Sets '*enforcing' to a
 * mask of the HSMs that require quorum approval for the service.
 */
static unsigned find_enforcing_hsms(const struct inventory *cluster, enum quorum_service service,
    uint64_t hsms, uint64_t *enforcing)
{
	unsigned value = QUORUM_OFF;

	*enforcing = hsms & LISTED_HSMS;
	if (*enforcing != 0)
		return cluster->quorum[service];
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		const unsigned own = cluster->hsms[i].quorum[service];

		if (!((hsms >> i) & 1U) || own < QUORUM_MIN)
			continue;
		*enforcing |= UINT64_C(1) << i;
		value = own > value ? own : value;
	}
	return value;
}

struct approvers approvers_for_service(
    const struct inventory *cluster, enum quorum_service service, uint64_t hsms)
{
	uint64_t enforcing = 0;
	const unsigned value = find_enforcing_hsms(cluster, service, hsms, &enforcing);

	return count_admin_approvers(cluster, value, enforcing != 0 ? enforcing : hsms);
}

bool access_invalidates_token(
    const struct inventory *cluster, enum quorum_service service, const struct inventory_user *user)
{
	uint64_t enforcing = 0;

	(void)find_enforcing_hsms(cluster, service, cluster->serving, &enforcing);
	return (user->admin_on & user->quorum_on) && !can_approve_on(user, ROLE_ADMIN, enforcing);
}

static bool has_one_key(const struct inventory_user *user)
{
	return inventory_hsms_agree(user->same_key, user->spread.held_by);
}

bool access_endangers_token(
    const struct inventory *cluster, enum quorum_service service, const struct inventory_user *user)
{
	const unsigned value = approvers_for_service(cluster, service, cluster->serving).value;

	if (!(user->admin_on & user->quorum_on) ||
	    can_approve_on(user, ROLE_ADMIN, cluster->serving))
		return false;
	return !has_one_key(user) ||
	       approvers_for_value(cluster, value).ready_after_repairs >= value;
}

const struct inventory_user *access_find_doubtful_approver(
    const struct inventory *cluster, enum quorum_service service)
{
	uint64_t enforcing = 0;
	struct approvers others = {
	    .value = find_enforcing_hsms(cluster, service, cluster->serving, &enforcing)};
	const struct inventory_user *doubtful = NULL;

	for (size_t i = 0; enforcing != 0 && i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if (has_one_key(user))
			add_approver(&others, user, ROLE_ADMIN, enforcing, enforcing);
		else if (can_approve_on(user, ROLE_ADMIN, enforcing))
			doubtful = user;
	}
	return others.ready_after_repairs < others.value ? doubtful : NULL;
}

struct approvers approvers_for_value(const struct inventory *cluster, unsigned value)
{
	return count_admin_approvers(cluster, value, cluster->serving);
}

static uint64_t shared_on(const struct spread *spread, const char *name)
{
	for (size_t i = 0; spread->variance && i < spread->variance->n_shares; i++) {
		if (strcmp(spread->variance->shares[i].user, name) == 0)
			return spread->variance->shares[i].shared_on;
	}
	return spread->held_by;
}

static struct approvers count_key_approvers(
    const struct inventory *cluster, const struct key_record *key, unsigned value, uint64_t hsms)
{
	struct approvers approvers = {.value = value};

	if (value < QUORUM_MIN)
		return approvers;
	for (size_t i = 0; i < key->n_sharees; i++)
		add_approver(&approvers, inventory_user(cluster, key->sharees[i]), ROLE_CRYPTO_USER,
		    hsms, shared_on(check_key_spread(cluster, key), key->sharees[i]));
	add_approver(&approvers, inventory_user(cluster, key->owner), ROLE_CRYPTO_USER, hsms, hsms);
	return approvers;
}

struct approvers approvers_for_key_management(
    const struct inventory *cluster, const struct key_record *key)
{
	return count_key_approvers(
	    cluster, key, key->manage_quorum, check_key_spread(cluster, key)->held_by);
}

bool access_can_manage_key_on_any(
    const struct inventory *cluster, const struct key_record *key, uint64_t hsms)
{
	for (hsms &= check_key_spread(cluster, key)->held_by; hsms != 0; hsms &= hsms - 1) {
		const struct approvers here =
		    count_key_approvers(cluster, key, key->manage_quorum, hsms & -hsms);

		if (approvers_suffice(&here))
			return true;
	}
	return false;
}

struct approvers approvers_for_key_usage_on(
    const struct inventory *cluster, const struct key_record *key, uint64_t hsm)
{
	return count_key_approvers(cluster, key, key->use_quorum, hsm);
}

struct approvers approvers_for_key_usage(
    const struct inventory *cluster, const struct key_record *key)
{
	uint64_t holders = check_key_spread(cluster, key)->held_by;
	struct approvers best = approvers_for_key_usage_on(cluster, key, holders);

	if (holders & access_responding_hsms(cluster))
		holders &= access_responding_hsms(cluster);
	for (; best.value >= QUORUM_MIN && holders != 0; holders &= holders - 1) {
		const struct approvers here =
		    approvers_for_key_usage_on(cluster, key, holders & -holders);

		if (here.ready + here.locked > best.ready + best.locked)
			best = here;
	}
	return best;
}

bool access_can_manage_users(const struct inventory *cluster, uint64_t hsms)
{
	const struct approvers approvers = approvers_for_service(cluster, QUORUM_USER, hsms);

	for (size_t i = 0; i < cluster->n_users; i++) {
		if (access_can_log_in_on(&cluster->users[i], ROLE_ADMIN, hsms))
			return approvers_suffice(&approvers);
	}
	return false;
}

static bool is_broken_by_repairs(const struct approvers *approvers)
{
	return approvers->value >= QUORUM_MIN && approvers_suffice(approvers) &&
	       approvers->ready_after_repairs < approvers->value;
}

/*
 * Judges each HSM by its own quorum value. Even if no token can satisfy all HSMs, an HSM that
 * accepts a token can still have its value lowered, unless it loses an approver first.
 */
static bool is_needed_on_any_hsm(
    const struct inventory *cluster, enum quorum_service service, const struct inventory_user *user)
{
	for (uint64_t hsms = user->admin_on & ~LISTED_HSMS; hsms != 0; hsms &= hsms - 1) {
		const uint64_t hsm = hsms & -hsms;
		const struct approvers here = approvers_for_service(cluster, service, hsm);

		if (user->spread.is_deleted
			? here.value >= QUORUM_MIN && here.ready_after_repairs < here.value
			: is_broken_by_repairs(&here) && can_approve_on(user, ROLE_ADMIN, hsm))
			return true;
	}
	return false;
}

const char *access_dependent_service(
    const struct inventory *cluster, const struct inventory_user *user)
{
	for (enum quorum_service service = 0; service < QUORUM_VALUES; service++) {
		const struct approvers approvers =
		    approvers_for_service(cluster, service, cluster->serving);
		uint64_t enforcing = 0;

		(void)find_enforcing_hsms(cluster, service, cluster->serving, &enforcing);
		if ((is_broken_by_repairs(&approvers) &&
			can_approve_on(user, ROLE_ADMIN, enforcing)) ||
		    is_needed_on_any_hsm(cluster, service, user))
			return quorum_service_name(service);
	}
	return NULL;
}

static bool is_user_of(const struct key_record *key, const char *name)
{
	if (text_is_among(name, key->sharees, key->n_sharees))
		return true;
	return key_knows(key, FACT(FACT_OWNER)) && strcmp(key->owner, name) == 0;
}

const struct key_record *access_dependent_key(
    const struct inventory *cluster, const struct inventory_user *user)
{
	for (size_t i = 0; (user->crypto_user_on & user->quorum_on) && i < cluster->n_keys; i++) {
		const struct key_record *key = &cluster->keys[i];
		struct approvers managers, users;

		if (!is_user_of(key, user->name) || check_key_spread(cluster, key)->is_deleted)
			continue;
		managers = approvers_for_key_management(cluster, key);
		users = approvers_for_key_usage(cluster, key);
		if (is_broken_by_repairs(&managers) || is_broken_by_repairs(&users))
			return key;
		/* As in is_needed_on_any_hsm(), an HSM that can still approve must stay able to. */
		for (uint64_t hsms = user->crypto_user_on &
				     check_key_spread(cluster, key)->held_by & ~LISTED_HSMS;
		    hsms != 0; hsms &= hsms - 1) {
			managers =
			    count_key_approvers(cluster, key, key->manage_quorum, hsms & -hsms);
			if (is_broken_by_repairs(&managers))
				return key;
		}
	}
	return NULL;
}

static bool remains(const struct inventory *cluster, const char *name)
{
	const struct inventory_user *user = inventory_user(cluster, name);

	return user && !user->spread.is_deleted;
}

/* Finds a key that would have too few users for its quorum, even if all registered signing keys. */
static const struct key_record *find_key_with_too_few_users(
    const struct inventory *cluster, const struct inventory_user *user)
{
	for (size_t i = 0; i < cluster->n_keys; i++) {
		const struct key_record *key = &cluster->keys[i];
		const unsigned value =
		    key->manage_quorum > key->use_quorum ? key->manage_quorum : key->use_quorum;
		size_t count;

		if (value < QUORUM_MIN || !is_user_of(key, user->name) ||
		    check_key_spread(cluster, key)->is_deleted)
			continue;
		count = remains(cluster, key->owner);
		for (size_t j = 0; j < key->n_sharees; j++)
			count += remains(cluster, key->sharees[j]);
		if (count < value)
			return key;
	}
	return NULL;
}

struct dependent_quorum check_find_dependent_quorum(
    const struct inventory *cluster, const struct inventory_user *user)
{
	const struct key_record *key = access_dependent_key(cluster, user);

	return (struct dependent_quorum){access_dependent_service(cluster, user),
	    key ? key : find_key_with_too_few_users(cluster, user)};
}
