/* Prints hints and warnings after clusters are added to the client configuration. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_ADVICE_H
#define LOCALHSM_COMMANDS_LOCALHSM_ADVICE_H

#include "base/attributes.h"

#include <stddef.h>

struct cluster_view;
struct command_context;
struct config;
struct estate;

/*
 * Returns the number of clusters in the client configuration. A new configuration file contains a
 * placeholder entry, which isn't counted.
 */
size_t advice_count_clusters(const struct config *config);
/*
 * If the client configuration now has several clusters, warns that cloudhsm-cli requires
 * --cluster-id. 'before' is the previous number of clusters. No warning is printed unless the
 * number has increased.
 *
 * The warning lists the cluster IDs, and shows how to remove any clusters that no longer exist.
 */
void advise_several(struct command_context *context, struct estate *estate,
    const struct config *config, size_t before);
/* Prints a hint on how to get the IDs of named clusters as shell variables. */
void advise_variables(struct command_context *context);
/* Prints hints on how to start using a cluster that 'localhsm up' has just created. */
void advise_beginning(struct command_context *context, const struct config *config,
    const struct cluster_view *cluster, bool has_new_admin);

#endif
