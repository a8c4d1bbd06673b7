/* What the users of a cluster can do on each of its HSMs. Masks are those of the inventory. */
#ifndef LOCALHSM_LAB_CHECK_OUTLOOK_H
#define LOCALHSM_LAB_CHECK_OUTLOOK_H

#include "lab/inventory/inventory.h"

/* The key availability check asks for so many. */
#define HSMS_FOR_KEYS 2

bool is_in_service(const struct inventory *cluster);
size_t count_hsms(uint64_t mask);
/* The HSMs with contents that no fault keeps from answering. */
uint64_t answering_hsms(const struct inventory *cluster);
/* Those of them that admit this host's client. */
uint64_t reached_hsms(const struct inventory *cluster);
/* Whether they disagree about more than keys that are yet to be copied. */
bool hsms_disagree(const struct inventory *cluster);

/* Logins. user may be NULL. */

/* Whether all of these HSMs have the user in that role, and unlocked. */
bool is_welcome_on(const struct inventory_user *user, enum user_role role, uint64_t hsms);
/* That, and one password and one second factor are sure to fit them all. */
bool logs_in_on(const struct inventory_user *user, enum user_role role, uint64_t hsms);

/* A user who is locked on one of these HSMs, and on none that the client reaches; or NULL. */
const struct inventory_user *find_hidden_lock(const struct inventory *cluster, uint64_t hsms);

/* The HSMs that have kmsuser unlocked, with the password of the key store. */
uint64_t kms_admitted_on(const struct inventory *cluster);

/* The users who may approve a request that some HSMs judge together. */
struct approvers {
	unsigned value;       /* how many must */
	size_t ready, locked; /* they have one key on all of those HSMs */
	size_t lasting;       /* they are ready, and stay so whatever is repaired */
	size_t unregistered;  /* they can log in to register */
	const struct inventory_user *first_locked, *first_unregistered, *first_absent;
	bool is_presumed;
};
/* Whether the signatures that count are enough. */
bool is_met(const struct approvers *approvers);
/* Whether they are enough once all have registered who can. */
bool can_be_met(const struct approvers *approvers);
/* For a change that is to reach these HSMs. */
struct approvers service_approvers(
    const struct inventory *cluster, enum quorum_service service, uint64_t hsms);
/* Whether some HSMs take the admin's signature, and others refuse the whole token for it. */
bool spoils_approval(const struct inventory *cluster, enum quorum_service service,
    const struct inventory_user *user);
/* As if all HSMs had that value. */
struct approvers approvers_for_value(const struct inventory *cluster, unsigned value);
/* A change of a key goes to all HSMs that have it. */
struct approvers key_managers(const struct inventory *cluster, const struct key_record *key);
/* One HSM serves a use: these are the approvers of the best one. */
struct approvers key_users(const struct inventory *cluster, const struct key_record *key);
struct approvers key_users_on(
    const struct inventory *cluster, const struct key_record *key, uint64_t hsm);
/* Whether an admin, with enough approvers, is sure to change users on all of these HSMs. */
bool can_manage_users(const struct inventory *cluster, uint64_t hsms);

/* Whether a new password, as the repair of the user sets it, removes these registrations. */
bool repair_drops_mfa(const struct inventory_user *user);
bool repair_drops_quorum(const struct inventory_user *user);
/* The service or the key whose quorum needs the user's registration, or NULL. */
const char *service_that_needs(const struct inventory *cluster, const struct inventory_user *user);
const struct key_record *key_that_needs(
    const struct inventory *cluster, const struct inventory_user *user);

/* Whether lists show it with the label that they also give a key whose labels differ. */
bool has_doubtful_label(const struct inventory *cluster, const struct key_record *key);
/* For lists, one that says nothing. */
const struct spread *spread_of(const struct inventory *cluster, const struct key_record *key);

#endif
