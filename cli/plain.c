/* Lines from a pipe, a file or a here-document: no prompt, no history. */
#include "cli/input.h"

#include "base/encoding.h"
#include "base/leniency.h"
#include "base/secret.h"
#include "cli/keyboard.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

struct plain {
	struct input input; /* first: the one is the other */
	int fd;
	size_t max;
	bool skips_bom; /* This flag is cleared after the first line. */
	size_t at, len; /* what of chunk is not read yet */
	char chunk[16384];
};

/* A pipe shared with a program that made it non-blocking: wait for a line. */
static void wait_for_input(int fd)
{
	struct pollfd pollfd = {.fd = fd, .events = POLLIN};

	(void)poll(&pollfd, 1, -1);
}

/* Reads more; false at the end of input, and where it cannot be read. */
static bool fill(struct plain *plain)
{
	ssize_t n;

	if (isatty(plain->fd)) {
		/*
		 * In a pipeline, sudo starts us in the background, and forwards input only after we
		 * stop with SIGTTIN or SIGTTOU. tcdrain() raises SIGTTOU, but poll() doesn't.
		 */
		(void)tcdrain(plain->fd);
		if (keyboard_wait(plain->fd) == 0)
			return false;
	}
	while ((n = read(plain->fd, plain->chunk, sizeof(plain->chunk))) < 0) {
		if (errno == EAGAIN) {
			wait_for_input(plain->fd);
		} else if (errno != EINTR) {
			plain->input.failure = errno;
			break;
		}
	}
	plain->at = 0;
	plain->len = n > 0 ? (size_t)n : 0;
	return n > 0;
}

static enum input_result finish_line(struct plain *plain, struct secret *line)
{
	const size_t skipped = plain->skips_bom ? utf8_bom_length(line->data, line->len) : 0;

	plain->skips_bom = false;
	if (skipped == 0 || !leniency_allows(LENIENCY_SESSION_BYTE_ORDER_MARK))
		return INPUT_LINE;
	memmove(line->data, line->data + skipped, line->len - skipped);
	return secret_resize(line, line->len - skipped) == 0 ? INPUT_LINE : INPUT_NO_MEMORY;
}

static enum input_result plain_read(
    struct input *input, const char *prompt, const char *before, struct secret *line)
{
	struct plain *plain = (struct plain *)input;
	bool any = false;

	(void)prompt;
	(void)before;
	if (input->exceeded != 0)
		return INPUT_TOO_LONG;
	while (plain->at < plain->len || fill(plain)) {
		char *from = plain->chunk + plain->at;
		const char *end = memchr(from, '\n', plain->len - plain->at);
		size_t len = end ? (size_t)(end - from) : plain->len - plain->at;
		int rc = secret_append(line, from, len);

		any = true;
		/* It may be a password, and the session may go on for long. */
		secret_wipe(from, len);
		if (rc != 0)
			return INPUT_NO_MEMORY;
		if (line->len > plain->max) {
			input->exceeded = plain->max;
			return INPUT_TOO_LONG;
		}
		plain->at += len + (end ? 1 : 0);
		if (end)
			return finish_line(plain, line);
	}
	/* Half a line may be half a command. */
	if (plain->input.failure != 0)
		return INPUT_FAILED;
	return any ? finish_line(plain, line) : INPUT_END;
}

static void plain_remember(struct input *input, const char *line)
{
	(void)input;
	(void)line;
}

/* Each line was wiped when it was read. */
static bool plain_forget(struct input *input)
{
	(void)input;
	return true;
}

static void plain_free(struct input *input)
{
	struct plain *plain = (struct plain *)input;

	/* The lines may have held passwords. */
	secret_wipe(plain->chunk, sizeof(plain->chunk));
	free(plain);
}

struct input *input_plain(int fd, size_t max, bool skips_bom)
{
	struct plain *plain = calloc(1, sizeof(*plain));

	if (!plain)
		return NULL;
	plain->input = (struct input){.read = plain_read,
	    .remember = plain_remember,
	    .save = plain_remember,
	    .forget = plain_forget,
	    .free = plain_free};
	plain->fd = fd;
	plain->skips_bom = skips_bom && !isatty(fd);
	plain->max = isatty(fd) ? TERMINAL_LINE_MAX - 1 : max;
	return &plain->input;
}
