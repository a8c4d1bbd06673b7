/*
 * AWS doesn't document how cloudhsm-cli behaves when an interactive session reads from a pipe. This
 * module lets users test their scripts against two possible behaviors:
 * - The output is buffered until the session ends.
 * - Prompts and log lines are mixed into the output.
 */
#ifndef LOCALHSM_CLI_PIPED_H
#define LOCALHSM_CLI_PIPED_H

#include "base/attributes.h"

struct shell;

struct piped {
	bool is_piped;
	/* A duplicate of the real standard output while output is being buffered, or -1. */
	int output;
};

/*
 * Call this when an interactive session starts. Users can simulate two things that AWS's
 * cloudhsm-cli might do when its input is a pipe: buffer its output, and print extra log lines. If
 * the input is a pipe, this function turns on the simulation that the user selected. Returns 0 or
 * an errno value.
 */
MUST_CHECK int piped_begin(struct piped *piped, const struct shell *shell);
/* Writes any buffered output, and restores standard output. Returns 0 or an errno value. */
MUST_CHECK int piped_end(struct piped *piped);

/*
 * AWS's cloudhsm-cli might print a log line and a prompt even when its input is a pipe. This
 * function simulates that output if the user has asked for it. Call it before reading each command.
 */
void piped_prompt(const struct piped *piped, const char *prompt);
/*
 * When input is piped, localhsm assumes that AWS's cloudhsm-cli prints no prompts and doesn't
 * buffer its output. Both behaviors are guesses, so this function records them in the journal. Call
 * it before each command.
 */
void piped_record(const struct piped *piped);

#endif
