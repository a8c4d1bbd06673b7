/* Implements add-cluster and remove-cluster. */
#include "commands/configure/app.h"

#include "base/error.h"
#include "base/leniency.h"
#include "cli/args.h"
#include "commands/common/complete.h"
#include "commands/common/naming.h"
#include "commands/configure/options.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"

#include <stdlib.h>

enum option {
	OPT_CLUSTER_ID,
	OPT_ENDPOINT,
	OPT_REGION,
	OPT_CA,
	OPT_MTLS_CERTIFICATE,
	OPT_MTLS_KEY
};

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = {.name = "cluster-id",
	.complete = complete_clusters,
	.type = OPTION_STRING,
	.flags = OPTION_REQUIRED,
	.help = "ID of the cluster to add. The addresses of its HSMs are saved in the "
		"configuration file"},
    [OPT_ENDPOINT] = ENDPOINT_OPTION,
    [OPT_REGION] = REGION_OPTION,
    [OPT_CA] = {.name = "hsm-ca-cert",
	.type = OPTION_PATH,
	.metavar = "FILE",
	.default_text = "etc/customerCA.crt in the client directory",
	.help = "Certificate of the CA that signed the cluster's certificate"},
    [OPT_MTLS_CERTIFICATE] = MTLS_CERTIFICATE_OPTION,
    [OPT_MTLS_KEY] = MTLS_KEY_OPTION,
};

static const struct example examples[] = {
    {"Connect to a second cluster", "add-cluster --cluster-id <CLUSTER_ID>"},
};

static int refuse_address(const struct app *app, const char *cluster_id, struct error *err)
{
	char region[REGION_MAX + 1];
	int rc = estate_region_of(app->host.estate, cluster_id, region, err);

	if (rc != 0)
		return rc;
	return error_raise(err, ERR_CONFIG_ADDRESS, config_server(app->host.config, 0, 0),
	    cluster_id, region, cluster_id);
}

/*
 * Only clusters with an id can stand beside others. The documents of the service know this order
 * with
 * --cluster-id alone.
 */
static int name_first(struct app *app, const char *cluster_id, bool *named, struct error *err)
{
	enum naming naming = NAMING_NEEDLESS;
	int rc = host_open_estate(&app->host, false, err);

	if (rc == 0)
		rc = naming_carry_out(app->host.config, app->host.estate, &naming, err);
	if (rc == 0 && naming == NAMING_UNKNOWN)
		rc = refuse_address(app, cluster_id, err);
	if (rc == 0 && naming == NAMING_DONE &&
	    !leniency_allows(LENIENCY_ADD_CLUSTER_AFTER_ADDRESS)) {
		rc = error_raise(err, ERR_CONFIG_NO_ID, "");
		(void)leniency_blame(LENIENCY_ADD_CLUSTER_AFTER_ADDRESS, err);
	}
	*named = naming == NAMING_DONE;
	return rc;
}

/* Makes a cluster that was copied from cloudhsm-cli the library's first and only cluster. */
static int choose_copied(struct config *config, const char *cluster_id,
    const struct servers *servers, const char *ca_file, struct error *err)
{
	int rc = config_keep_cluster(config, cluster_id, err);

	if (rc == 0)
		rc = config_set_cluster(
		    config, cluster_id, servers->addresses, servers->count, err);
	return rc == 0 && ca_file ? config_set_ca_file(config, 0, ca_file, err) : rc;
}

static bool is_copied(const struct config *config, const char *cluster_id)
{
	return config_has_copied_clusters(config) &&
	       config_find_cluster(config, cluster_id) < config_cluster_count(config);
}

static int add(struct app *app, const struct args *args, bool *named, struct error *err)
{
	const char *cluster_id = args_text(args, OPT_CLUSTER_ID);
	const char *given = args_text(args, OPT_CA);
	struct servers servers;
	char *found;
	int rc = servers_find(app, cluster_id, args_text(args, OPT_REGION), &servers, err);

	if (rc != 0)
		return rc;
	rc = name_first(app, cluster_id, named, err);
	found = given ? NULL : host_find_ca_file(&app->host, cluster_id);
	if (rc == 0 && is_copied(app->host.config, cluster_id))
		rc = choose_copied(app->host.config, cluster_id, &servers, given, err);
	else if (rc == 0)
		rc = config_add_cluster(app->host.config, cluster_id, servers.addresses,
		    servers.count, found ? found : given, err);
	config_mark_clusters_chosen(app->host.config);
	free(found);
	servers_done(&servers);
	if (rc == 0 && args_has(args, OPT_MTLS_KEY))
		rc = config_set_mtls(app->host.config, config_cluster_count(app->host.config) - 1,
		    args_text(args, OPT_MTLS_CERTIFICATE), args_text(args, OPT_MTLS_KEY), err);
	return rc;
}

static int run_add(struct command_context *context, const struct args *args, struct reply *reply UNUSED,
    struct error *err)
{
	struct app *app = context->app;
	bool named = false;
	int rc = check_file_options(context, args, err);

	if (rc == 0)
		rc = add(app, args, &named, err);
	if (rc == 0)
		rc = app_save(app, err);
	if (rc == 0 && named)
		context_warn(context, "The existing cluster was configured with -a, so localhsm "
		    "looked up and saved its ID. AWS documents add-cluster only for clusters that "
		    "were configured with --cluster-id. Use --cluster-id in scripts that will run "
		    "on AWS");
	return rc;
}

const struct command command_add_cluster = {
    .path = "add-cluster",
    .summary = "Add a cluster to the configuration",
    .description = "Adds a cluster to the configuration file, so that cloudhsm-cli can use several "
		   "clusters. If the existing cluster was configured with -a, its ID is looked up "
		   "and saved too.\n\n"
		   "When several clusters are configured, cloudhsm-cli commands require "
		   "--cluster-id. If the new cluster has a different CA, specify the CA's "
		   "certificate with --hsm-ca-cert.",
    OPTIONS(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .style = ANSWER_SILENT,
    .run = run_add,
};

const struct command command_add_cluster_pkcs11 = {
    .path = "add-cluster",
    .summary = "Add a cluster to the configuration",
    .description = "Adds a cluster to the configuration file of the PKCS #11 library. Applications "
		   "see each cluster as a separate slot. If the existing cluster was configured "
		   "with -a, its ID is looked up and saved too.\n\n"
		   "If you created the cluster with 'localhsm up', its CA certificate is found "
		   "automatically. Otherwise, specify the certificate with --hsm-ca-cert.",
    OPTIONS(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .style = ANSWER_SILENT,
    .run = run_add,
};

static int run_remove(struct command_context *context, const struct args *args,
    struct reply *reply UNUSED, struct error *err)
{
	struct app *app = context->app;
	int rc = config_remove_cluster(app->host.config, args_text(args, OPT_CLUSTER_ID), err);

	config_mark_clusters_chosen(app->host.config);
	return rc == 0 ? app_save(app, err) : rc;
}

const struct command command_remove_cluster = {
    .path = "remove-cluster",
    .summary = "Remove a cluster from the configuration",
    .description = "Removes a cluster from the configuration file. The cluster itself isn't "
		   "affected. You can also remove a cluster that has already been deleted.\n\n"
		   "If you remove the last cluster, the client has no HSM addresses, as after a "
		   "new installation. The log settings are kept.",
    OPTIONS_OF([OPT_CLUSTER_ID] = {.name = "cluster-id",
	.complete = complete_configured,
	.type = OPTION_STRING,
	.flags = OPTION_REQUIRED,
	.help = "ID of the cluster to remove"}),
    EXAMPLES({
	{"Remove a cluster that has been replaced", "remove-cluster --cluster-id <CLUSTER_ID>"},
    }),
    .style = ANSWER_SILENT,
    .run = run_remove,
};
