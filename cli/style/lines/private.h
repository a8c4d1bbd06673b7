/* The shell's side of lines.h. */
#ifndef LOCALHSM_CLI_STYLE_LINES_PRIVATE_H
#define LOCALHSM_CLI_STYLE_LINES_PRIVATE_H

#include "cli/input.h"
#include "cli/lines.h"
#include "cli/parse.h"

/* parse.c */

/* The name below path that word stands for, which may be in child; word itself if there is none. */
const char *lines_command_word(
    const struct program *program, const char *path, const char *word, struct table_child *child);
/* The index of the option that word names, or -1. */
int lines_option(const struct line_style *style, const struct command *command, const char *word);
/* How many of the words belong to the first command: all, unless it is COMMAND_LEADS. */
size_t lines_first_length(const struct program *program, const struct words *words);
/* Whether the program's arguments are commands. If so, skips the word that says it. */
bool lines_take_single(const struct line_style *style, struct words *words);
/* The program as its own arguments see it: with the start as its only command. */
struct program lines_starter(const struct program *program);

/* help.c */

/* "-l <label>", "<handle>". */
void lines_append_option(const struct option_spec *option, struct bytes *out);
/* The options of a command as its syntax has them, each after a blank. */
void lines_append_options(const struct command *command, struct bytes *out);
void lines_append_syntax(
    const struct program *program, const struct command *command, struct bytes *out);
/* The help of an option, with its choices and its default. */
void lines_append_meaning(const struct option_spec *option, struct bytes *out);
/* The help of a command, a group, or the program. */
void lines_help(
    const struct program *program, const char *path, bool interactive, struct bytes *out);

/* usage.c */
void lines_append_fault(
    const struct program *program, const struct parsed *parsed, struct bytes *out);
void lines_usage(const struct program *program, const struct words *words,
    const struct parsed *parsed, struct bytes *out);

/* man.c: the forms in SYNOPSIS, and COMMANDS. */
void lines_man_synopsis(const struct program *program, struct bytes *out);
void lines_man_commands(const struct program *program, struct bytes *out);

/* reply.c: as input.read, but a program with a line style shows the prompt without a terminal too.
 */
enum input_result lines_read(
    struct shell *shell, const char *prompt, const char *before, struct secret *line);

#endif
