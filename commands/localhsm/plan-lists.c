/*
 * Creates a migration plan from an inventory of real clusters. To do so, it builds temporary twins
 * of those clusters.
 */
#include "commands/localhsm/plan-lists.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/ports.h"
#include "cli/interrupt.h"
#include "lab/workspace.h"
#include "lab/plan.h"
#include "lab/twin.h"
#include "lab/up.h"
#include "localhsm/cluster-name.h"
#include "localhsm/host.h"

#include <stdlib.h>
#include <string.h>

/* The password for the users of the temporary simulated cluster. Nobody logs in with it. */
#define PASSWORD "Thrown-away-1"

int plan_check_clusters(const char *source, const char *destination, struct error *err)
{
	if (source && destination && strcmp(source, destination) == 0)
		return error_raisef(err, ERR_USAGE,
		    "--source-cluster-id and --destination-cluster-id name the same cluster. To "
		    "change a cluster's HSM type in place, use '--to cluster' instead of "
		    "--destination-cluster-id");
	return 0;
}

/*
 * Returns true if the cluster's users or keys were collected. The saved describe-clusters output
 * lists every cluster in the Region, including clusters whose users and keys weren't collected.
 */
static bool is_collected(const struct listed_cluster *cluster)
{
	return (cluster->shown & SHOWN_USERS) || cluster->n_keys + cluster->n_omitted > 0;
}

/*
 * Chooses the migration's source cluster when the user didn't specify one. The candidates are the
 * clusters whose users or keys are in the inventory, other than the destination cluster. Fails
 * unless there is exactly one candidate.
 */
static int choose_source(
    const struct saved_inventory *saved, struct plan_request *request, struct error *err)
{
	const char *destination = request->destination_id;
	struct bytes ids = BYTES_INIT;
	size_t count = 0;
	int rc = 0;

	for (size_t i = 0; i < saved->n_clusters; i++) {
		const struct listed_cluster *cluster = &saved->clusters[i];

		if (!is_collected(cluster) ||
		    (destination && strcmp(cluster->cluster_id, destination) == 0))
			continue;
		request->source_id = cluster->cluster_id;
		count++;
	}
	if (count == 0)
		rc = error_raisef(err, ERR_PLAN,
		    "Can't choose a source cluster, because the inventory has no users or keys to "
		    "migrate. Collect the inventory again, and pass the source cluster's ID to the "
		    "collect script with --cluster-id. The inventory contains descriptions of "
		    "these clusters: %s",
		    saved_inventory_format_cluster_ids(saved, &ids));
	else if (count > 1)
		rc = error_raisef(err, ERR_USAGE,
		    "the inventory contains %zu clusters, so you must specify one with "
		    "--source-cluster-id. The cluster IDs are %s",
		    saved->n_clusters, saved_inventory_format_cluster_ids(saved, &ids));
	bytes_done(&ids);
	return rc;
}

/*
 * Reads the inventory, and resolves the cluster names in 'request' to IDs. The IDs are stored in
 * 'choices', which must remain valid as long as 'request' is used.
 */
static int read_lists(const char *directory, struct plan_request *request,
    struct cluster_choice choices[2], struct saved_inventory *saved, struct error *err)
{
	int rc = saved_inventory_read(directory, saved, err);

	if (rc == 0)
		rc = saved_inventory_resolve_name(saved, &choices[0], &request->source_id, err);
	if (rc == 0)
		rc =
		    saved_inventory_resolve_name(saved, &choices[1], &request->destination_id, err);
	if (rc == 0)
		rc = plan_check_clusters(request->source_id, request->destination_id, err);
	if (rc == 0)
		rc = saved_inventory_require_cluster(saved, request->source_id, ERR_PLAN, err);
	if (rc == 0)
		rc = saved_inventory_require_cluster(saved, request->destination_id, ERR_PLAN, err);
	return rc == 0 && !request->source_id ? choose_source(saved, request, err) : rc;
}

static int make_twin(struct host *host, const struct scratch *scratch,
    struct saved_inventory *saved, struct error *err)
{
	struct twin_passwords passwords = TWIN_PASSWORDS_INIT;
	char path[PATH_MAX];
	int rc = host_choose(host, workspace_path(scratch, "estate", path), err);

	/*
	 * Backups and RSA key generation are the slowest parts of building a twin. Skip both,
	 * because planning a migration needs neither backups nor key material.
	 */
	saved->uses_placeholder_keys = true;
	for (size_t i = 0; i < saved->n_clusters; i++)
		saved->clusters[i].skips_backups = true;
	if (rc == 0 && secret_set_text(&passwords.common, PASSWORD) != 0)
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = twin_assign_passwords(saved, &passwords, err);
	if (rc == 0)
		rc = host_open_estate(host, true, err);
	if (rc == 0)
		rc = estate_set(host->estate, "password-cost", "fast", err);
	if (rc == 0)
		rc = host_edit_config(host, err);
	if (rc == 0)
		rc = twin_write(&(const struct lab){.estate = host->estate,
				    .config = host->config,
				    .ports = &host->ports,
				    .home = host->home.estate},
		    saved, err);
	twin_passwords_done(&passwords);
	return rc;
}

int plan_from_lists(const char *directory, const struct plan_request *request, struct ports *ports,
    struct saved_inventory *saved, struct plan *plan, struct error *err)
{
	struct plan_request ours = *request;
	struct scratch scratch = {NULL};
	struct error removal = ERROR_INIT;
	struct host host;
	struct cluster_choice choices[2];
	int rc = read_lists(directory, &ours, choices, saved, err);

	if (rc != 0)
		return rc;
	/*
	 * The migration plan is computed on a temporary simulated cluster. Don't pass that
	 * cluster's client configuration to the planner, because it may differ from the
	 * configuration of the user's real clients.
	 */
	ours.config = NULL;
	ours.saved = saved;
	/* Defer Ctrl-C from now on, so that the temporary directory is always removed. */
	interrupt_hold(ports);
	host_init(&host, NULL);
	host.ports = *ports;
	rc = workspace_make(&scratch, getenv, err);
	if (rc == 0)
		rc = make_twin(&host, &scratch, saved, err);
	if (rc == 0)
		rc = plan_make(host.estate, &ours, plan, err);
	host_close(&host);
	if (workspace_remove(&scratch, &removal) != 0 && rc == 0) {
		*err = removal;
		rc = (int)removal.code;
	}
	return rc == 0 ? ports_check_interrupt(ports, err) : rc;
}
