/*
 * Handles options that are accepted for compatibility with AWS's tools, but have no effect in
 * localhsm.
 */
#ifndef LOCALHSM_COMMANDS_COMMON_NO_EFFECT_H
#define LOCALHSM_COMMANDS_COMMON_NO_EFFECT_H

#include "cli/command.h"

/*
 * Marks an option as having no effect. Put it in the option's help, between the description of the
 * AWS behavior and the reason.
 */
#define NO_EFFECT ". This option has no effect in localhsm, because "

/*
 * Prints a warning for each specified option that has no effect. Options that must be used together
 * get only one warning.
 */
void warn_of_no_effect(
    struct command_context *context, const struct command *command, const struct args *args);

#endif
