/* Finds the tab completions for a command line: command names, option names, and option values. */
#ifndef LOCALHSM_CLI_COMPLETE_H
#define LOCALHSM_CLI_COMPLETE_H

#include "base/bytes.h"
#include "cli/command.h"

#include <stddef.h>

struct words;

struct candidates {
	char **at; /* The candidates, sorted and without duplicates. */
	size_t count;
	/* The text that precedes the value in the same argument, such as "--role=". */
	const char *prefix;
	bool failed;
	bool is_file;       /* True if the argument being completed is a file path. */
	struct bytes notes; /* Pairs of NUL-terminated strings: a candidate, and its note. */
};

#define CANDIDATES_INIT {.prefix = ""}

/*
 * The hidden __complete command exits with this status to tell the user's shell to complete a file
 * name. The shell is better at that, because it can expand "~" and quote file names.
 */
#define COMPLETE_FILE_EXIT 3

/*
 * Fills 'candidates', which must be empty, with the completions of the last element of 'words'. If
 * 'session' is true, the built-in commands of an interactive session are included.
 */
void complete(const struct program *program, void *app, const struct words *words, bool session,
    struct candidates *candidates);
void candidates_done(struct candidates *candidates);

/* Returns the note to show next to a candidate, or NULL if the candidate has none. */
const char *candidates_note(const struct candidates *candidates, size_t index);
/* Returns the length of the longest prefix that all candidates share. */
size_t candidates_common(const struct candidates *candidates);

#endif
