/* The client host of an estate whose clusters it did not make: from a snapshot, or shared. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_CLIENT_HOST_H
#define LOCALHSM_COMMANDS_LOCALHSM_CLIENT_HOST_H

#include "base/attributes.h"

#include <stdbool.h>

struct app;
struct bytes;
struct cluster_view;
struct command_context;
struct error;
struct lab;

/* Calls take with each cluster of each region, and with the lab in that region. */
typedef int client_host_take_fn(
    void *taker, const struct lab *lab, const struct cluster_view *cluster, struct error *err);
MUST_CHECK int client_host_each_cluster(
    const struct app *app, client_host_take_fn *take, void *taker, struct error *err);

/* Removes CA files after a failure. The list has their paths, each with its '\0'. */
void client_host_take_back(const struct bytes *ca_files);

/*
 * Configures the client host for all clusters of the open estate that a client can use, as up would
 * have done, where it has no configuration or only the template; *done says whether it did. One
 * that is there stays as it is, and if it does not fit the estate, a warning has the commands that
 * make it fit.
 */
MUST_CHECK int client_host_configure(
    struct command_context *context, struct app *app, bool *done, struct error *err);

#endif
