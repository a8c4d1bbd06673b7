/*
 * This program sends an HTTP request to 'localhsm serve' COUNT times, and prints the median latency
 * in microseconds. It reuses one connection, as the AWS SDKs do.
 *
 * usage: requests PORT COUNT <REQUEST
 */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define REQUEST_MAX 8192
#define ANSWER_MAX 16384

static int open_connection(const char *port)
{
	struct sockaddr_in address = {.sin_family = AF_INET,
	    .sin_port = htons((uint16_t)strtoul(port, NULL, 10)),
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int end = socket(AF_INET, SOCK_STREAM, 0), one = 1;

	if (end < 0 || connect(end, (const struct sockaddr *)&address, sizeof(address)) != 0 ||
	    setsockopt(end, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one)) != 0) {
		perror("connect");
		exit(1);
	}
	return end;
}

/* Reads a complete HTTP response, and exits with an error unless the status is 200. */
static void read_answer(int end)
{
	char answer[ANSWER_MAX + 1];
	size_t len = 0, wanted = 0;

	while (wanted == 0 || len < wanted) {
		ssize_t n = read(end, answer + len, ANSWER_MAX - len);
		const char *body, *length;

		if (n <= 0) {
			(void)fputs("The server has closed the connection.\n", stderr);
			exit(1);
		}
		len += (size_t)n;
		answer[len] = '\0';
		body = strstr(answer, "\r\n\r\n");
		length = strstr(answer, "Content-Length: ");
		if (body && length)
			wanted = (size_t)(body + 4 - answer) + strtoul(length + 16, NULL, 10);
	}
	if (strncmp(answer, "HTTP/1.1 200", 12) != 0) {
		(void)fprintf(stderr, "%s\n", answer);
		exit(1);
	}
}

static double now(void)
{
	struct timespec time;

	clock_gettime(CLOCK_MONOTONIC, &time);
	return (double)time.tv_sec * 1e6 + (double)time.tv_nsec / 1e3;
}

static int compare(const void *left, const void *right)
{
	double a = *(const double *)left, b = *(const double *)right;

	return (a > b) - (a < b);
}

int main(int argc, char **argv)
{
	size_t count = argc == 3 ? strtoul(argv[2], NULL, 10) : 0, len;
	double *times = calloc(count + 1, sizeof(*times));
	char request[REQUEST_MAX];
	int end;

	if (count == 0 || !times) {
		(void)fputs("usage: requests PORT COUNT <REQUEST\n", stderr);
		free(times);
		return 2;
	}
	len = fread(request, 1, sizeof(request), stdin);
	end = open_connection(argv[1]);
	for (size_t i = 0; i < count; i++) {
		double start = now();

		if (write(end, request, len) != (ssize_t)len) {
			perror("write");
			exit(1);
		}
		read_answer(end);
		times[i] = now() - start;
	}
	qsort(times, count, sizeof(*times), compare);
	printf("%.1f\n", times[count / 2]);
	free(times);
	close(end);
	return 0;
}
