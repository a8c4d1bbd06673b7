/* Determines which cluster a command applies to. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_CLUSTER_CHOICE_H
#define LOCALHSM_COMMANDS_LOCALHSM_CLUSTER_CHOICE_H

#include "cli/command.h"
#include "commands/common/complete.h"
#include "localhsm/cluster-name.h"

struct args;

/* The default value that the help shows for a cluster ID option. */
#define ONLY_CLUSTER "the existing cluster, if there is only one"

/* Defines --cluster-id, which can also be positional. 'otherwise' is its default, or NULL. */
#define CLUSTER_CHOICE_OPTION(text, otherwise)                                                     \
	{                                                                                          \
	    .name = "cluster-id",                                                                  \
	    .positional = "CLUSTER",                                                               \
	    .type = OPTION_STRING,                                                                 \
	    .flags = OPTION_NOT_EMPTY,                                                             \
	    .complete = complete_cluster_names,                                                    \
	    .help = (text),                                                                        \
	    .default_text = (otherwise),                                                           \
	}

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

/*
 * Returns the argument that selects a cluster in a suggested localhsm command. It is the cluster's
 * name if that is unambiguous and needs no quotes, and 'cluster_id' otherwise.
 */
const char *cluster_argument(const struct cluster_names *names, const char *cluster_id);

/*
 * Implements the 'advise' hook for two mistakes: a cluster name that is passed to an AWS command,
 * and an inventory's directory that is passed in place of a cluster.
 */
void advise_about_cluster(
    const struct command_context *context, const struct args *args, struct error *err);

#endif
