/* Every command of cloudhsm-cli, and what else the table joins. */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_COMMANDS_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_COMMANDS_H

#include "cli/command.h"

#define COMMAND(name) extern const struct command name;
#include "commands/cloudhsm-cli/commands.def"
#undef COMMAND

/* Words that people try, and what they meant: as many rows as mistakes.c has. */
#define MISTAKES 177
extern const struct mistake mistakes[MISTAKES];

/* Sections of the manual page that no table can tell. */
#define MANUAL_SECTIONS 10
extern const struct manual_section manual_sections[MANUAL_SECTIONS];

#endif
