/*
 * Implements --generate-cli-skeleton, which prints a sample request or response without calling the
 * operation.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_SKELETON_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_SKELETON_H

#include "base/attributes.h"
#include "cli/command.h"

struct api_operation;
struct args;
struct error;
struct reply;

enum aws_skeleton { AWS_SKELETON_INPUT, AWS_SKELETON_OUTPUT, AWS_SKELETONS };
extern const struct option_choice aws_skeletons[AWS_SKELETONS];
extern const char *const aws_later_skeletons[];

/*
 * Returns true if --generate-cli-skeleton was specified, and stores the requested type in
 * '*skeleton'.
 */
bool aws_skeleton_wanted(const struct args *args, enum aws_skeleton *skeleton);
/*
 * Outputs a sample request with every parameter, as a template for --cli-input-json. Returns 0 or
 * ERR_MEMORY.
 */
MUST_CHECK int aws_skeleton_input(
    const struct api_operation *operation, struct reply *reply, struct error *err);
/* Outputs a sample response with every field. Each string field has its own name as its value. */
void aws_skeleton_output(const struct reply_node *answer, struct reply *reply);

#endif
