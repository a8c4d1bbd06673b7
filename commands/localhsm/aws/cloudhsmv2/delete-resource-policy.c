/* cloudhsmv2 delete-resource-policy: DeleteResourcePolicy. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    RESOURCE_ARN_OPTION,
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Stop sharing a backup", "cloudhsmv2 delete-resource-policy --resource-arn "
			      "arn:aws:cloudhsm:us-east-1:111122223333:backup/<BACKUP_ID>"},
};

const struct command command_cloudhsmv2_delete_resource_policy = {
    .path = "cloudhsmv2 delete-resource-policy",
    .summary = "Stop sharing a backup",
    .description =
	"Deletes the resource policy of a backup, and shows it a last time. Clusters that were "
	"made from the backup stay. For a backup that has none it does nothing, and shows no "
	"Policy.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &cloudhsmv2_delete_resource_policy_answer,
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("DeleteResourcePolicy"),
};
