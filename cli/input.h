/*
 * Defines the input source of an interactive session, which is either a line editor on a terminal
 * or a plain file descriptor.
 */
#ifndef LOCALHSM_CLI_INPUT_H
#define LOCALHSM_CLI_INPUT_H

#include "base/attributes.h"

#include <stddef.h>

/*
 * The maximum length of a command in bytes. INPUT_LINES_MAX applies to programs that have a
 * 'line_style', and INPUT_MAX applies to all other programs.
 */
/* 256 KiB is enough for a command that contains 64 KiB of data in hexadecimal. */
#define INPUT_LINES_MAX ((size_t)256 * 1024)
#define INPUT_MAX ((size_t)64 * 1024 * 1024)

struct secret;
struct shell;

enum input_result {
	INPUT_LINE,
	INPUT_END,
	INPUT_INTERRUPTED, /* The user pressed Ctrl-C, which discards the line. */
	INPUT_NO_MEMORY,
	/* The line is too long. The 'exceeded' field of struct input contains the limit. */
	INPUT_TOO_LONG,
	INPUT_FAILED, /* A read error occurred, and 'failure' contains its errno value. */
};

struct input {
	/*
	 * Reads one line into 'line', without the newline. 'prompt' is shown only on a terminal.
	 *
	 * 'before' contains the earlier lines of a multiline command, and is empty for the first
	 * line. Pass NULL when reading the answer to a question, to disable tab completion.
	 */
	enum input_result (*read)(
	    struct input *input, const char *prompt, const char *before, struct secret *line);
	/* Adds a command to the current session's history. */
	void (*remember)(struct input *input, const char *line);
	/* Appends a command to the history file, for later sessions. */
	void (*save)(struct input *input, const char *line);
	/*
	 * Discards buffered copies of earlier lines, because they may contain a secret. Returns
	 * false if memory ran out, in which case no more lines can be read.
	 */
	bool (*forget)(struct input *input);
	void (*free)(struct input *input);
	bool shows_prompt;
	int failure;     /* The errno value after INPUT_FAILED. */
	size_t exceeded; /* The maximum line length. Valid after a read returns INPUT_TOO_LONG. */
};

/*
 * Creates an input source that reads unedited lines from 'fd'. It stops reading after a line that
 * is longer than 'max' bytes. Returns NULL if memory runs out.
 *
 * If 'skips_bom' is true, a UTF-8 byte order mark at the start of the input is skipped, except on a
 * terminal and in strict mode. Pass false if the first line is a password.
 */
struct input *input_plain(int fd, size_t max, bool skips_bom);
/*
 * Creates an input source with line editing, completion, and history. Returns NULL if the line
 * editor can't be initialized.
 */
struct input *input_edit(struct shell *shell);

#endif
