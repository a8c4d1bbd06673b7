/* Asking on the terminal, with echo turned off for secrets and turned on again whatever happens. */
#include "cli/prompt.h"

#include "base/secret.h"
#include "cli/interrupt.h"
#include "cli/keyboard.h"
#include "cli/output.h"
#include "cli/terminal-mode.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#define CTRL_Z '\032'

static volatile sig_atomic_t has_caught_sigint;

struct asking {
	int fd;
	const char *text;
	bool echo;
	struct sigaction saved_sigint;
	bool is_typed_ahead;
};

static void catch_sigint(int number UNUSED)
{
	has_caught_sigint = 1;
}

/* The terminal, if we are the job in its foreground; or -1. */
static int open_terminal(void)
{
	int fd = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);

	if (fd >= 0 && tcgetpgrp(fd) != getpgrp()) {
		close(fd);
		return -1;
	}
	return fd;
}

static void set_mode(void *context)
{
	const struct asking *asking = context;
	struct termios mode;

	if (tcgetattr(asking->fd, &mode) != 0)
		return;
	mode.c_lflag |= ICANON | ISIG | ECHO;
	if (!asking->echo)
		mode.c_lflag &= ~(tcflag_t)ECHO;
	/* Deliver Ctrl-Z as a key, without waiting for Enter. See terminal_mode_suspend(). */
	mode.c_cc[VSUSP] = _POSIX_VDISABLE;
	mode.c_cc[VEOL] = CTRL_Z;
	tcsetattr(asking->fd, TCSADRAIN, &mode);
}

static void close_terminal(const struct asking *asking)
{
	sigaction(SIGINT, &asking->saved_sigint, NULL);
	if (has_caught_sigint && asking->saved_sigint.sa_handler != SIG_IGN)
		interrupt_defer();
	close(asking->fd);
}

static bool begin(struct asking *asking)
{
	const struct sigaction action = {.sa_handler = catch_sigint};

	asking->fd = open_terminal();
	if (asking->fd < 0)
		return false;
	/* Ctrl-C cancels the prompt even in a session, which otherwise ignores SIGINT. */
	has_caught_sigint = 0;
	sigaction(SIGINT, &action, &asking->saved_sigint);
	if (!terminal_mode_begin(asking->fd, set_mode, asking)) {
		close_terminal(asking);
		return false;
	}
	asking->is_typed_ahead = keyboard_has_input(asking->fd);
	return true;
}

static bool show_prompt(const struct asking *asking)
{
	return output_visible(asking->fd, asking->text, strlen(asking->text)) == 0;
}

/*
 * Waits for input, and returns false if the prompt is interrupted. After a suspension, the prompt
 * starts over with an empty answer, because the user can no longer see or edit the earlier text.
 */
static bool await_input(const struct asking *asking, struct secret *answer)
{
	struct pollfd pollfd = {.fd = asking->fd, .events = POLLIN};
	bool is_ready = false;
	sigset_t all, before;

	/* Accept signals only during ppoll(), so that none is missed just before the wait. */
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, &before);
	while (!is_ready && !has_caught_sigint && !terminal_mode_is_interrupted()) {
		if (terminal_mode_take_resumed()) {
			secret_done(answer);
			(void)show_prompt(asking);
		}
		is_ready = ppoll(&pollfd, 1, NULL, &before) > 0;
		if (!is_ready && errno != EINTR)
			break;
	}
	sigprocmask(SIG_SETMASK, &before, NULL);
	return is_ready;
}

static bool is_key_sequence(const char *text)
{
	const size_t len = strlen(text);
	struct key_press press;

	if (strcmp(text, PASTE_BEGIN) == 0 || strcmp(text, PASTE_END) == 0)
		return true;
	return len > 2 && (text[1] == '[' || text[1] == 'O') &&
	       key_sequence_decode(text, len, &press);
}

/* Drops arrow keys and the like, which would otherwise be an invisible part of a password. */
static int append_byte(struct secret *answer, char byte)
{
	int rc = secret_append(answer, &byte, 1);
	const char *escape = strrchr(secret_text(answer), ESCAPE);

	if (rc == 0 && escape && is_key_sequence(escape))
		rc = secret_resize(answer, (size_t)(escape - secret_text(answer)));
	return rc;
}

/* Byte by byte: lines that were pasted into the line editor come in one piece, and may end in CR. */
static enum prompt_result read_line(const struct asking *asking, struct secret *answer)
{
	for (;;) {
		char byte = '\0';
		ssize_t n = await_input(asking, answer) ? read(asking->fd, &byte, 1) : -1;

		if (n < 0 || (n == 0 && answer->len == 0))
			return PROMPT_INTERRUPTED;
		if (n == 0 || byte == '\n' || byte == '\r')
			return answer->len < TERMINAL_LINE_MAX ? PROMPT_ANSWERED : PROMPT_TOO_LONG;
		if (byte == CTRL_Z)
			terminal_mode_suspend();
		else if (append_byte(answer, byte) != 0)
			return PROMPT_NO_MEMORY;
	}
}

/* A pasted CR LF arrives as two line breaks. */
static enum prompt_result read_answer(const struct asking *asking, struct secret *answer)
{
	enum prompt_result result = read_line(asking, answer);

	if (result == PROMPT_ANSWERED && answer->len == 0 && asking->is_typed_ahead)
		return read_line(asking, answer);
	return result;
}

enum prompt_result prompt_ask(const char *text, bool echo, struct secret *answer)
{
	struct asking asking = {.text = text, .echo = echo};
	enum prompt_result result;

	if (!begin(&asking))
		return PROMPT_NO_TERMINAL;
	result = show_prompt(&asking) ? read_answer(&asking, answer) : PROMPT_NO_TERMINAL;
	/* The line break that was typed was not echoed, and Ctrl-C types none. */
	if (!echo || result == PROMPT_INTERRUPTED)
		(void)!output_write(asking.fd, "\n", 1);
	if (result != PROMPT_ANSWERED)
		secret_done(answer);
	terminal_mode_end();
	close_terminal(&asking);
	return result;
}
