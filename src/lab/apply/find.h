/* Determines which declared resources already exist, and checks that the rest can be created. */
#ifndef LOCALHSM_LAB_APPLY_FIND_H
#define LOCALHSM_LAB_APPLY_FIND_H

#include "lab/apply/make.h"

struct connection;

/* Advice that is appended to an error when a change requires quorum approval. */
#define APPROVAL_ADVICE                                                                            \
	". Make the change with cloudhsm-cli instead. Have the approvers sign a quorum token, "    \
	"and specify the token file with --approval"
/* Each of these two takes a cluster ID. */
#define CHECK_ADVICE ". To see the repair, run 'localhsm check --cluster-id %s'"
#define FAULT_ADVICE ". To remove the fault, run 'localhsm fault clear --cluster-id %s'"

/*
 * Looks up the declared clusters by their Name tag, and records their existing users, keys, and
 * settings in the plan. Returns ERR_LAB if an existing resource can't be changed to match its
 * declaration.
 *
 * This function has these side effects:
 * - It logs in as each cluster's admin, if the declared password is correct.
 * - It updates the in-memory client configuration, and writes missing CA certificate files.
 * - After all other clusters have passed, it adds the missing HSMs to each cluster that has no
 *   reachable HSM.
 */
MUST_CHECK int apply_find(const struct apply_job *job, struct error *err);

/*
 * Looks up a cluster's existing users and keys, and records them in 'cluster'. The cluster must be
 * in the client configuration, and inspect_cluster() must have been called.
 */
MUST_CHECK int apply_find_contents(
    const struct apply_job *job, struct declared_cluster *cluster, struct error *err);

MUST_CHECK int apply_find_users(
    const struct apply_job *job, struct declared_cluster *cluster, struct error *err);

/*
 * Records which of a cluster's declared keys exist, and how they differ from the declaration. An
 * admin must be logged in.
 */
MUST_CHECK int apply_find_keys(
    struct connection *connection, struct declared_cluster *cluster, struct error *err);
/* Returns true if an existing key lacks a declared attribute value or share. */
bool declared_key_needs_update(const struct declared_key *key);
/* Returns true if a key of cluster->users[owner] must be created or updated. */
bool declared_owner_has_work(const struct declared_cluster *cluster, size_t owner);

/* outage.c */
/*
 * If a fault, a joining HSM, or a quorum prevents the repair of a difference between HSMs, adds a
 * warning and removes the repair from the plan.
 */
void apply_skip_blocked_repairs(const struct apply_job *job, struct declared_cluster *cluster);
MUST_CHECK int apply_check_outage(
    const struct lab *lab, const struct declared_cluster *cluster, struct error *err);
/* Returns true if at least one of the cluster's active HSMs is unreachable. */
bool apply_has_outage(const struct declared_cluster *cluster);

#endif
