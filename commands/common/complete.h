/*
 * Declares tab completion callbacks for the IDs of clusters, HSMs, and backups. They offer nothing
 * if the simulator or the client hasn't been set up.
 */
#ifndef LOCALHSM_COMMANDS_COMMON_COMPLETE_H
#define LOCALHSM_COMMANDS_COMMON_COMPLETE_H

#include "cli/command.h"

struct host;

option_complete_fn complete_clusters, complete_hsms, complete_backups;
/* Completes both the IDs and the names of clusters. */
option_complete_fn complete_cluster_names;
/* Completes the IDs of clusters and backups. */
option_complete_fn complete_resources;
/* Offers the IDs of the clusters in host->config, and notes their names if the estate is open. */
void complete_from_host(
    const struct host *host, void (*add)(void *to, const char *candidate), void *to);
/* Completes the IDs of the clusters in the client's configuration file. */
option_complete_fn complete_configured;

#endif
