/*
 * Runs an AWS API operation as a command, as the AWS CLI does. The command's options become the
 * request parameters, and the response becomes the command's output.
 *
 * derived-group.c generates the commands from the API models at startup. When a command runs,
 * aws_call() builds and validates the request (input.h), fetches each page of results (paging.h),
 * and formats the response (answer.h).
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_CALL_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_CALL_H

#include "base/attributes.h"
#include "cli/command.h"
#include "localhsm/api-model.h"

struct args;
struct error;
struct reply;

/*
 * Calls the API operation in the selected Region, and writes the response to 'reply'. This is the
 * 'run' hook of every API command.
 */
MUST_CHECK int aws_call(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err);
/* Returns the exception name that the command's AWS service uses for an error code. */
const char *aws_exception_name(const char *path, enum error_code code);

#endif
