/* The shell's side of lines.h. */
#ifndef LOCALHSM_CLI_STYLE_LINES_PRIVATE_H
#define LOCALHSM_CLI_STYLE_LINES_PRIVATE_H

#include "cli/input.h"
#include "cli/lines.h"
#include "cli/style/style.h"

/* parse.c */

/* The name below path that word stands for, which may be in child; word itself if there is none. */
const char *lines_command_word(
    const struct program *program, const char *path, const char *word, struct table_child *child);
/* The index of the option that word names, or -1. */
int lines_option(const struct line_style *style, const struct command *command, const char *word);
/* How many of the words belong to the first command: all, unless it is COMMAND_LEADS. */
size_t lines_first_length(const struct program *program, const struct words *words);
int lines_take_word(struct parser *parser, char *word, size_t at);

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
    const struct program *program, const char *path, enum help_mode mode, struct bytes *out);

/* usage.c */
void lines_append_fault(
    const struct program *program, const struct parsed *parsed, struct bytes *out);
int lines_usage(const struct program *program, const struct words *words,
    const struct parsed *parsed, bool interactive, struct bytes *out);

/* man.c: the forms in SYNOPSIS, and COMMANDS. */
void lines_man_synopsis(const struct program *program, struct bytes *out);
void lines_man_commands(const struct program *program, struct bytes *out);

#endif
