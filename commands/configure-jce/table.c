/* configure-jce: its commands, in the order of its help. */
#include "commands/programs.h"

#include "commands/configure/library.h"

static const struct command *const commands[] = {&command_configure_jce};

static const struct manual_section sections[] = {
    {"ENVIRONMENT", LIBRARY_ENVIRONMENT},
    {"FILES", LIBRARY_FILES(CONFIG_JCE)},
};

const struct program configure_jce = {
    LIBRARY_PROGRAM("the JCE provider", CONFIG_JCE, commands, sections)};
