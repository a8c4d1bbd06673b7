/* configure-dyn: its commands, in the order of its help. */
#include "commands/programs.h"

#include "commands/configure/library.h"

static const struct command *const commands[] = {&command_configure_dyn};

static const struct manual_section sections[] = {
    {"ENVIRONMENT", LIBRARY_ENVIRONMENT},
    {"FILES", LIBRARY_FILES(CONFIG_DYN)},
};

const struct program configure_dyn = {
    LIBRARY_PROGRAM("the OpenSSL engine", CONFIG_DYN, commands, sections)};
