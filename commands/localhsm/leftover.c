/* Finds clusters that aren't ready to use, and suggests what to do about them. */
#include "commands/localhsm/leftover.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/visible.h"
#include "cli/command.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/output.h"
#include "localhsm/client-entry.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"

struct leftovers {
	struct estate *estate;
	const struct config *config;
	struct bytes unfinished, unknown; /* Lists of cluster IDs, with a space before each ID. */
	/* True if the client configuration is missing, unreadable, or has no clusters yet. */
	bool is_unconfigured;
};

static bool is_unfinished(const struct cluster_view *cluster)
{
	return cluster->state == CLUSTER_CREATE_IN_PROGRESS ||
	       cluster->state == CLUSTER_UNINITIALIZED || cluster->state == CLUSTER_INITIALIZED;
}

static int classify_cluster(void *arg, const struct cluster_view *cluster, struct error *err)
{
	struct leftovers *leftovers = arg;
	struct client_entry entry;
	int rc;

	if (is_unfinished(cluster))
		bytes_append_format(&leftovers->unfinished, " %s", cluster->cluster_id);
	if (cluster->state != CLUSTER_ACTIVE)
		return 0;
	rc = client_entry_read(
	    estate_store(leftovers->estate), leftovers->config, cluster->cluster_id, &entry, err);
	if (rc != 0)
		return rc;
	if (entry.is_known)
		leftovers->is_unconfigured = false;
	else if (cluster->n_hsms > 0)
		bytes_append_format(&leftovers->unknown, " %s", cluster->cluster_id);
	return 0;
}

/*
 * Returns true if the configuration identifies its cluster only by IP address. No other cluster can
 * be added to such a configuration.
 */
static bool is_by_address(const struct config *config)
{
	return config && !config_is_template(config) && config_cluster_id(config, 0)[0] == '\0';
}

static void hint(struct command_context *context, struct output *screen, struct bytes *text)
{
	struct bytes named = BYTES_INIT;

	if (screen) {
		cluster_names_annotate(&screen->names, bytes_text(text), &named);
		bytes_append_text(&screen->text, "\nHint: ");
		visible_append_line(&screen->text, bytes_text(&named));
	} else {
		context_hint_after(context, bytes_text(text));
	}
	bytes_done(&named);
	bytes_done(text);
}

static void report(
    struct command_context *context, struct output *screen, const struct leftovers *leftovers)
{
	struct bytes text = BYTES_INIT;

	if (leftovers->unfinished.len > 0) {
		bytes_append_format(&text,
		    "These clusters aren't ready to use yet:%s. To remove a cluster that an "
		    "interrupted command left behind, run 'localhsm down <CLUSTER ID>'",
		    bytes_text(&leftovers->unfinished));
		hint(context, screen, &text);
	}
	if (leftovers->unknown.len > 0 && !is_by_address(leftovers->config)) {
		bytes_append_format(&text,
		    "The client on this host is not configured for these clusters:%s. To add a "
		    "cluster, run 'configure-cli %s--cluster-id <CLUSTER ID>'",
		    bytes_text(&leftovers->unknown),
		    leftovers->is_unconfigured ? "" : "add-cluster ");
		hint(context, screen, &text);
	}
}

void leftover_report(struct command_context *context, const struct app *app, struct estate *estate,
    struct output *screen)
{
	struct leftovers leftovers = {.estate = estate,
	    .config = app->host.config,
	    .unfinished = BYTES_INIT,
	    .unknown = BYTES_INIT};
	struct config *loaded = NULL;
	struct error ignored = ERROR_INIT;

	if (!leftovers.config && config_load(app->host.home.client, &loaded, &ignored) == 0)
		leftovers.config = loaded;
	leftovers.is_unconfigured = !leftovers.config || config_is_template(leftovers.config);
	if (estate_each_cluster(estate, classify_cluster, &leftovers, &ignored) == 0)
		report(context, screen, &leftovers);
	bytes_done(&leftovers.unfinished);
	bytes_done(&leftovers.unknown);
	config_free(loaded);
}
