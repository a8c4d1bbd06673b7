/*
 * Lets an option's completion function see the rest of the line, so that it can offer only values
 * that the command accepts. Each function takes the `to` argument of option_complete_fn.
 */
#ifndef LOCALHSM_CLI_COMPLETION_H
#define LOCALHSM_CLI_COMPLETION_H

#include <stddef.h>

/* Returns the path of the command, such as "key list". */
const char *completion_path(const void *to);
/* Returns the name of the option whose value is being completed, without its hyphens. */
const char *completion_option_name(const void *to);
/* Returns one of the values that precede the cursor for the named option, or NULL after the last.
 */
const char *completion_value(const void *to, const char *name, size_t index);

#endif
