/*
 * Builds the shell commands that localhsm suggests for repairing a problem. A repair command is a
 * single line of steps that are joined with &&. Arguments are quoted with base/quoted.h.
 */
#ifndef LOCALHSM_LAB_STEPS_H
#define LOCALHSM_LAB_STEPS_H

#include "base/quoted.h"

#include <stddef.h>

/*
 * Describes the prerequisites for running a repair command. If all fields are zero, anyone can run
 * the command in a shell.
 */
struct repair_prerequisites {
	const char *user;     /* The HSM user who must log in, or NULL. */
	const char *approval; /* The quorum service that must approve the command, or NULL. */
	bool needs_session; /* True if the command must be entered in 'cloudhsm-cli interactive'. */
};

/* Returns sentences that say why and how to use a session, or NULL if the command needs none. */
const char *steps_explain_session(const struct repair_prerequisites *prerequisites);

/*
 * Appends a command with the given arguments to the shell command line in 'line'. To add more
 * arguments to that command, call quoted_append_words().
 */
#define steps_add(line, ...) quoted_append_words(steps_next(line), __VA_ARGS__)
/*
 * Prepares a shell command line for another command, by appending "&&" unless the line is empty.
 * Returns 'line'.
 */
struct bytes *steps_next(struct bytes *line);
/*
 * Appends the cleanup commands in 'undo' to a shell command line. They run whether or not the
 * preceding commands succeed.
 */
void steps_finally(struct bytes *line, const char *undo);
/*
 * Steps through a shell command line, one command at a time. Returns the length of the command at
 * *rest, including any operator (such as &&) that follows it. Advances *rest to the next command or
 * to the end of the line.
 */
size_t steps_take(const char **rest);

#endif
