/* Parses a shell script into a tree of commands, and records where each command's output goes. */
#ifndef LOCALHSM_LAB_TRANSLATE_OUTLINE_H
#define LOCALHSM_LAB_TRANSLATE_OUTLINE_H

#include "base/pool.h"

#include <stddef.h>

/* A substring of the script. A length of 0 means that the substring is absent. */
struct span {
	const char *at;
	size_t len;
};
/*
 * Returns true if 'span' is one of the words in 'list'. Each word in the list must have a space
 * before and after it.
 */
bool span_is_among(struct span span, const char *list);

/* A simple command, block, function definition, or substitution. */
struct outline_command {
	const char *start, *end;    /* 'end' points just past the last argument. */
	size_t parent;              /* Index of the enclosing command. */
	struct span name;           /* Name of the program, or of the function being defined. */
	struct span output, errors; /* The targets of the > and 2> redirections. */
	bool is_function;
	/* True if the output goes to a pipe, a substitution, or a file descriptor above 2. */
	bool is_captured;
};

/* The commands of a script, sorted by start position. Index 0 represents the script itself. */
struct outline {
	struct pool pool;
	struct outline_command *commands;
	size_t count;
};

/*
 * Parses a script. Returns false if memory runs out or the script is nested too deeply. The caller
 * must free outline->pool, even after a failure.
 */
bool outline_read(const char *text, struct outline *outline);
/*
 * Returns the index of the last command that starts at or before the position 'at' in the script.
 */
size_t outline_find(const struct outline *outline, const char *at);

#endif
