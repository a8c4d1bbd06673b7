/* Declares the code that 'localhsm destroy' and 'localhsm leave' share. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_REMOVAL_H
#define LOCALHSM_COMMANDS_LOCALHSM_REMOVAL_H

#include "base/attributes.h"

struct command_context;
struct error;
struct host;
struct reply;
struct reply_node;
struct share_view;

extern const struct reply_node removal_answer;

/*
 * Replaces the hint in the error for a missing estate (ERR_ESTATE_MISSING). The default hint
 * suggests creating a cluster, which doesn't help a user who is deleting resources.
 */
void removal_explain_missing(struct error *err);

/*
 * Performs the steps that are common to 'localhsm destroy' and 'localhsm leave'. Closes the
 * database, calls the 'remove' callback, removes the clusters from the client configuration, and
 * fills in 'reply'. 'view' describes the shared database that this host was using, if any.
 */
MUST_CHECK int removal_run(struct command_context *context,
    int (*remove)(const struct host *host, struct error *err), const struct share_view *view,
    struct reply *reply, struct error *err);

#endif
