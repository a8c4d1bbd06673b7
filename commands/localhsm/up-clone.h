/* Handles the parts of 'localhsm up' that concern the source of a clone. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_UP_CLONE_H
#define LOCALHSM_COMMANDS_LOCALHSM_UP_CLONE_H

#include "localhsm/cluster-name.h"

struct args;
struct command_context;
struct lab_cluster_request;

/*
 * Finds the cluster that --clone-of names, and stores its ID in 'request', with 'source' as the
 * storage. The source's HSM type, size, and Region replace the defaults for the omitted options.
 */
MUST_CHECK int up_clone_prepare(struct estate *estate, const struct args *args,
    struct cluster_choice *source, struct lab_cluster_request *request, const char **region,
    struct error *err);

/*
 * Finds the cluster from whose backup 'clone' was created. 'estate' must be the handle for the
 * clone's Region. Returns false if the cluster isn't a clone, or if the backup can't be read.
 */
bool up_clone_find_source(
    struct estate *estate, const struct cluster_view *clone, struct cluster_choice *source);

/*
 * Warns if a new clone doesn't have the current contents of its source. 'is_fresh' is true if the
 * backup was created for this clone.
 */
void up_clone_warn_of_differences(struct command_context *context, struct estate *estate,
    const char *source_id, const struct cluster_view *clone, bool is_fresh);

#endif
