/*
 * Configures clients for clusters that were created elsewhere, such as the clusters in a snapshot
 * or a shared database.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_CLIENT_HOST_H
#define LOCALHSM_COMMANDS_LOCALHSM_CLIENT_HOST_H

#include "base/attributes.h"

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
 * If the client configuration has no clusters, adds every usable cluster to it. Sets *done to true
 * if at least one cluster was added.
 *
 * A configuration that already has clusters is left unchanged. If it is out of date, a warning
 * shows the commands that would update it.
 */
MUST_CHECK int client_host_configure(
    struct command_context *context, struct app *app, bool *done, struct error *err);

#endif
