/* Declares the localhsm commands and man page sections that table.c combines into the program. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_COMMANDS_H
#define LOCALHSM_COMMANDS_LOCALHSM_COMMANDS_H

#include "cli/command.h"

#define HEADING(first, title)
#define COMMAND(name) extern const struct command name;
#include "commands/localhsm/commands.def"
#undef COMMAND
#undef HEADING

/* The handwritten sections of the man page. All other sections are generated. */
#define MANUAL_SECTIONS 7
extern const struct manual_section manual_sections[MANUAL_SECTIONS];

#endif
