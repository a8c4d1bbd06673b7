/* Every command of localhsm, each in the file of its name, and what else the table joins. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_COMMANDS_H
#define LOCALHSM_COMMANDS_LOCALHSM_COMMANDS_H

#include "cli/command.h"

#define HEADING(first, title)
#define COMMAND(name) extern const struct command name;
#include "commands/localhsm/commands.def"
#undef COMMAND
#undef HEADING

/* Sections of the manual page that no table can tell. */
#define MANUAL_SECTIONS 7
extern const struct manual_section manual_sections[MANUAL_SECTIONS];

#endif
