/* Programs that write configurations: the hooks around a command, and its question to the estate.
 */
#include "commands/configure/app.h"

#include "base/error.h"
#include "cli/args.h"
#include "commands/common/aws-settings.h"
#include "commands/common/journal-entry.h"
#include "commands/common/no-effect.h"
#include "localhsm/cluster-name.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"
#include "localhsm/snapshot.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int app_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err)
{
	struct app *app = context->app;
	bool begins = command->path[0] == '\0' && configure_names_cluster(args);
	int rc;

	warn_of_no_effect(context, command, args);
	host_begin_entry(&app->host);
	rc = host_find(&app->host, begins ? HOME_ADD : HOME_EDIT, err);
	if (rc == 0)
		rc = host_edit_config(&app->host, err);
	if (rc == 0 && begins)
		rc = configure_drop_other_clusters(app, args, err);
	if (rc == 0)
		config_allow_in_place(app->host.config);
	return rc;
}

void app_record(struct command_context *context, const struct command_result *result)
{
	struct app *app = context->app;

	record_in_journal(context, result);
	host_close(&app->host);
}

int app_save(struct app *app, struct error *err)
{
	int rc = host_save_config(&app->host, err);

	if (rc == ERR_CONFIG_WRITE && home_is_shared(&app->host.home) && geteuid() != 0)
		error_advise(err,
		    "This configuration is shared by all users of this machine, so you must run "
		    "the command with sudo. To create a private configuration instead, run "
		    "'{configure} --cluster-id <CLUSTER ID>' or '{up}'.");
	return rc;
}

int app_choose_ca_file(struct app *app, const char *cluster_id, struct error *err)
{
	const struct host *host = &app->host;
	const char *old_id = config_cluster_id(host->config, 0);
	bool is_cli = strcmp(host->program, CONFIG_CLI) == 0, exists = true;
	char *path;
	int rc = old_id[0] ? estate_has_cluster(host->estate, old_id, &exists, err) : 0;

	if (rc != 0 || (is_cli && exists) || !config_has_standard_ca_file(host->config, 0))
		return rc;
	path = host_find_ca_file(host, cluster_id);
	if (path)
		rc = config_set_ca_file(host->config, 0, path, err);
	free(path);
	return rc;
}

/* An HSM that is going has no place in a configuration; one that is coming has its address already.
 */
static bool counts(const struct hsm_view *hsm)
{
	return hsm->eni_ip[0] != '\0' && hsm->state != HSM_DELETE_IN_PROGRESS &&
	       hsm->state != HSM_DELETED;
}

static int list_addresses(struct servers *servers, const char *region, struct error *err)
{
	const struct cluster_view *cluster = servers->cluster;

	servers->addresses = calloc(cluster->n_hsms + 1, sizeof(*servers->addresses));
	if (!servers->addresses)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		if (counts(&cluster->hsms[i]))
			servers->addresses[servers->count++] = cluster->hsms[i].eni_ip;
	}
	if (servers->count == 0)
		return error_raise(
		    err, ERR_CLUSTER_NO_HSM, cluster->cluster_id, cluster->cluster_id, region);
	return 0;
}

/* A user who looks in the wrong region is told the right one. */
static int refuse_absent(struct estate *estate, const char *cluster_id, struct error *err)
{
	char region[REGION_MAX + 1];
	int rc = estate_region_of(estate, cluster_id, region, err);

	if (rc != 0)
		return rc;
	if (!region[0])
		return error_raise(
		    err, ERR_CLUSTER_ABSENT, cluster_id[0] != '\0' ? cluster_id : "''");
	return error_raise(
	    err, ERR_CLUSTER_ELSEWHERE, cluster_id, estate_chosen_region(estate), region, region);
}

/* Describes the one cluster and takes its addresses. */
static int ask(
    struct estate *estate, const char *cluster_id, struct servers *servers, struct error *err)
{
	const struct describe_clusters_request request = {
	    .cluster_ids = &cluster_id, .n_cluster_ids = 1};
	struct cluster_view *clusters = NULL;
	char *next_token = NULL;
	size_t count = 0;
	int rc = estate_describe_clusters(estate, &request, &clusters, &count, &next_token, err);

	/* The control plane refuses what cannot be an id at all: there is no such cluster either.
	 */
	if (rc == ERR_API_INVALID_REQUEST || rc == ERR_API_NOT_FOUND)
		return error_raise(
		    err, ERR_CLUSTER_ABSENT, cluster_id[0] != '\0' ? cluster_id : "''");
	if (rc != 0)
		return rc;
	free(next_token);
	if (count == 0 || clusters[0].state == CLUSTER_DELETED) {
		cluster_views_free(clusters, count);
		return refuse_absent(estate, cluster_id, err);
	}
	servers->cluster = clusters;
	return list_addresses(servers, estate_chosen_region(estate), err);
}

int servers_find(struct app *app, const char *cluster_id, const char *region,
    struct servers *servers, struct error *err)
{
	struct estate *estate = NULL;
	char *chosen;
	int rc = aws_region(region, &chosen, err);

	*servers = (struct servers){NULL, 0};
	if (rc == 0)
		rc = host_open_estate(&app->host, false, err);
	if (rc == 0)
		rc = estate_in_region(app->host.estate, chosen, &estate, err);
	free(chosen);
	if (rc == 0)
		rc = ask(estate, cluster_id, servers, err);
	if (rc == ERR_CLUSTER_ABSENT)
		cluster_explain_name(estate_store(estate), cluster_id, err);
	if (rc != 0)
		servers_done(servers);
	return rc;
}

void servers_done(struct servers *servers)
{
	cluster_views_free(servers->cluster, servers->cluster ? 1 : 0);
	free(servers->addresses);
	*servers = (struct servers){NULL, 0};
}
