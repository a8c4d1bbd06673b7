/* localhsm apply, for commands that begin with it. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_APPLY_H
#define LOCALHSM_COMMANDS_LOCALHSM_APPLY_H

#include "base/attributes.h"

struct command_context;
struct error;
struct reply;

/*
 * Makes what the file declares, and the estate if there is none. Leaves the estate and the
 * configuration open. reply NULL: there is no answer and no advice.
 */
MUST_CHECK int apply_file(
    struct command_context *context, const char *path, struct reply *reply, struct error *err);

#endif
