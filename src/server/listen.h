/* Opens and closes the server's listening sockets. */
#ifndef LOCALHSM_SERVER_LISTEN_H
#define LOCALHSM_SERVER_LISTEN_H

#include "localhsm/server.h"

#include <sys/socket.h>

union socket_address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

struct listeners {
	int sockets[SERVER_ADDRESSES_MAX];
	size_t count;
};

/*
 * Opens the listening sockets, and replaces each port 0 with the port that was chosen. On failure,
 * closes all the sockets and returns ERR_SERVE.
 */
MUST_CHECK int listeners_open(
    struct listeners *listeners, struct server_addresses *addresses, struct error *err);
void listeners_close(struct listeners *listeners);

#endif
