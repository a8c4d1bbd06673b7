/* cloudhsmv2 untag-resource: UntagResource. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    RESOURCE_ID_OPTION,
    {.name = "tag-key-list",
	.type = OPTION_LIST,
	.metavar = "KEY",
	.flags = OPTION_REQUIRED | OPTION_ONE_TOKEN,
	.help = "Keys of the tags that it loses; words, or one JSON array"},
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Take a tag off a cluster",
	"cloudhsmv2 untag-resource --resource-id <CLUSTER_ID> --tag-key-list Team"},
};

const struct command command_cloudhsmv2_untag_resource = {
    .path = "cloudhsmv2 untag-resource",
    .summary = "Take tags off a cluster or a backup",
    .description =
	"Takes the tags with these keys off a cluster or a backup. A key that it has not is "
	"passed over. Nothing is printed.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("UntagResource"),
};
