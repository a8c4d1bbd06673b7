/*
 * An endpoint for AWS's clients: HTTP over an estate. It serves cloudhsmv2, kms and cloudhsm, which
 * the request names in JSON or CBOR. It has its own threads, which take no signals.
 */
#ifndef LOCALHSM_SERVER_H
#define LOCALHSM_SERVER_H

#include "base/attributes.h"

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct error;
struct host;
struct secret;
struct server;

#define SERVER_PORT 4577
#define SERVER_ADDRESSES_MAX 16
#define SERVER_URL_SIZE (sizeof("http://[]:65535") + INET6_ADDRSTRLEN)

struct server_address {
	int family; /* AF_INET or AF_INET6 */
	union {
		struct in_addr v4;
		struct in6_addr v6;
	};
	uint16_t port;   /* 0: a free one, the same for all such addresses */
	bool is_implied; /* the ::1 of localhost, which a machine may lack */
};

struct server_addresses {
	struct server_address items[SERVER_ADDRESSES_MAX];
	size_t count;
};

/*
 * Adds an IPv4 or IPv6 address, or both loopbacks for "localhost". port counts unless the text has
 * its own, as in "0.0.0.0:80" and "[::]:80". ERR_USAGE.
 */
MUST_CHECK int server_addresses_add(
    struct server_addresses *addresses, const char *text, uint16_t port, struct error *err);
bool server_address_is_loopback(const struct server_address *address);
/* The address at which a client on this machine reaches it: a loopback in place of a wildcard. */
struct server_address server_address_for_client(const struct server_address *address);
/* Returns url. */
const char *server_address_url(const struct server_address *address, char url[SERVER_URL_SIZE]);

/* Who is served, and whom the server may ask. All is borrowed until server_stop. */
struct server_access {
	const struct secret *secret; /* signatures must be made with it; NULL: any is accepted */
	const char *const *hosts;    /* names for the header Host, besides localhost */
	size_t n_hosts;
	const char *page_token; /* GET /?token=… shows the estate; NULL: there is no page */
	/* An emulator of EC2 that knows the subnets of new clusters. NULL, or not http: none. */
	const char *ec2_url;
};

/* Loads the HTTP library without starting a server. Returns ERR_SERVE if it is missing. */
int server_check_library(struct error *err);

/*
 * Serves the estate of host, whose home must have been found, and which nobody else uses until
 * server_stop. Fills in the ports that were 0. Tunes the process's malloc for many threads.
 * ERR_SERVE.
 */
MUST_CHECK int server_start(struct host *host, struct server_addresses *addresses,
    const struct server_access *access, struct server **server, struct error *err);
/* Finishes the requests that have begun, and refuses those that wait. Takes NULL. */
void server_stop(struct server *server);

#endif
