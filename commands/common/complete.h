/*
 * Declares tab completion callbacks for the IDs of clusters, HSMs, and backups. They offer nothing
 * if the simulator or the client hasn't been set up.
 */
#ifndef LOCALHSM_COMMANDS_COMMON_COMPLETE_H
#define LOCALHSM_COMMANDS_COMMON_COMPLETE_H

#include "cli/command.h"

option_complete_fn complete_clusters, complete_hsms, complete_backups;
/* Completes both the IDs and the names of clusters. */
option_complete_fn complete_cluster_names;
/* Completes the IDs of clusters and backups. */
option_complete_fn complete_resources;
/* Completes the IDs of the clusters in the client's configuration file. */
option_complete_fn complete_configured;

#endif
