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
 * Rewrites the advice in an ERR_ESTATE_MISSING error. The default advice is to create a cluster,
 * which is unhelpful for a user who is deleting resources.
 */
void removal_explain_missing(struct error *err);

/*
 * Closes the database, calls 'remove', removes the clusters from the client configuration, and
 * fills in 'reply'. 'view' describes how the database was shared before the removal.
 */
MUST_CHECK int removal_run(struct command_context *context,
    int (*remove)(const struct host *host, struct error *err), const struct share_view *view,
    struct reply *reply, struct error *err);

#endif
