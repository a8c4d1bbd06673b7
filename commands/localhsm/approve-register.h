/* Implements 'localhsm approve --register', which registers signing keys for existing users. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_APPROVE_REGISTER_H
#define LOCALHSM_COMMANDS_LOCALHSM_APPROVE_REGISTER_H

#include "cli/command.h"

MUST_CHECK int approve_run_register(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err);

#endif
