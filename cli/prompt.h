/* Prompts on the controlling terminal, even if standard input and output are redirected. */
#ifndef LOCALHSM_CLI_PROMPT_H
#define LOCALHSM_CLI_PROMPT_H

#include "base/attributes.h"

struct secret;

enum prompt_result {
	PROMPT_ANSWERED,
	/* There is no terminal, or the program is in the background and can't read from it. */
	PROMPT_NO_TERMINAL,
	PROMPT_INTERRUPTED, /* The user pressed Ctrl-C, or the input ended. */
	PROMPT_TOO_LONG,    /* The line is so long that the terminal may have truncated it. */
	PROMPT_NO_MEMORY,
};

/*
 * Prints 'text' and reads one line into 'answer', without the newline. Input that was typed ahead
 * is not discarded.
 */
MUST_CHECK enum prompt_result prompt_ask(const char *text, bool echo, struct secret *answer);

#endif
