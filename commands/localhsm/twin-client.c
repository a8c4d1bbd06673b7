/*
 * A twin has the ID of the original cluster, but a CA of its own. If the client was already
 * configured for the original, its entry therefore has the wrong CA certificate.
 */
#include "commands/localhsm/twin-client.h"

#include "base/bytes.h"
#include "base/error.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/client-host.h"
#include "lab/inventory-reader.h"
#include "localhsm/config.h"

#include <stdlib.h>
#include <string.h>

struct repair {
	struct app *app;
	const struct saved_inventory *twin;
	struct bytes replaced, kept; /* Lists of cluster IDs, with a space before each ID. */
};

static bool has_twin_ca(const struct host *host, const char *cluster_id, size_t index)
{
	char *path = host_find_ca_file(host, cluster_id);
	const bool has_ca = path && strcmp(path, config_ca_file(host->config, index)) == 0;

	free(path);
	return has_ca;
}

static int repair_entry(
    void *context, const struct lab *lab, const struct cluster_view *cluster, struct error *err)
{
	struct repair *repair = context;
	const struct host *host = &repair->app->host;
	const size_t index = config_find_cluster(lab->config, cluster->cluster_id);
	char *ca_file = NULL;
	bool is_changed = false;
	int rc;

	if (!saved_inventory_find_cluster(repair->twin, cluster->cluster_id) ||
	    !lab_cluster_accepts_clients(cluster) || index == config_cluster_count(lab->config))
		return 0;
	/* The entry might be in use for the real cluster, so it isn't ours to replace. */
	if (!config_has_standard_ca_file(lab->config, index) ||
	    (home_has_real_sdk(&host->home) && !has_twin_ca(host, cluster->cluster_id, index))) {
		bytes_append_format(&repair->kept, " %s", cluster->cluster_id);
		return 0;
	}
	rc = lab_join_cluster(lab, cluster, &is_changed, &ca_file, err);
	free(ca_file);
	if (rc == 0 && is_changed) {
		bytes_append_format(&repair->replaced, " %s", cluster->cluster_id);
		renewal_add_cluster(lab, &repair->app->renewal, cluster->cluster_id);
	}
	return rc;
}

void twin_client_repair(struct command_context *context, const struct saved_inventory *twin)
{
	struct repair repair = {.app = context->app, .twin = twin};
	const char *path = config_path(repair.app->host.config);
	struct error failure = ERROR_INIT;
	struct bytes text = BYTES_INIT;
	int rc = client_host_each_cluster(repair.app, repair_entry, &repair, &failure);

	if (rc == 0 && repair.replaced.len > 0)
		rc = host_save_config(&repair.app->host, &failure);
	error_after_change(&failure);
	if (rc != 0)
		bytes_append_format(&text,
		    "%s%sClients might not be able to connect to the twins. Fix the problem, and "
		    "then run 'localhsm join'",
		    failure.text, error_joint(&failure));
	else if (repair.kept.len > 0)
		bytes_append_format(&text,
		    "Clients can't connect to the twins, because %s has the original CA "
		    "certificate "
		    "for these clusters:%s. Set LOCALHSM_CLIENT to an empty directory, and then "
		    "run "
		    "'localhsm join'",
		    path, bytes_text(&repair.kept));
	else if (repair.replaced.len > 0)
		bytes_append_format(&text,
		    "The configuration file %s already had entries for these clusters, which now "
		    "refer to the twins:%s. To use the original clusters too, give their estate "
		    "its "
		    "own LOCALHSM_CLIENT directory, and run 'localhsm join' there",
		    path, bytes_text(&repair.replaced));
	if (text.len > 0)
		context_warn_after(context, bytes_text(&text));
	bytes_done(&text);
	bytes_done(&repair.replaced);
	bytes_done(&repair.kept);
}
