/*
 * Updates the client configuration to match the existing clusters, or tells the user how to do so.
 */
#include "commands/localhsm/client-host.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/quoted.h"
#include "commands/localhsm/app.h"
#include "lab/up.h"
#include "localhsm/client-entry.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"
#include "localhsm/snapshot.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The state of an iteration over the clusters that a client can connect to. */
struct visit {
	struct app *app;
	/* The estate and client configuration, with the current cluster's Region selected. */
	struct lab lab;
	int (*callback)(struct visit *visit, const struct cluster_view *cluster, struct error *err);
	size_t n_new;    /* Number of clusters that weren't configured yet. */
	bool by_address; /* True if the configuration identifies its cluster only by IP address. */
	struct bytes ca_files; /* The new CA files, as a sequence of NUL-terminated paths. */
	struct bytes commands; /* The commands to suggest to the user. */
};

struct walk {
	struct lab lab;
	client_host_visit_fn *callback;
	void *arg;
};

static int step(void *context, const struct cluster_view *cluster, struct error *err)
{
	const struct walk *walk = context;

	return walk->callback(walk->arg, &walk->lab, cluster, err);
}

int client_host_each_cluster(
    const struct app *app, client_host_visit_fn *callback, void *arg, struct error *err)
{
	struct walk walk = {app_lab(app), callback, arg};
	const char *region;
	int rc = 0;

	for (size_t i = 0; rc == 0 && (region = estate_region_at(i)) != NULL; i++) {
		rc = estate_in_region(app->host.estate, region, &walk.lab.estate, err);
		if (rc == 0)
			rc = estate_each_cluster(walk.lab.estate, step, &walk, err);
	}
	return rc;
}

static int visit_cluster(
    void *arg, const struct lab *lab, const struct cluster_view *cluster, struct error *err)
{
	struct visit *visit = arg;

	visit->lab = *lab;
	return lab_cluster_accepts_clients(cluster) ? visit->callback(visit, cluster, err) : 0;
}

/* The following functions create a new client configuration. */

static int add_to_config(struct visit *visit, const struct cluster_view *cluster, struct error *err)
{
	char *ca_file = NULL;
	int rc = lab_enter_cluster(&visit->lab, cluster->cluster_id, &ca_file, err);

	if (rc == 0 && ca_file)
		bytes_append(&visit->ca_files, ca_file, strlen(ca_file) + 1);
	free(ca_file);
	visit->n_new += rc == 0;
	return rc;
}

void client_host_remove_ca_files(const struct bytes *ca_files)
{
	const char *paths = bytes_text(ca_files);

	for (size_t at = 0; at < ca_files->len; at += strlen(paths + at) + 1)
		(void)unlink(paths + at);
}

static int configure(struct visit *visit, struct error *err)
{
	struct app *app = visit->app;
	int rc;

	visit->callback = add_to_config;
	rc = client_host_each_cluster(app, visit_cluster, visit, err);
	if (rc == 0 && visit->n_new > 0)
		rc = host_save_config(&app->host, err);
	if (rc != 0)
		client_host_remove_ca_files(&visit->ca_files);
	return rc;
}

/* The following functions suggest commands that update an existing client configuration. */

static int advise_adding(struct visit *visit, const struct cluster_view *cluster, struct error *err)
{
	const struct config *config = visit->app->host.config;
	bool has_ids = config_cluster_id(config, 0)[0] != '\0';
	char *ca_file = NULL;
	struct client_entry entry;
	int rc = client_entry_read(
	    estate_store(visit->lab.estate), config, cluster->cluster_id, &entry, err);

	if (rc != 0)
		return rc;
	if (entry.is_known) {
		visit->by_address = entry.is_by_address;
		return 0;
	}
	rc = lab_write_ca_file(&visit->lab, cluster->cluster_id, &ca_file, err);
	if (rc != 0)
		return rc;
	/*
	 * Build the configure-cli command that the user should run to add this cluster. A
	 * configuration that has only an IP address, and no cluster ID, can't contain a second
	 * cluster. For such a configuration, the first command omits "add-cluster" and replaces the
	 * address instead.
	 */
	bytes_append_text(&visit->commands, "\n  ");
	quoted_append_words(&visit->commands, "configure-cli");
	if (has_ids || visit->n_new > 0)
		quoted_append_words(&visit->commands, "add-cluster");
	quoted_append_words(&visit->commands, "--cluster-id", cluster->cluster_id);
	if (strcmp(estate_chosen_region(visit->lab.estate), estate_region_at(0)) != 0)
		quoted_append_words(
		    &visit->commands, "--region", estate_chosen_region(visit->lab.estate));
	quoted_append_words(&visit->commands, "--hsm-ca-cert", ca_file);
	free(ca_file);
	visit->n_new++;
	return 0;
}

static int advise_removing(struct visit *visit, struct error *err)
{
	const struct config *config = visit->app->host.config;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < config_cluster_count(config); i++) {
		const char *id = config_cluster_id(config, i);
		bool known = true;

		if (id[0] != '\0')
			rc = estate_has_cluster(visit->app->host.estate, id, &known, err);
		if (rc == 0 && !known) {
			bytes_append_text(&visit->commands, "\n  ");
			quoted_append_words(&visit->commands, "configure-cli", "remove-cluster",
			    "--cluster-id", id);
		}
	}
	return rc;
}

/* Suggests 'localhsm join', which updates a cluster's addresses and keeps its other settings. */
static int advise_joining(
    struct visit *visit, const struct cluster_view *cluster, struct error *err UNUSED)
{
	const struct config *config = visit->app->host.config;
	const size_t index = config_find_cluster(config, cluster->cluster_id);

	if (index < config_cluster_count(config) && !lab_has_address(config, index, cluster)) {
		bytes_append_text(&visit->commands, "\n  ");
		quoted_append_words(
		    &visit->commands, "localhsm", "join", "--cluster-id", cluster->cluster_id);
	}
	return 0;
}

static int advise(struct command_context *context, struct visit *visit, struct error *err)
{
	struct bytes text = BYTES_INIT;
	int rc;

	visit->callback = advise_adding;
	rc = client_host_each_cluster(visit->app, visit_cluster, visit, err);
	if (rc == 0)
		rc = advise_removing(visit, err);
	/* 'localhsm join' comes last, because it rejects a configuration with unknown clusters. */
	visit->callback = advise_joining;
	if (rc == 0)
		rc = client_host_each_cluster(visit->app, visit_cluster, visit, err);
	/*
	 * Don't suggest any changes if the user deliberately configured a single cluster by IP
	 * address.
	 */
	if (rc != 0 || visit->by_address || visit->commands.len == 0)
		return rc;
	bytes_append_format(&text,
	    "The configuration file %s wasn't changed. To use the simulated clusters, run these "
	    "commands:",
	    config_path(visit->app->host.config));
	context_warn_lines_after(context, bytes_text(&text), bytes_text(&visit->commands));
	bytes_done(&text);
	return 0;
}

int client_host_configure(
    struct command_context *context, struct app *app, bool *done, struct error *err)
{
	struct visit visit = {.app = app, .ca_files = BYTES_INIT, .commands = BYTES_INIT};
	int rc = app_edit_config(app, err);

	*done = false;
	if (rc != 0)
		return rc;
	if (config_is_template(app->host.config)) {
		rc = configure(&visit, err);
		*done = rc == 0 && visit.n_new > 0;
	} else {
		rc = advise(context, &visit, err);
	}
	bytes_done(&visit.ca_files);
	bytes_done(&visit.commands);
	return rc;
}
