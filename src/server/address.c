/* Parses and formats the addresses that the server listens on. */
#include "localhsm/server.h"

#include "base/error.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static bool read_port(const char *text, uint16_t *port)
{
	const size_t len = strspn(text, "0123456789");
	const unsigned long number = strtoul(text, NULL, 10);

	*port = (uint16_t)number;
	return len > 0 && text[len] == '\0' && number <= UINT16_MAX;
}

/*
 * Splits 'text' into a host and an optional port. An IPv6 address must be in brackets to have a
 * port.
 */
static bool split(const char *text, char name[INET6_ADDRSTRLEN], uint16_t *port)
{
	const bool has_brackets = text[0] == '[';
	const char *start = text + has_brackets, *rest;
	size_t len = strlen(start);

	if (has_brackets)
		len = strcspn(start, "]");
	else if (strchr(text, ':') == strrchr(text, ':'))
		len = strcspn(start, ":");
	if (len >= INET6_ADDRSTRLEN || (has_brackets && start[len] != ']'))
		return false;
	memcpy(name, start, len);
	name[len] = '\0';
	rest = start + len + has_brackets;
	return rest[0] == '\0' || (rest[0] == ':' && read_port(rest + 1, port));
}

static bool is_same(const struct server_address *a, const struct server_address *b)
{
	return a->family == b->family && a->port == b->port &&
	       (a->family == AF_INET ? a->v4.s_addr == b->v4.s_addr
				     : memcmp(a->v6.s6_addr, b->v6.s6_addr, sizeof(a->v6)) == 0);
}

static bool is_wildcard(const struct server_address *address)
{
	return address->family == AF_INET ? address->v4.s_addr == INADDR_ANY
					  : IN6_IS_ADDR_UNSPECIFIED(&address->v6);
}

/*
 * Returns true if listening on the wildcard address 'all' also covers the specific address 'one'.
 * Returns false if both are wildcards, so that the server can listen on both 0.0.0.0 and ::.
 */
static bool includes(const struct server_address *all, const struct server_address *one)
{
	return all->port == one->port && is_wildcard(all) && !is_wildcard(one) &&
	       (all->family == AF_INET6 || one->family == AF_INET);
}

static int add(struct server_addresses *addresses, struct server_address address, struct error *err)
{
	for (size_t i = 0; i < addresses->count; i++) {
		if (is_same(&addresses->items[i], &address))
			return 0;
		if (includes(&addresses->items[i], &address) ||
		    includes(&address, &addresses->items[i]))
			return error_raise(err, ERR_USAGE,
			    "--listen has overlapping addresses. The address 0.0.0.0 includes "
			    "every IPv4 address, and :: includes every IPv4 and IPv6 address. "
			    "Remove the redundant addresses, or use a different port for them");
	}
	if (addresses->count == SERVER_ADDRESSES_MAX)
		return error_raisef(err, ERR_USAGE,
		    "--listen accepts at most %d addresses. To listen on all addresses, specify "
		    "0.0.0.0 or ::",
		    SERVER_ADDRESSES_MAX);
	addresses->items[addresses->count++] = address;
	return 0;
}

static struct server_address loopback(int family, uint16_t port)
{
	struct server_address address = {.family = family, .port = port};

	if (family == AF_INET)
		address.v4.s_addr = htonl(INADDR_LOOPBACK);
	else
		address.v6 = in6addr_loopback;
	return address;
}

static int add_loopbacks(struct server_addresses *addresses, uint16_t port, struct error *err)
{
	struct server_address second = loopback(AF_INET6, port);
	int rc = add(addresses, loopback(AF_INET, port), err);

	second.is_implied = true;
	return rc == 0 ? add(addresses, second, err) : rc;
}

int server_addresses_add(
    struct server_addresses *addresses, const char *text, uint16_t port, struct error *err)
{
	struct server_address address = {.port = port};
	char name[INET6_ADDRSTRLEN];

	if (split(text, name, &address.port)) {
		if (strcasecmp(name, "localhost") == 0)
			return add_loopbacks(addresses, address.port, err);
		address.family = strchr(name, ':') ? AF_INET6 : AF_INET;
		if (inet_pton(address.family, name, &address.v6) == 1)
			return add(addresses, address, err);
	}
	return error_raisef(err, ERR_USAGE,
	    "invalid value '%s' for '--listen': specify an IP address or localhost with an "
	    "optional port, such as 0.0.0.0, 10.0.0.5:4577, or [::1]:4577",
	    text);
}

bool server_address_is_loopback(const struct server_address *address)
{
	return address->family == AF_INET
		   ? ntohl(address->v4.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET
		   : IN6_IS_ADDR_LOOPBACK(&address->v6);
}

struct server_address server_address_for_client(const struct server_address *address)
{
	return is_wildcard(address) ? loopback(AF_INET, address->port) : *address;
}

const char *server_address_host(const struct server_address *address, char host[INET6_ADDRSTRLEN])
{
	if (!inet_ntop(address->family, &address->v6, host, INET6_ADDRSTRLEN))
		host[0] = '\0';
	return host;
}

const char *server_address_url(const struct server_address *address, char url[SERVER_URL_SIZE])
{
	const bool is_v6 = address->family == AF_INET6;
	char host[INET6_ADDRSTRLEN];

	(void)snprintf(url, SERVER_URL_SIZE, "http://%s%s%s:%u", is_v6 ? "[" : "",
	    server_address_host(address, host), is_v6 ? "]" : "", address->port);
	return url;
}
