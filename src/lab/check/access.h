/*
 * Determines which users can log in to a cluster's HSMs and approve quorum operations. Sets of HSMs
 * are bit masks, in which bit i represents cluster->hsms[i].
 */
#ifndef LOCALHSM_LAB_CHECK_ACCESS_H
#define LOCALHSM_LAB_CHECK_ACCESS_H

#include "lab/inventory/inventory.h"

/* The client's key availability check requires a key to exist on this many HSMs. */
#define HSMS_FOR_KEYS 2

/* Returns true if the cluster has been activated and isn't being deleted. */
bool check_is_in_service(const struct inventory *cluster);
size_t check_count_hsms(uint64_t mask);
/* Returns a mask of the active HSMs that respond to requests despite any injected faults. */
uint64_t access_responding_hsms(const struct inventory *cluster);
/* Returns a mask of the responding HSMs that accept connections from this host's client. */
uint64_t access_reachable_hsms(const struct inventory *cluster);
/*
 * Returns true if users, keys, or policies differ between HSMs. In a simulated cluster, a key that
 * is just waiting to be synchronized doesn't count as a difference.
 */
bool check_hsms_disagree(const struct inventory *cluster);

/*
 * Returns true if the user has 'role' and is unlocked on every HSM in 'hsms'. 'user' may be NULL.
 */
bool access_is_unlocked_on(const struct inventory_user *user, enum user_role role, uint64_t hsms);
/*
 * Returns true if the user can log in with 'role' on every HSM in 'hsms'. The account must be
 * unlocked, and must have the same password and MFA key on all of those HSMs. A real cluster
 * doesn't reveal passwords, so its HSMs are assumed to agree. 'user' may be NULL.
 */
bool access_can_log_in_on(const struct inventory_user *user, enum user_role role, uint64_t hsms);

/*
 * Finds a user who isn't locked out now, but would be if the HSMs in 'hsms' became reachable. Such
 * a user is locked on one of those HSMs, but not on any HSM that is currently reachable.
 *
 * Returns NULL if there is no such user. Always returns NULL for a real cluster, because we can't
 * tell on which of its HSMs a user is locked.
 */
const struct inventory_user *access_find_hidden_lock(
    const struct inventory *cluster, uint64_t hsms);

/* Returns a mask of the HSMs on which kmsuser is unlocked and has the password that KMS knows. */
uint64_t access_kms_hsms(const struct inventory *cluster);

/* Counts the users who could approve a quorum operation on a given set of HSMs. */
struct approvers {
	unsigned value; /* The number of approvals that the quorum requires. */
	/*
	 * Both fields count users who have registered the same signing key on every HSM. 'ready'
	 * counts the unlocked users, and 'locked' counts the locked users.
	 */
	size_t ready, locked;
	/*
	 * The number of users who can approve a quorum request now, and who will still be able to
	 * after the report's repair commands are run.
	 */
	size_t ready_after_repairs;
	/*
	 * The number of users who could approve a quorum request if they registered a signing key.
	 */
	size_t unregistered;
	const struct inventory_user *first_locked, *first_unregistered, *first_absent;
	bool is_presumed;
};
/* Returns true if the users who already have a signing key are enough to meet the quorum. */
bool approvers_suffice(const struct approvers *approvers);
/* Returns true if the quorum would be met after every eligible user registered a signing key. */
bool approvers_could_suffice(const struct approvers *approvers);
/* Counts the admins who can approve an operation of 'service' on the HSMs in 'hsms'. */
struct approvers approvers_for_service(
    const struct inventory *cluster, enum quorum_service service, uint64_t hsms);
/*
 * Returns true if some HSMs would reject a quorum token that contains this admin's signature,
 * because the admin's signing key is missing or different on those HSMs.
 */
bool access_invalidates_token(const struct inventory *cluster, enum quorum_service service,
    const struct inventory_user *user);
/*
 * Returns true if this admin shouldn't sign, although the HSMs that require approval might accept
 * the signature. Either the admin has several signing keys and might use the wrong one, or other
 * admins can approve instead and a repaired quorum value would make more HSMs verify the token.
 */
bool access_endangers_token(const struct inventory *cluster, enum quorum_service service,
    const struct inventory_user *user);
/*
 * Returns an admin whose approval 'service' needs, but whose signing key differs between HSMs, or
 * NULL. The HSMs that require approval might have an old key, which the admin might have discarded.
 */
const struct inventory_user *access_find_doubtful_approver(
    const struct inventory *cluster, enum quorum_service service);
/* Counts the admins who could approve an operation if every HSM had the quorum value 'value'. */
struct approvers approvers_for_value(const struct inventory *cluster, unsigned value);
/*
 * Counts the users who can approve a change to the key. Every HSM that has the key must accept
 * their approvals.
 */
struct approvers approvers_for_key_management(
    const struct inventory *cluster, const struct key_record *key);
/* Returns true if one of the HSMs in 'hsms' has the key, and enough approvers to change it. */
bool access_can_manage_key_on_any(
    const struct inventory *cluster, const struct key_record *key, uint64_t hsms);
/*
 * Counts the users who can approve a use of the key. A single HSM performs each operation, so this
 * returns the counts for the HSM with the most approvers.
 */
struct approvers approvers_for_key_usage(
    const struct inventory *cluster, const struct key_record *key);
struct approvers approvers_for_key_usage_on(
    const struct inventory *cluster, const struct key_record *key, uint64_t hsm);
/*
 * Returns true if an admin can log in to every HSM in 'hsms' and get enough approvals to manage
 * users.
 */
bool access_can_manage_users(const struct inventory *cluster, uint64_t hsms);

/*
 * These functions return true if repairing the user's account would remove its MFA key or its
 * quorum signing key, respectively.
 */
bool repair_drops_mfa(const struct inventory_user *user);
bool repair_drops_quorum(const struct inventory_user *user);
/*
 * These functions return a service or a key whose quorum depends on this user's signing key, or
 * NULL if there is none.
 */
const char *access_dependent_service(
    const struct inventory *cluster, const struct inventory_user *user);
const struct key_record *access_dependent_key(
    const struct inventory *cluster, const struct inventory_user *user);

/*
 * Returns true if an inventory shows the key's label as "inconsistent". That word might be the
 * actual label, or it might mean that the label differs between HSMs.
 */
bool check_has_ambiguous_label(const struct inventory *cluster, const struct key_record *key);
/*
 * Returns a description of which HSMs have the key. An inventory doesn't include this information,
 * so its keys are assumed to be on all HSMs.
 */
const struct spread *check_key_spread(
    const struct inventory *cluster, const struct key_record *key);

#endif
