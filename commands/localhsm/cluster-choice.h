/* Determines which cluster a command applies to. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_CLUSTER_CHOICE_H
#define LOCALHSM_COMMANDS_LOCALHSM_CLUSTER_CHOICE_H

#include "localhsm/cluster-name.h"

/* The default value that the help shows for a cluster ID option. */
#define ONLY_CLUSTER "the existing cluster, if there is only one"

/*
 * Determines the ID of the cluster to use. On entry, *cluster_id is a cluster ID, a cluster name,
 * or NULL. On success, it points to a cluster ID, which may be stored in 'choice'.
 *
 * If *cluster_id is NULL, the estate must have exactly one cluster across all Regions. Returns
 * ERR_LAB if there are none. If there are several, returns ERR_USAGE with a message that tells the
 * user to specify 'option'.
 */
MUST_CHECK int cluster_choose(struct estate *estate, const char *option,
    struct cluster_choice *choice, const char **cluster_id, struct error *err);

#endif
