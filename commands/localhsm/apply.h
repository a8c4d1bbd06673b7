/* Lets other commands, such as 'localhsm serve', run 'localhsm apply' as their first step. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_APPLY_H
#define LOCALHSM_COMMANDS_LOCALHSM_APPLY_H

#include "base/attributes.h"

struct command_context;
struct error;
struct reply;

/*
 * Creates the resources that the file declares, after creating the simulated account if necessary.
 * Leaves the account and the client configuration open. If 'reply' is NULL, no result or advice is
 * printed.
 */
MUST_CHECK int apply_file(
    struct command_context *context, const char *path, struct reply *reply, struct error *err);

#endif
