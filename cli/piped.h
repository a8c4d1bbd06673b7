/*
 * Simulates how AWS's cloudhsm-cli might behave when an interactive session reads from a pipe. AWS
 * doesn't document this. Users can turn on two alternative behaviors to test their scripts:
 * buffered output, and prompts and log lines mixed into the output.
 */
#ifndef LOCALHSM_CLI_PIPED_H
#define LOCALHSM_CLI_PIPED_H

#include "base/attributes.h"

#include <stdbool.h>

struct shell;

struct piped {
	bool is_piped;
	/* A duplicate of the real standard output while output is being buffered, or -1. */
	int output;
};

/*
 * Starts the alternative behaviors that are enabled, if the input is a pipe. Returns 0 or an errno
 * value.
 */
MUST_CHECK int piped_begin(struct piped *piped, const struct shell *shell);
/* Writes any buffered output, and restores standard output. Returns 0 or an errno value. */
MUST_CHECK int piped_end(struct piped *piped);

/*
 * Prints a log line and the prompt, if that alternative behavior is enabled. Call this before
 * reading each command.
 */
void piped_prompt(const struct piped *piped, const char *prompt);
/*
 * Records that the next command relies on unconfirmed assumptions about piped sessions. Call this
 * before running each command.
 */
void piped_record(const struct piped *piped);

#endif
