/* configure-cli remove-cluster: one cluster less in the configuration. */
#include "commands/configure/app.h"

#include "cli/args.h"
#include "commands/common/complete.h"
#include "localhsm/config.h"

enum option { OPT_CLUSTER_ID };

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = {.name = "cluster-id",
	.complete = complete_configured,
	.type = OPTION_STRING,
	.flags = OPTION_REQUIRED,
	.help = "ID of the cluster to remove"},
};

static int run(struct command_context *context, const struct args *args, struct reply *reply UNUSED,
    struct error *err)
{
	struct app *app = context->app;
	int rc = config_remove_cluster(app->host.config, args_text(args, OPT_CLUSTER_ID), err);

	return rc == 0 ? app_save(app, err) : rc;
}

const struct command command_remove_cluster = {
    .path = "remove-cluster",
    .summary = "Remove a cluster from the configuration",
    .description = "Removes a cluster from the configuration file. The cluster itself isn't "
		   "affected. You can also remove a cluster that has already been deleted.\n\n"
		   "If you remove the last cluster, the client has no HSM addresses, as after a "
		   "new installation. The log settings are kept.",
    OPTIONS(options),
    EXAMPLES({
	{"Remove a cluster that has been replaced", "remove-cluster --cluster-id <CLUSTER_ID>"},
    }),
    .style = ANSWER_SILENT,
    .run = run,
};
