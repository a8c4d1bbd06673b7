/*
 * Operations of AWS's services as commands: options become the members of a call's input, and
 * the members of its answer the command's. A command is its words and the operation's name.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_CALL_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_CALL_H

#include "base/attributes.h"
#include "cli/command.h"
#include "localhsm/api-model.h"

struct args;
struct error;
struct reply;

/* The run hook: calls the operation, in the region of --region, and fills in the answer. */
MUST_CHECK int aws_call(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err);
/* The exception_name hook: each service has its own names. */
const char *aws_exception_name(const char *path, enum error_code code);

#endif
