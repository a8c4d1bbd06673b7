/*
 * Generates the man page sections that describe one command. They are used both in the command's
 * own page and in the page of its program or group.
 */
#ifndef LOCALHSM_CLI_MAN_COMMAND_H
#define LOCALHSM_CLI_MAN_COMMAND_H

#include "cli/command.h"

struct bytes;

/*
 * Appends a command's options to the SYNOPSIS section of a man page. For a subcommand that has a
 * 'parent', the parent's options and the subcommand's name come first.
 */
void man_synopsis(const struct command *command, const struct command *parent, struct bytes *out);
/*
 * These functions write parts of the man page for a group of commands. man_own_synopsis() appends
 * one command's synopsis, without the options that all the commands share. man_shared_options()
 * appends an OPTIONS section for the shared options.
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
