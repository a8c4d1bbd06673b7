/* cloudhsmv2 delete-cluster: DeleteCluster. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    CLUSTER_ID_OPTION("Cluster that is deleted"),
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Delete a cluster that has no HSMs any more",
	"cloudhsmv2 delete-cluster --cluster-id <CLUSTER_ID>"},
};

const struct command command_cloudhsmv2_delete_cluster = {
    .path = "cloudhsmv2 delete-cluster",
    .summary = "Delete a cluster",
    .description =
	"Deletes a cluster that has no HSMs. Its backups stay, and clusters can be made from them. "
	"describe-clusters shows it from then on only when it is asked for by its id or by the "
	"state DELETED.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &cloudhsmv2_delete_cluster_answer,
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("DeleteCluster"),
};
