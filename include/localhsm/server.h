/*
 * An endpoint for AWS's clients: HTTP on this machine alone, over an estate. It serves cloudhsmv2
 * and kms, which the header X-Amz-Target tells apart. Requests are answered one after the other, by
 * a thread of the server's own.
 */
#ifndef LOCALHSM_SERVER_H
#define LOCALHSM_SERVER_H

#include "base/attributes.h"

#include <stdint.h>

struct error;
struct host;
struct server;

#define SERVER_PORT 4577
/* How often server_watch is to be called. */
#define SERVER_WATCH_MS 250

/*
 * Serves the estate that is open in host, which nobody else uses until server_stop. port 0 chooses
 * a free one. ERR_LAB.
 */
MUST_CHECK int server_start(
    struct host *host, uint16_t port, struct server **server, struct error *err);
uint16_t server_port(const struct server *server);
/* Closes connections that have not sent a whole request within 5 seconds. */
void server_watch(struct server *server);
/* Ends after the request that is being answered. Takes NULL. */
void server_stop(struct server *server);

#endif
