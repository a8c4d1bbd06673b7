/* Where the lines of a session come from: an edited line on a terminal, or plain lines. */
#ifndef LOCALHSM_CLI_INPUT_H
#define LOCALHSM_CLI_INPUT_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>

/* The longest command in bytes, of a program with a line style and of others. */
#define INPUT_LINES_MAX ((size_t)256 * 1024) /* room for 64 KiB in hexadecimal */
#define INPUT_MAX ((size_t)64 * 1024 * 1024)

struct secret;
struct shell;

enum input_result {
	INPUT_LINE,
	INPUT_END,
	INPUT_INTERRUPTED, /* Ctrl-C: what was typed is dropped */
	INPUT_NO_MEMORY,
	INPUT_TOO_LONG, /* see exceeded */
	INPUT_FAILED,   /* see failure */
};

struct input {
	/*
	 * Reads one line into line, without its line break. prompt is shown on a terminal only.
	 * before: the lines of a command that goes on in this one, "" if it begins here; NULL if
	 * no command is being typed, so that there is nothing to complete or to recall.
	 */
	enum input_result (*read)(
	    struct input *input, const char *prompt, const char *before, struct secret *line);
	/* Puts a command into the history of this session. */
	void (*remember)(struct input *input, const char *line);
	/* Puts it into that of later sessions. */
	void (*save)(struct input *input, const char *line);
	/* Wipes what is left of the lines that were read: there may be a secret in them. False
	 * when memory ran out, and nothing more can be read. */
	bool (*forget)(struct input *input);
	void (*free)(struct input *input);
	bool shows_prompt;
	int failure;     /* the errno of INPUT_FAILED */
	size_t exceeded; /* the limit of INPUT_TOO_LONG */
};

/*
 * Lines of a file descriptor, as they come. Nothing is read after one of more than max bytes. NULL
 * when memory runs out.
 */
struct input *input_plain(int fd, size_t max);
/* Lines of the terminal, with editing, completion and history. NULL when that cannot be had. */
struct input *input_edit(struct shell *shell);

#endif
