/* cloudhsmv2 delete-hsm: DeleteHsm. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    CLUSTER_ID_OPTION("Cluster that loses the HSM"),
    {.name = "hsm-id", .complete = complete_hsms, .type = OPTION_STRING, .help = "The HSM, by its id"},
    {.name = "eni-id",
	.type = OPTION_STRING,
	.help = "The HSM, by the id of its network interface"},
    {.name = "eni-ip", .type = OPTION_STRING, .help = "The HSM, by its address"},
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Delete the HSM at an address",
	"cloudhsmv2 delete-hsm --cluster-id <CLUSTER_ID> --eni-ip 10.0.2.4"},
};

const struct command command_cloudhsmv2_delete_hsm = {
    .path = "cloudhsmv2 delete-hsm",
    .summary = "Delete an HSM",
    .description =
	"Deletes one HSM of a cluster, which is named by exactly one of --hsm-id, --eni-id and "
	"--eni-ip. If the cluster is active, what the HSM holds is backed up first, so that a "
	"cluster can lose its last HSM and be given a new one later.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &cloudhsmv2_delete_hsm_answer,
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("DeleteHsm"),
};
