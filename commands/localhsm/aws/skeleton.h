/* --generate-cli-skeleton: what calls and answers of an operation look like, without any call. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_SKELETON_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_SKELETON_H

#include "base/attributes.h"
#include "cli/command.h"

#include <stdbool.h>

struct api_operation;
struct args;
struct error;
struct reply;

enum aws_skeleton { AWS_SKELETON_INPUT, AWS_SKELETON_OUTPUT, AWS_SKELETONS };
extern const struct option_choice aws_skeletons[AWS_SKELETONS];
extern const char *const aws_later_skeletons[];

/* Whether args ask for one; then *skeleton is which. */
bool aws_skeleton_wanted(const struct args *args, enum aws_skeleton *skeleton);
/* All members of an input, to be filled in for --cli-input-json. ERR_MEMORY. */
MUST_CHECK int aws_skeleton_input(
    const struct api_operation *operation, struct reply *reply, struct error *err);
/* An answer with every member that it can have, each text its own name. */
void aws_skeleton_output(const struct reply_node *answer, struct reply *reply);

#endif
