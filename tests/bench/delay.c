/*
 * This proxy simulates network latency. It forwards each connection from one Unix socket to
 * another, and delays the data that the client sends. Delays overlap instead of adding up, so each
 * round trip is delayed once. The proxy prints a line when it is listening, and exits when its
 * standard input is closed.
 *
 * usage: delay SOCKET SERVER_SOCKET MICROSECONDS
 */
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define CHUNK_SIZE 16384
#define CHUNKS 256
#define USEC_PER_SEC 1000000

struct chunk {
	int64_t due;
	ssize_t len; /* Result of read(). Zero or less means that the connection has closed. */
	char data[CHUNK_SIZE];
};

static int64_t now(void)
{
	struct timespec time;

	clock_gettime(CLOCK_MONOTONIC, &time);
	return (int64_t)time.tv_sec * USEC_PER_SEC + time.tv_nsec / 1000;
}

static bool is_readable(int fd, int64_t microseconds)
{
	struct timeval limit = {microseconds / USEC_PER_SEC, microseconds % USEC_PER_SEC};
	fd_set set;

	FD_ZERO(&set);
	if (fd >= 0)
		FD_SET(fd, &set);
	return select(fd + 1, &set, NULL, NULL, &limit) > 0;
}

/* Forwards data in one direction, 'delay' microseconds late, until the connection closes. */
static void relay(int from, int to, int64_t delay)
{
	static struct chunk queue[CHUNKS];
	size_t taken = 0, passed = 0;
	bool has_ended = false;

	for (;;) {
		const struct chunk *first = &queue[passed % CHUNKS];
		int64_t wait = taken == passed ? 0 : first->due - now();
		bool can_take = !has_ended && taken - passed < CHUNKS;

		if (taken == passed || (wait > 0 && is_readable(can_take ? from : -1, wait))) {
			struct chunk *chunk;

			if (taken == passed)
				taken = passed = 0;
			chunk = &queue[taken++ % CHUNKS];
			chunk->len = read(from, chunk->data, sizeof(chunk->data));
			chunk->due = now() + delay;
			has_ended = chunk->len <= 0;
		} else if (first->len > 0 &&
			   write(to, first->data, (size_t)first->len) == first->len) {
			passed++;
		} else {
			shutdown(to, SHUT_RDWR);
			return;
		}
	}
}

static int open_socket(const char *path, bool listens)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	const struct sockaddr *name = (const struct sockaddr *)&address;
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);

	(void)snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	if (fd < 0 || (listens ? bind(fd, name, sizeof(address)) != 0 || listen(fd, SOMAXCONN) != 0
			       : connect(fd, name, sizeof(address)) != 0)) {
		perror(path);
		exit(1);
	}
	return fd;
}

/*
 * Relays each direction in its own process, so that a full buffer in one direction can't block the
 * other direction.
 */
static void serve(int client, const char *path, int64_t delay)
{
	int server = open_socket(path, false);

	if (fork() == 0)
		relay(server, client, 0);
	else
		relay(client, server, delay);
	_exit(0);
}

int main(int argc, char **argv)
{
	int listener;

	if (argc != 4) {
		(void)fputs("usage: delay SOCKET SERVER_SOCKET MICROSECONDS\n", stderr);
		return 2;
	}
	(void)signal(SIGCHLD, SIG_IGN);
	(void)signal(SIGPIPE, SIG_IGN);
	listener = open_socket(argv[1], true);
	if (puts("ready") < 0 || fflush(stdout) != 0)
		return 1;
	for (;;) {
		fd_set set;
		int client;

		FD_ZERO(&set);
		FD_SET(STDIN_FILENO, &set);
		FD_SET(listener, &set);
		if (select(listener + 1, &set, NULL, NULL, NULL) < 0 ||
		    FD_ISSET(STDIN_FILENO, &set))
			return 0;
		client = accept(listener, NULL, NULL);
		if (client >= 0 && fork() == 0)
			serve(client, argv[2], strtoll(argv[3], NULL, 10));
		close(client);
	}
}
