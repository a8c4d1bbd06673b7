/* The last step of every answer. */
#include "cli/output.h"

#include "base/bytes.h"
#include "base/visible.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

/* A pipe shared with a program that made it non-blocking: wait for room. */
static void wait_for_room(int fd)
{
	struct pollfd pollfd = {.fd = fd, .events = POLLOUT};

	(void)poll(&pollfd, 1, -1);
}

int output_write(int fd, const void *data, size_t len)
{
	const char *from = data;

	while (len > 0) {
		ssize_t n = write(fd, from, len);

		if (n >= 0) {
			from += n;
			len -= (size_t)n;
		} else if (errno == EAGAIN) {
			wait_for_room(fd);
		} else if (errno != EINTR) {
			return errno;
		}
	}
	return 0;
}

int output_visible(int fd, const char *text, size_t len)
{
	struct bytes visible = BYTES_INIT;
	int failed;

	visible_append(&visible, VISIBLE_LINES, text, len);
	failed = output_write(fd, bytes_text(&visible), visible.len);
	bytes_done(&visible);
	return failed;
}

void output_message(const char *text, size_t len)
{
	int failed = output_visible(STDERR_FILENO, text, len);

	(void)failed;
}

bool output_has_reader(void)
{
	struct pollfd pollfd = {.fd = STDOUT_FILENO};

	/* With no events requested, poll() reports only errors and hangups. */
	return poll(&pollfd, 1, 0) <= 0;
}

void output_prepare(void)
{
	struct sigaction ignore = {.sa_handler = SIG_IGN};

	sigaction(SIGPIPE, &ignore, NULL);
	sigaction(SIGXFSZ, &ignore, NULL);
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
		/* open takes the lowest free number; read-only, so that writing still fails. */
		if (fcntl(fd, F_GETFD) < 0 && errno == EBADF && open("/dev/null", O_RDONLY) != fd)
			return;
	}
}
