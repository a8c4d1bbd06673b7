/* Declares the commands of cloudhsm-cli, and the other tables that make up the program. */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_COMMANDS_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_COMMANDS_H

#include "cli/command.h"

#define COMMAND(name) extern const struct command name;
#include "commands/cloudhsm-cli/commands.def"
#undef COMMAND

/*
 * Common command-line mistakes and their corrections. The count must match the table in mistakes.c.
 */
#define MISTAKES 180
extern const struct mistake mistakes[MISTAKES];

/* The man page sections that aren't generated from the command table. */
#define MANUAL_SECTIONS 11
extern const struct manual_section manual_sections[MANUAL_SECTIONS];

#endif
