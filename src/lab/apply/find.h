/* Determines which declared resources already exist, and checks that the rest can be created. */
#ifndef LOCALHSM_LAB_APPLY_FIND_H
#define LOCALHSM_LAB_APPLY_FIND_H

#include "lab/apply/plan.h"

struct client;
struct connection;

/* Advice that is appended to an error when a change requires quorum approval. */
#define APPROVAL_ADVICE                                                                            \
	". Make the change with cloudhsm-cli instead. Have the approvers sign a quorum token, "    \
	"and specify the token file with --approval"

/*
 * Looks up the declared clusters by their Name tag, and records their existing users, keys, and
 * settings in 'plan'. Returns ERR_LAB if an existing resource can't be changed to match its
 * declaration.
 *
 * This function modifies no resources, but it has two side effects:
 * - It tests passwords by logging in, and the HSMs record those attempts.
 * - It adds any missing clusters to the in-memory client configuration, and writes their CA
 *   certificate files.
 */
MUST_CHECK int apply_find(const struct lab *lab, struct lab_plan *plan, struct error *err);

/*
 * Looks up a cluster's existing users, keys, and quorum values, and records them in 'cluster'. The
 * cluster must be in the client's configuration.
 */
MUST_CHECK int apply_find_contents(
    const char *home, struct client *client, struct declared_cluster *cluster, struct error *err);

/*
 * Records which of a cluster's declared keys exist, and how they differ from the declaration. An
 * admin must be logged in.
 */
MUST_CHECK int apply_find_keys(
    struct connection *connection, struct declared_cluster *cluster, struct error *err);

#endif
