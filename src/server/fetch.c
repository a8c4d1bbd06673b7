/* Sends one HTTP request on a new socket, with a timeout and a limit on the response size. */
#include "server/fetch.h"

#include "base/bytes.h"
#include "base/locks.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#define TIMEOUT_SECONDS 10
#define RESPONSE_MAX ((size_t)256 * 1024)
#define TIMED_OUT "the request timed out"

/*
 * Resolves the host and port at the start of 'authority', such as "name", "name:80", or "[::1]:80".
 * Returns NULL on success, or a description of the failure.
 */
static const char *resolve(const char *authority, struct addrinfo **addresses)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
	char host[256], port[8] = "80";
	int failure;

	if (sscanf(authority, "[%255[^]]]:%7[^/]", host, port) < 1 &&
	    sscanf(authority, "%255[^:/]:%7[^/]", host, port) < 1)
		return "the URL has no host";
	failure = getaddrinfo(host, port, &hints, addresses);
	return failure != 0 ? gai_strerror(failure) : NULL;
}

static const char *failure_of(int number)
{
	return number == EAGAIN || number == EINPROGRESS ? TIMED_OUT : strerror(number);
}

static const char *receive(int fd, struct bytes *response)
{
	const struct deadline deadline = deadline_after(TIMEOUT_SECONDS * 1000);
	char part[4096];
	ssize_t len;

	while ((len = recv(fd, part, sizeof(part), 0)) != 0) {
		if (len < 0 && errno != EINTR)
			return failure_of(errno);
		bytes_append(response, part, len > 0 ? (size_t)len : 0);
		if (bytes_failed(response) || response->len > RESPONSE_MAX)
			return "the response is too large";
		if (deadline_has_passed(&deadline))
			return TIMED_OUT;
	}
	return response->len > 0 ? NULL : "the server closed the connection without responding";
}

static const char *exchange(
    const struct addrinfo *address, const struct bytes *request, struct bytes *response)
{
	const struct timeval limit = {.tv_sec = TIMEOUT_SECONDS};
	const int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	const char *failure;

	if (fd < 0)
		return strerror(errno);
	if (setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) != 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) != 0 ||
	    connect(fd, address->ai_addr, address->ai_addrlen) != 0 ||
	    send(fd, request->data, request->len, MSG_NOSIGNAL) < 0)
		failure = failure_of(errno);
	else
		failure = receive(fd, response);
	close(fd);
	return failure;
}

const char *fetch_post(
    const char *url, const char *headers, const char *body, struct bytes *response)
{
	const char *authority = url + strlen(FETCH_SCHEME);
	const size_t len = strcspn(authority, "/");
	struct bytes request = BYTES_INIT;
	struct addrinfo *addresses = NULL;
	const char *failure = resolve(authority, &addresses);

	if (failure)
		return failure;
	bytes_append_format(&request,
	    "POST %s HTTP/1.0\r\nHost: %.*s\r\n%sContent-Length: %zu\r\n\r\n%s",
	    authority[len] != '\0' ? authority + len : "/", (int)len, authority, headers,
	    strlen(body), body);
	failure = strerror(ENOMEM);
	for (const struct addrinfo *at = addresses;
	    at && failure && response->len == 0 && !bytes_failed(&request); at = at->ai_next)
		failure = exchange(at, &request, response);
	freeaddrinfo(addresses);
	bytes_done(&request);
	return failure;
}
