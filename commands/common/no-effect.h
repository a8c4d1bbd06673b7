/*
 * Handles options that are accepted for compatibility with AWS's tools, but have no effect in
 * localhsm.
 */
#ifndef LOCALHSM_COMMANDS_COMMON_NO_EFFECT_H
#define LOCALHSM_COMMANDS_COMMON_NO_EFFECT_H

#include "cli/command.h"

/*
 * Marks an option as having no effect. Use it in the option's help text, like this:
 * "API endpoint" NO_EFFECT "clusters are looked up in the simulator"
 */
#define NO_EFFECT ". This option has no effect in localhsm, because "

/*
 * Prints a warning for each option on the command line that has no effect in localhsm. Options that
 * must be used together share one warning.
 */
void warn_of_no_effect(
    struct command_context *context, const struct command *command, const struct args *args);

#endif
