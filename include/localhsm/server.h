/*
 * Implements an HTTP endpoint for the AWS CLI and SDKs. The endpoint serves the cloudhsmv2, kms,
 * and cloudhsm APIs in JSON. It also supports CBOR for cloudhsmv2 and kms.
 *
 * Build the address list with server_addresses_add(), and then call server_start(). The server runs
 * in its own threads until you call server_stop(). These threads block all signals.
 */
#ifndef LOCALHSM_SERVER_H
#define LOCALHSM_SERVER_H

#include "base/attributes.h"

#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>

struct error;
struct host;
struct secret;
struct stat;
struct server;

#define SERVER_PORT 4577
#define SERVER_ADDRESSES_MAX 16
#define SERVER_URL_SIZE (sizeof("http://[]:65535") + INET6_ADDRSTRLEN)

struct server_address {
	int family; /* AF_INET or AF_INET6. */
	union {
		struct in_addr v4;
		struct in6_addr v6;
	};
	/* TCP port. All addresses with port 0 share one automatically chosen port. */
	uint16_t port;
	/*
	 * True if this is the IPv6 address ::1, and it was added automatically for "localhost". The
	 * server skips such an address on machines without IPv6.
	 */
	bool is_implied;
};

struct server_addresses {
	struct server_address items[SERVER_ADDRESSES_MAX];
	size_t count;
};

/*
 * Parses an IPv4 or IPv6 address and adds it to the list. "localhost" adds both loopback addresses.
 * 'port' is used unless the text includes a port, as in "0.0.0.0:80" or "[::]:80". Returns
 * ERR_USAGE if the address is invalid or overlaps another, or if the list is full.
 */
MUST_CHECK int server_addresses_add(
    struct server_addresses *addresses, const char *text, uint16_t port, struct error *err);
bool server_address_is_loopback(const struct server_address *address);
/*
 * Returns the address that a local client should connect to. A wildcard address is replaced with
 * the IPv4 loopback address.
 */
struct server_address server_address_for_client(const struct server_address *address);
/* Formats the IP address in 'host', without brackets or a port, and returns 'host'. */
const char *server_address_host(const struct server_address *address, char host[INET6_ADDRSTRLEN]);
/* Formats the address as an HTTP URL in 'url', and returns 'url'. */
const char *server_address_url(const struct server_address *address, char url[SERVER_URL_SIZE]);

/*
 * Configures the server's access control and its optional EC2 emulator. All pointers must remain
 * valid until server_stop() returns.
 */
struct server_access {
	/* Secret access key that requests must be signed with, or NULL to accept any signature. */
	const struct secret *secret;
	/* Names to accept in the Host header, in addition to localhost. */
	const char *const *hosts;
	size_t n_hosts;
	/* Token that grants access to the status page, or NULL to disable the page. */
	const char *page_token;
	/*
	 * URL of an EC2 emulator in which to look up the subnets of new clusters. It is ignored if
	 * it is NULL or doesn't start with "http://".
	 */
	const char *ec2_url;
	/*
	 * True to answer API calls only from root and the local users who may use the estate. Every
	 * address must then be a loopback address.
	 */
	bool checks_users;
	/* With 'checks_users', the sentence that says how to admit other users. */
	const char *admission_advice;
	/* If the estate is a copy, the original's directory, whose users are admitted. Or NULL. */
	const struct stat *original;
};

/*
 * Loads the HTTP library without starting a server. Returns ERR_SERVE if the library is missing, or
 * if this build has no endpoint. A command that needs the endpoint calls this before any change.
 */
int server_check_library(struct error *err);

/*
 * Starts the HTTP endpoint for the estate in 'host'. Call host_find() first, and don't use 'host'
 * again until server_stop() returns. Returns ERR_SERVE if the server can't start.
 *
 * If an entry in 'addresses' has port 0, it is updated with the port that was chosen. This function
 * also changes the malloc() settings of the whole process.
 *
 * For each port N, the server holds a read lock on byte N of the estate's directory. These locks
 * let a drill find the server, even from another container.
 */
MUST_CHECK int server_start(struct host *host, struct server_addresses *addresses,
    const struct server_access *access, struct server **server, struct error *err);
/*
 * Finishes the running requests, rejects the queued ones, and frees the server. Does nothing if
 * 'server' is NULL.
 */
void server_stop(struct server *server);

#endif
