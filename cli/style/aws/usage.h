/* Declares the struct cli_style callbacks that format usage errors as the AWS CLI does. */
#ifndef LOCALHSM_CLI_STYLE_AWS_USAGE_H
#define LOCALHSM_CLI_STYLE_AWS_USAGE_H

#include "cli/usage.h"

/*
 * Appends the usage line and the list of help commands that the AWS CLI prints before a usage
 * error. The AWS CLI omits this text for some errors, and so does this function.
 */
void aws_append_lead(const struct program *program, const struct parsed *parsed, struct bytes *out);
/* Implements the 'usage' callback of struct cli_style. */
int aws_usage(const struct program *program, const struct words *words, const struct parsed *parsed,
    bool interactive, struct bytes *out);

#endif
