/* The usage function of style_aws. */
#ifndef LOCALHSM_CLI_STYLE_AWS_USAGE_H
#define LOCALHSM_CLI_STYLE_AWS_USAGE_H

#include "cli/usage.h"

int aws_usage(const struct program *program, const struct words *words, const struct parsed *parsed,
    bool interactive, struct bytes *out);

#endif
