/* The client host of an estate that came as a whole, from a snapshot. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_CLIENT_HOST_H
#define LOCALHSM_COMMANDS_LOCALHSM_CLIENT_HOST_H

#include "base/attributes.h"

#include <stdbool.h>

struct app;
struct cluster_view;
struct command_context;
struct config;
struct error;

/*
 * Configures the client host for all clusters of the open estate that a client can use, as up would
 * have done, where it has no configuration or only the template; *done says whether it did. One
 * that is there stays as it is, and if it does not fit the estate, a warning has the commands that
 * make it fit.
 */
MUST_CHECK int client_host_configure(
    struct command_context *context, struct app *app, bool *done, struct error *err);

/*
 * Whether the configuration has the cluster: by its id, or, where it was configured by address
 * alone, by one of its HSMs.
 */
bool client_host_knows(const struct config *config, const struct cluster_view *cluster);

#endif
