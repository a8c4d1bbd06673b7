/* HTTP connections. Only one thread at a time may call these functions, except connections_wake. */
#ifndef LOCALHSM_SERVER_CONNECTIONS_H
#define LOCALHSM_SERVER_CONNECTIONS_H

#include "server/private.h"

struct MHD_Connection;
struct connections;
struct error;
struct server_addresses;

/* A complete request. Its connection is left alone until connections_reply. */
struct job {
	struct job *next;
	struct request request;
	struct answer answer; /* its status is 0 until it is filled */
	struct MHD_Connection *connection;
};

/* ERR_SERVE, ERR_MEMORY. */
MUST_CHECK int connections_open(
    struct server_addresses *addresses, struct connections **connections, struct error *err);
/* Accepts, reads and writes once. Returns the list of new jobs, oldest first. */
struct job *connections_run(struct connections *connections, bool may_wait);
/* Ends the waiting of connections_run. */
void connections_wake(const struct connections *connections);
/* Takes a list of jobs back. The next run sends their answers, or a refusal where there is none. */
void connections_reply(struct connections *connections, struct job *jobs);
/* Sends the last answers. All jobs must be back. */
void connections_close(struct connections *connections);

#endif
