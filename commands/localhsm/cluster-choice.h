/* Determines which cluster a command applies to. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_CLUSTER_CHOICE_H
#define LOCALHSM_COMMANDS_LOCALHSM_CLUSTER_CHOICE_H

#include "localhsm/cluster-name.h"

#define ONLY_CLUSTER "the only cluster" /* Describes the default cluster in an option's help. */

/*
 * Resolves the cluster ID or name in *cluster_id with estate_resolve_name(). If *cluster_id is
 * NULL, selects the only cluster in any Region, and points *cluster_id to its ID in 'choice'.
 *
 * When selecting a default, returns ERR_LAB if there are no clusters. If there are several, returns
 * ERR_USAGE with a message that tells the user to specify 'option'.
 */
MUST_CHECK int cluster_choose(struct estate *estate, const char *option,
    struct cluster_choice *choice, const char **cluster_id, struct error *err);

#endif
