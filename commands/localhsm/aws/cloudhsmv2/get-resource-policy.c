/* cloudhsmv2 get-resource-policy: GetResourcePolicy. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    RESOURCE_ARN_OPTION,
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Show who may use a backup", "cloudhsmv2 get-resource-policy --resource-arn "
				  "arn:aws:cloudhsm:us-east-1:111122223333:backup/<BACKUP_ID>"},
};

const struct command command_cloudhsmv2_get_resource_policy = {
    .path = "cloudhsmv2 get-resource-policy",
    .summary = "Show the resource policy of a backup",
    .description =
	"Shows the resource policy of a backup as it was given. Nothing is printed for a backup "
	"that has none.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &cloudhsmv2_get_resource_policy_answer,
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("GetResourcePolicy"),
};
