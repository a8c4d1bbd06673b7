/*
 * Manages the server's HTTP connections. Call connections_run() in a loop to receive requests, and
 * call connections_reply() to send the responses. Only connections_wake() is thread-safe.
 */
#ifndef LOCALHSM_SERVER_CONNECTIONS_H
#define LOCALHSM_SERVER_CONNECTIONS_H

#include "server/private.h"

struct MHD_Connection;
struct connections;
struct error;
struct server_addresses;

/*
 * A complete request and its response. The connection is suspended until the job is passed to
 * connections_reply().
 */
struct job {
	struct job *next;
	struct request request;
	/* The response. Its status is 0 until the request has been handled. */
	struct answer answer;
	struct MHD_Connection *connection;
};

/* Starts listening on the given addresses. Returns ERR_SERVE or ERR_MEMORY on failure. */
MUST_CHECK int connections_open(
    struct server_addresses *addresses, struct connections **connections, struct error *err);
/* Fails with ERR_SERVE if the kernel can't identify the users of these connections. */
MUST_CHECK int connections_check_peers(const struct connections *connections, struct error *err);
/*
 * Runs one iteration of the event loop. Returns the requests that were fully received during that
 * iteration, oldest first.
 */
struct job *connections_run(struct connections *connections, bool may_wait);
/* Wakes a thread that is blocked in connections_run(). */
void connections_wake(const struct connections *connections);
/*
 * Queues the responses for a list of jobs, which the next connections_run() call sends. A job that
 * has no response gets a ServiceUnavailable error.
 */
void connections_reply(struct connections *connections, struct job *jobs);
/*
 * Sends the remaining responses and closes all connections. Before calling this, pass all
 * outstanding requests to connections_reply().
 */
void connections_close(struct connections *connections);

#endif
