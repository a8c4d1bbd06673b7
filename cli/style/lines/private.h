/*
 * Declares the internal functions that parse arguments and print help for key_mgmt_util and similar
 * tools (see cli/lines.h).
 *
 * style.c splits the command line into commands, and parse.c parses each argument. The framework
 * then calls help.c to print help, usage.c to report a usage error, or reply.c to print the
 * command's output. The program must set its 'line_style' field.
 */
#ifndef LOCALHSM_CLI_STYLE_LINES_PRIVATE_H
#define LOCALHSM_CLI_STYLE_LINES_PRIVATE_H

#include "cli/input.h"
#include "cli/lines.h"
#include "cli/style/style.h"

/*
 * Expands an abbreviated command name. Returns the full name of the subcommand of 'path' that
 * 'word' matches, or 'word' itself if there is no match. The result may point into 'child'.
 */
const char *lines_command_word(
    const struct program *program, const char *path, const char *word, struct table_child *child);
/* Returns the index of the option that 'word' names, or -1 if there is none. */
int lines_option(const struct line_style *style, const struct command *command, const char *word);
/*
 * A command line can contain two commands, such as loginHSM followed by listUsers (see
 * COMMAND_LEADS). Returns the number of arguments that belong to the first command.
 */
size_t lines_first_command_length(const struct program *program, const struct words *words);
/* Parses one argument, which can be an option, a request for help or the version, or a value. */
int lines_take_word(struct parser *parser, char *word, size_t at);

/* Appends the syntax of one option, such as "-l <label>" or "<handle>". */
void lines_append_option(const struct option_spec *option, struct bytes *out);
/* Appends the syntax of all of a command's options, with a space before each. */
void lines_append_options(const struct command *command, struct bytes *out);
/* Appends the command's "Syntax:" line, wrapped to 80 columns. */
void lines_append_syntax(
    const struct program *program, const struct command *command, struct bytes *out);
/* Appends an option's help text, followed by its choices and its default value. */
void lines_append_option_help(const struct option_spec *option, struct bytes *out);
/* Appends the help for a command, a group, or the whole program. */
void lines_help(
    const struct program *program, const char *path, enum help_mode mode, struct bytes *out);

/* Appends a one-line description of the usage error in 'parsed'. */
void lines_append_usage_error(
    const struct program *program, const struct parsed *parsed, struct bytes *out);
/* Implements the 'usage' callback of struct cli_style. */
int lines_usage(const struct program *program, const struct words *words,
    const struct parsed *parsed, bool interactive, struct bytes *out);

/* These functions append the SYNOPSIS and COMMANDS sections of the program's man page. */
void lines_man_synopsis(const struct program *program, struct bytes *out);
void lines_man_commands(const struct program *program, struct bytes *out);

#endif
