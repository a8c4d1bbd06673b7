/*
 * These functions look up commands, subcommands, and options in a program's tables. A command's
 * options include those that the framework adds for its output format.
 */
#ifndef LOCALHSM_CLI_TABLE_H
#define LOCALHSM_CLI_TABLE_H

#include "cli/command.h"

#include <stddef.h>

struct bytes;

/*
 * The buffer size for a command's full name, such as "key wrap rsa-aes". The tests in tests/table
 * check that every name fits.
 */
#define TABLE_PATH_MAX 128

/* A subcommand or subgroup, as returned by table_next_child(). */
struct table_child {
	char name[TABLE_PATH_MAX];
	char path[TABLE_PATH_MAX];
	const char *summary;
};

/* Returns the command whose full name is exactly 'path', or NULL. */
const struct command *table_command(const struct program *program, const char *path);
/*
 * Returns the parent command of 'path', or NULL. For example, "login" is the parent of "login
 * mfa-token-sign".
 */
const struct command *table_parent(const struct program *program, const char *path);
/* Returns true if 'command' has an option with the same name as 'option'. 'command' may be NULL. */
bool table_has_option(const struct command *command, const struct option_spec *option);
/* Returns true if 'path' names a group, or a command that has subcommands. */
bool table_has_children(const struct program *program, const char *path);
/*
 * Writes 'path' and 'word' to 'joined', separated by a space. Returns false if the result doesn't
 * name a command or group.
 */
bool table_descend(
    const struct program *program, const char *path, const char *word, char joined[TABLE_PATH_MAX]);
/*
 * Iterates over the subcommands of 'path' in table order. Set '*at' to 0 before the first call.
 * Returns false when no subcommands are left.
 */
bool table_next_child(
    const struct program *program, const char *path, size_t *at, struct table_child *child);
/* Returns the one-line summary of a command or group, or an empty string if it has none. */
const char *table_summary(const struct program *program, const char *path);
/* Returns the heading that the help prints above a command or group, or NULL. */
const char *table_heading(const struct program *program, const char *path);
/*
 * Returns the command that 'path' names, or the first command in that group. Returns NULL if there
 * is neither.
 */
const struct command *table_first_command(const struct program *program, const char *path);

/*
 * Returns the number of options. The command's own options come first, followed by those of its
 * output format.
 */
size_t table_option_count(const struct command *command);
const struct option_spec *table_option(const struct command *command, size_t index);
/* These functions return the index of the option with the specified long or short name, or -1. */
int table_option_by_name(const struct command *command, const char *name, size_t len);
int table_option_by_short(const struct command *command, char letter);
/*
 * Returns the index in the option table of the positional argument at position 'count', where 0 is
 * the first position. Returns -1 if there is no such argument.
 */
int table_option_by_position(const struct command *command, size_t count);
/*
 * Searches the subcommands of 'path' for a global option (OPTION_ANYWHERE) named 'name', and
 * returns NULL if there is none. For commands that imitate the AWS CLI, 'name' may be abbreviated,
 * but an exact match takes precedence.
 */
const struct option_spec *table_option_below(
    const struct program *program, const char *path, const char *name, size_t len);

bool table_takes_secret(const struct command *command);
/*
 * Returns true if the command takes both a secret option and a trailing list of arguments. The user
 * must separate the two with "--".
 */
bool table_needs_separator(const struct command *command);

bool option_takes_value(const struct option_spec *option);
/* Returns true if the option is a positional argument. */
bool option_is_positional(const struct option_spec *option);
/* Appends the option's name as the user types it, such as "--username", "-a", or "<FILE>". */
void option_append_flag(const struct option_spec *option, struct bytes *out);
/*
 * Appends the option with its placeholder, such as "--username <USERNAME>" or "--filter
 * [<FILTER>...]".
 */
void option_append_usage(const struct option_spec *option, struct bytes *out);

/* Returns true if the help and the man page list the option's choices below the option. */
static inline bool option_lists_choices(const struct option_spec *option)
{
	return option->n_choices > 0 && (option->flags & OPTION_MANY_CHOICES) == 0;
}

static inline bool option_is_shown(const struct option_spec *option)
{
	return (option->flags & OPTION_HIDDEN) == 0;
}

#endif
