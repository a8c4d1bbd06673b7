/* cloudhsmv2 create-hsm: CreateHsm. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    CLUSTER_ID_OPTION("Cluster that gets the HSM"),
    {.name = "availability-zone",
	.complete = complete_zones,
	.type = OPTION_STRING,
	.flags = OPTION_REQUIRED,
	.help = "Zone of the HSM: one in which the cluster has a subnet"},
    {.name = "ip-address",
	.type = OPTION_STRING,
	.help = "Address of the HSM, a free one of the zone's subnet. Left out, one is chosen"},
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Add an HSM to a cluster",
	"cloudhsmv2 create-hsm --cluster-id <CLUSTER_ID> --availability-zone us-east-1a"},
};

const struct command command_cloudhsmv2_create_hsm = {
    .path = "cloudhsmv2 create-hsm",
    .summary = "Add an HSM to a cluster",
    .description =
	"Adds an HSM to a cluster. The first HSM of a new cluster makes the cluster's key and "
	"its certificate signing request, which describe-clusters then shows as ClusterCsr. A "
	"second one is refused until the cluster is active.\n\n"
	"An HSM that joins an active cluster gets what one of the others holds: that HSM is "
	"backed up, and the backup restored to the new one. If there is no other, the newest "
	"backup is taken. It lacks what is written to the others after that: token keys are "
	"copied to it automatically, users and policies are not. With set lag realistic the "
	"snapshot is taken after 49 seconds and the HSM ACTIVE after 313.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &cloudhsmv2_create_hsm_answer,
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("CreateHsm"),
};
