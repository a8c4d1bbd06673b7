/*
 * Generates the man page sections that describe one command. They are used both in the command's
 * own page and in the page of its program or group.
 */
#ifndef LOCALHSM_CLI_MAN_COMMAND_H
#define LOCALHSM_CLI_MAN_COMMAND_H

#include "cli/command.h"

struct bytes;

/*
 * Appends the part of the SYNOPSIS that follows the command's name. If 'parent' is not NULL, the
 * text starts with the parent command's options and the subcommand's name.
 */
void man_synopsis(const struct command *command, const struct command *parent, struct bytes *out);
/*
 * These two functions write parts of a command group's man page. The first appends a synopsis
 * without the options that the whole group shares. The second appends an OPTIONS section for those
 * shared options.
 */
void man_own_synopsis(const struct command *command, struct bytes *out);
void man_shared_options(const struct command *command, struct bytes *out);
/* Appends the OPTIONS section. */
void man_options(const struct command *command, struct bytes *out);
/* Appends the section that describes the command's JSON output, if the command has any. */
void man_answer(const struct command *command, struct bytes *out);
/* Appends the EXAMPLES section, if the command has examples. */
void man_examples(const struct program *program, const struct command *command, struct bytes *out);

#endif
