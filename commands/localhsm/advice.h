/* What a person has to know once clusters have come into the configuration of the client host. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_ADVICE_H
#define LOCALHSM_COMMANDS_LOCALHSM_ADVICE_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>

struct cluster_view;
struct command_context;
struct config;
struct estate;

/* Clusters that the configuration names; the template's, which stands for none, is not counted. */
size_t advice_count_clusters(const struct config *config);
/*
 * A warning that commands must say which cluster they mean, with the ids, if there are several now
 * and more than there were before. Of those that the estate does not have it says how they are
 * taken out.
 */
void advise_several(struct command_context *context, struct estate *estate,
    const struct config *config, size_t before);
/* The zone that has the fewest HSMs of a cluster. The cluster must have a subnet. */
const char *advice_next_zone(const struct cluster_view *cluster);
/* Hints for a terminal: how to begin with the cluster that up has made. */
void advise_beginning(struct command_context *context, const struct config *config,
    const struct cluster_view *cluster, bool has_new_admin);

#endif
