/*
 * Determines which command a command line names.
 *
 * A parent command's options may appear between the words of the name. For example, "login
 * --username u --role admin mfa-token-sign --token f" names "login mfa-token-sign". Options with
 * OPTION_ANYWHERE may also appear before or between those words.
 */
#ifndef LOCALHSM_CLI_RESOLVE_H
#define LOCALHSM_CLI_RESOLVE_H

#include "cli/table.h"

#include <stddef.h>

struct words;

#define RESOLVE_DEPTH 8

struct resolution {
	/* The longest command or group name that was recognized. It is empty if there was none. */
	char path[TABLE_PATH_MAX];
	const struct command *command; /* The command that 'path' names, or NULL. */
	size_t at[RESOLVE_DEPTH];      /* The indexes of the arguments that make up 'path'. */
	size_t depth;
	size_t end; /* The index of the first unrecognized argument, or the argument count. */
	/*
	 * The option that is still waiting for a value at the end of the line, or NULL. Tab
	 * completion uses this.
	 */
	const struct option_spec *awaits;
	/*
	 * True if the option in 'awaits' is a list option that already has a value. The next
	 * argument can then be either another value or another option.
	 */
	bool list_open;
	size_t n_positional; /* The number of positional arguments that were found. */
};

/* Finds the command that 'words' names, and stores the result in 'resolution'. */
void resolve(
    const struct program *program, const struct words *words, struct resolution *resolution);

/* Returns the option that would receive the next positional argument, or NULL. */
const struct option_spec *resolution_positional(const struct resolution *resolution);
/* Returns true if the argument at 'index' is part of the command's name. */
bool resolution_has_word(const struct resolution *resolution, size_t index);

/*
 * Returns true if 'word' looks like an option, such as "--x" or "-x". The arguments "-5" and "-"
 * are values, not options.
 */
bool word_is_option(const char *word);

#endif
