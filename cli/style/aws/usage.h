/* Declares the struct cli_style callbacks that format usage errors as the AWS CLI does. */
#ifndef LOCALHSM_CLI_STYLE_AWS_USAGE_H
#define LOCALHSM_CLI_STYLE_AWS_USAGE_H

#include "cli/usage.h"

void aws_append_lead(const struct program *program, const struct parsed *parsed, struct bytes *out);
int aws_usage(const struct program *program, const struct words *words, const struct parsed *parsed,
    bool interactive, struct bytes *out);

#endif
