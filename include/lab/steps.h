/*
 * A repair command: one line for a shell, whose steps run while they succeed. Its words are quoted
 * as in base/quoted.h.
 */
#ifndef LOCALHSM_LAB_STEPS_H
#define LOCALHSM_LAB_STEPS_H

#include "base/quoted.h"

#include <stdbool.h>
#include <stddef.h>

/* Who runs a repair command, and where. Zeros: anybody, in a shell. */
struct repair_terms {
	const char *user;     /* who logs in for it, or NULL */
	const char *approval; /* the service whose quorum approves it, or NULL */
	bool needs_session;   /* it is then one line for 'cloudhsm-cli interactive' */
};

/* JSON and CSV have a line for a session after the program's name, as all releases have had it. */
void steps_append_with_program(struct bytes *text, const char *line, bool needs_session);

/* Adds a step with these words. quoted_append_words adds more words to it. */
#define steps_add(line, ...) quoted_append_words(steps_next(line), __VA_ARGS__)
/* Begins a step without words, and returns line. */
struct bytes *steps_next(struct bytes *line);
/* Ends the line with steps that undo the first ones, and that also run if the line has failed. */
void steps_finally(struct bytes *line, const char *undo);
/*
 * Returns the length of the step at *rest together with what joins it to the next, and moves *rest
 * to that step or to the end.
 */
size_t steps_take(const char **rest);

#endif
