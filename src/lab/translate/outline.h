/* The commands of a whole shell script, how they nest, and where their output goes. */
#ifndef LOCALHSM_LAB_TRANSLATE_OUTLINE_H
#define LOCALHSM_LAB_TRANSLATE_OUTLINE_H

#include "base/pool.h"

#include <stdbool.h>
#include <stddef.h>

/* A part of the script; len is 0 if there is none. */
struct span {
	const char *at;
	size_t len;
};
/* Whether it is one of the words of a list, which has a blank before and after each. */
bool span_is_among(struct span span, const char *list);

/* A simple command, a block, a function or a substitution. */
struct outline_command {
	const char *start, *end;    /* end: of its last argument */
	size_t parent;              /* the command that contains it */
	struct span name;           /* of the program, or of the function that it defines */
	struct span output, errors; /* the files of > and 2> */
	bool is_function;
	bool is_captured; /* a pipe, a substitution or a descriptor above 2 takes its output */
};

/* The commands are in the order of their starts. The first is the script itself. */
struct outline {
	struct pool pool;
	struct outline_command *commands;
	size_t count;
};

/* False if memory runs out, or the script nests too deep. The caller ends the pool anyway. */
bool outline_read(const char *text, struct outline *outline);
/* The last command that starts at this place or before it. */
size_t outline_find(const struct outline *outline, const char *at);

#endif
