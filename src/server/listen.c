/* Opens the listening sockets, falling back to IPv4 on machines without IPv6. */
#include "server/listen.h"

#include "base/error.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

/* Maximum number of attempts to find a port that is free on all of the listening addresses. */
#define FREE_PORT_TRIES 20

/*
 * Binds the socket and starts listening. Returns 0 on success, or an errno value. The open_*()
 * functions below report errors in the same way.
 */

static int bind_and_listen(int fd, struct server_address *address, bool accepts_ipv4)
{
	const bool is_v6 = address->family == AF_INET6;
	const int on = 1, only_v6 = !accepts_ipv4;
	union socket_address name = {.v6 = {.sin6_family = (sa_family_t)address->family}};
	socklen_t len = is_v6 ? sizeof(name.v6) : sizeof(name.v4);

	if (is_v6) {
		name.v6.sin6_addr = address->v6;
		name.v6.sin6_port = htons(address->port);
	} else {
		name.v4.sin_addr = address->v4;
		name.v4.sin_port = htons(address->port);
	}
	if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0 ||
	    (is_v6 && setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &only_v6, sizeof(only_v6)) != 0) ||
	    bind(fd, &name.any, len) != 0 || listen(fd, SOMAXCONN) != 0 ||
	    getsockname(fd, &name.any, &len) != 0)
		return errno;
	address->port = ntohs(is_v6 ? name.v6.sin6_port : name.v4.sin_port);
	return 0;
}

static int open_socket(
    struct listeners *listeners, struct server_address *address, bool accepts_ipv4)
{
	const int fd = socket(address->family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int failure;

	if (fd < 0)
		return errno;
	failure = bind_and_listen(fd, address, accepts_ipv4);
	if (failure == 0)
		listeners->sockets[listeners->count++] = fd;
	else
		close(fd);
	return failure;
}

static bool has_ipv4(const struct server_addresses *addresses, uint16_t port)
{
	for (size_t i = 0; i < addresses->count; i++) {
		if (addresses->items[i].family == AF_INET && addresses->items[i].port == port)
			return true;
	}
	return false;
}

/*
 * Opens a listening socket for one address. If no IPv4 socket uses the same port, the IPv6 wildcard
 * address (::) gets a dual-stack socket. On a machine without IPv6, that socket falls back to
 * 0.0.0.0.
 */
static int open_address(
    struct listeners *listeners, struct server_address *address, bool has_no_ipv4_socket)
{
	const bool is_wildcard =
	    address->family == AF_INET6 && IN6_IS_ADDR_UNSPECIFIED(&address->v6);
	const int failure = open_socket(listeners, address, is_wildcard && has_no_ipv4_socket);

	if (failure != EAFNOSUPPORT && failure != EADDRNOTAVAIL)
		return failure;
	if (is_wildcard && has_no_ipv4_socket) {
		address->family = AF_INET;
		return open_socket(listeners, address, false);
	}
	return is_wildcard || address->is_implied ? 0 : failure;
}

/* Opens a socket for every address. On failure, *at is the index of the address that failed. */
static int open_all(struct listeners *listeners, const struct server_addresses *wanted,
    struct server_addresses *opened, size_t *at)
{
	uint16_t free_port = 0;

	*opened = *wanted;
	for (*at = 0; *at < wanted->count; ++*at) {
		struct server_address *address = &opened->items[*at];
		const uint16_t port = address->port;
		int failure;

		if (port == 0)
			address->port = free_port;
		failure = open_address(listeners, address, !has_ipv4(wanted, port));
		if (failure != 0) {
			listeners_close(listeners);
			return failure;
		}
		if (port == 0)
			free_port = address->port;
	}
	return 0;
}

static int refuse(const struct server_address *address, int failure, struct error *err)
{
	char name[INET6_ADDRSTRLEN] = "";

	(void)inet_ntop(address->family, &address->v6, name, sizeof(name));
	return error_raisef(err, ERR_SERVE, "Cannot listen on port %u of %s: %s. %s", address->port,
	    name, strerror(failure),
	    failure == EADDRINUSE || failure == EACCES
		? "Specify a different port with --port, or use --port 0 to pick any free port"
		: "Specify one of this machine's addresses with --listen, or use 0.0.0.0 to listen "
		  "on all IPv4 addresses");
}

int listeners_open(
    struct listeners *listeners, struct server_addresses *addresses, struct error *err)
{
	struct server_addresses opened;
	int failure, tries = 0;
	size_t at;

	listeners->count = 0;
	do
		failure = open_all(listeners, addresses, &opened, &at);
	while (
	    failure == EADDRINUSE && addresses->items[at].port == 0 && ++tries < FREE_PORT_TRIES);
	if (failure != 0)
		return refuse(&opened.items[at], failure, err);
	*addresses = opened;
	return 0;
}

void listeners_close(struct listeners *listeners)
{
	while (listeners->count > 0)
		close(listeners->sockets[--listeners->count]);
}
