/* What may stand where the cursor is: command words, options, values. */
#ifndef LOCALHSM_CLI_COMPLETE_H
#define LOCALHSM_CLI_COMPLETE_H

#include "cli/command.h"

#include <stdbool.h>
#include <stddef.h>

struct words;

struct candidates {
	char **at; /* sorted, none twice */
	size_t count;
	const char *prefix; /* what stands before a value in its word: "--role=" */
	bool failed;
	bool is_file; /* any file may stand there, those of candidates among them */
};

#define CANDIDATES_INIT                                                                            \
	{                                                                                          \
		NULL, 0, "", false, false                                                          \
	}

/*
 * The exit status of __complete where a file is wanted: the shells of the system know more of
 * files' names than we do ("~", how they are quoted) and complete them themselves.
 */
#define COMPLETE_FILE_EXIT 3

/*
 * Fills candidates, which must be empty, with whole words that may stand for the last of words, as
 * far as that one is typed. session: the words of a session count too.
 */
void complete(const struct program *program, void *app, const struct words *words, bool session,
    struct candidates *candidates);
void candidates_done(struct candidates *candidates);

/* The length of what all candidates begin with. */
size_t candidates_common(const struct candidates *candidates);

#endif
