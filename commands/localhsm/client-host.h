/*
 * Configures clients for clusters that were created elsewhere, such as the clusters in a snapshot
 * or a shared database.
 */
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

/*
 * The callback for client_host_each_cluster(), which visits every cluster in every Region. 'lab' is
 * set to the cluster's Region.
 */
typedef int client_host_visit_fn(
    void *arg, const struct lab *lab, const struct cluster_view *cluster, struct error *err);
MUST_CHECK int client_host_each_cluster(
    const struct app *app, client_host_visit_fn *callback, void *arg, struct error *err);

/* Deletes new CA files after a failure. 'ca_files' is a sequence of NUL-terminated paths. */
void client_host_remove_ca_files(const struct bytes *ca_files);

/*
 * If no cluster is configured yet, adds every usable cluster to the client configuration, and sets
 * *done to true if there were any.
 *
 * An existing configuration is left unchanged. If it doesn't match the clusters, a warning shows
 * the commands that would update it.
 */
MUST_CHECK int client_host_configure(
    struct command_context *context, struct app *app, bool *done, struct error *err);

#endif
