/* cloudhsmv2 put-resource-policy: PutResourcePolicy. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    RESOURCE_ARN_OPTION,
    {.name = "policy",
	.type = OPTION_STRING,
	.flags = OPTION_REQUIRED,
	.help = "The policy in JSON, or file:// and the path of one; at most 20,000 characters"},
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Let another account make clusters from a backup",
	"cloudhsmv2 put-resource-policy --resource-arn "
	"arn:aws:cloudhsm:us-east-1:111122223333:backup/<BACKUP_ID> --policy '{\"Version\": "
	"\"2012-10-17\", \"Statement\": [{\"Effect\": \"Allow\", \"Principal\": {\"AWS\": "
	"\"arn:aws:iam::444455556666:root\"}, \"Action\": [\"cloudhsm:CreateCluster\", "
	"\"cloudhsm:DescribeBackups\"], \"Resource\": "
	"\"arn:aws:cloudhsm:us-east-1:111122223333:backup/<BACKUP_ID>\"}]}'"},
};

const struct command command_cloudhsmv2_put_resource_policy = {
    .path = "cloudhsmv2 put-resource-policy",
    .summary = "Share a backup with other accounts",
    .description =
	"Gives a backup a resource policy, in the place of the one that it may have. It says "
	"which other accounts may see the backup (cloudhsm:DescribeBackups) and make clusters "
	"from it (cloudhsm:CreateCluster). The backup must be in state READY and be the "
	"account's own.\n\n"
	"An estate is one account, and has no other to share with. The policy is checked, "
	"stored as given, and shown by get-resource-policy, but it neither allows nor denies "
	"anything. It is deleted with its backup, and a copy of the backup does not have it.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &cloudhsmv2_put_resource_policy_answer,
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("PutResourcePolicy"),
};
