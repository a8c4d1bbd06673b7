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
 * Call this when an interactive session starts. If the input is a pipe, it begins to simulate
 * buffered output or extra log lines, depending on the user's settings. Returns 0 or an errno
 * value.
 */
MUST_CHECK int piped_begin(struct piped *piped, const struct shell *shell);
/* Writes any buffered output, and restores standard output. Returns 0 or an errno value. */
MUST_CHECK int piped_end(struct piped *piped);

/*
 * Prints a log line and the prompt, if the input is a pipe and the user has chosen to simulate that
 * extra output. Call this before reading each command.
 */
void piped_prompt(const struct piped *piped, const char *prompt);
/*
 * When input is piped, localhsm assumes that AWS's cloudhsm-cli prints no prompts and doesn't
 * buffer its output. Call this before each command, so that the command history shows that the
 * command relied on these unconfirmed assumptions.
 */
void piped_record(const struct piped *piped);

#endif
