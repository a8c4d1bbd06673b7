/* The shell's side of look.h. */
#ifndef LOCALHSM_CLI_STYLE_LINES_PRIVATE_H
#define LOCALHSM_CLI_STYLE_LINES_PRIVATE_H

#include "cli/input.h"
#include "cli/lines.h"
#include "cli/parse.h"

/* parse.c */

/* The name below path that word stands for, which may be in child; word itself if there is none. */
const char *look_command_word(
    const struct program *program, const char *path, const char *word, struct table_child *child);
/* The index of the option that word names, or -1. */
int look_option(const struct look *look, const struct command *command, const char *word);
/* How many of the words belong to the first command: all, unless it is COMMAND_LEADS. */
size_t look_first_length(const struct program *program, const struct words *words);
/* Whether the program's arguments are commands. If so, skips the word that says it. */
bool look_take_single(const struct look *look, struct words *words);
/* The program as its own arguments see it: with the start as its only command. */
struct program look_starter(const struct program *program);

/* help.c */

/* "-l <label>", "<handle>". */
void look_append_option(const struct option_spec *option, struct bytes *out);
/* The options of a command as its syntax has them, each after a blank. */
void look_append_options(const struct command *command, struct bytes *out);
void look_append_syntax(
    const struct program *program, const struct command *command, struct bytes *out);
/* The help of an option, with its choices and its default. */
void look_append_meaning(const struct option_spec *option, struct bytes *out);
/* The help of a command, a group, or the program. */
void look_help(
    const struct program *program, const char *path, bool interactive, struct bytes *out);

/* usage.c */
void look_append_fault(
    const struct program *program, const struct parsed *parsed, struct bytes *out);
void look_usage(const struct program *program, const struct words *words,
    const struct parsed *parsed, struct bytes *out);

/* man.c: the forms in SYNOPSIS, and COMMANDS. */
void look_man_synopsis(const struct program *program, struct bytes *out);
void look_man_commands(const struct program *program, struct bytes *out);

/* reply.c: as input.read, but a program with a look shows the prompt without a terminal too.
 */
enum input_result look_read(
    struct shell *shell, const char *prompt, const char *before, struct secret *line);

#endif
