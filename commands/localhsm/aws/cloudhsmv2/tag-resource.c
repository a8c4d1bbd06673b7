/* cloudhsmv2 tag-resource: TagResource. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    RESOURCE_ID_OPTION,
    TAG_LIST_OPTION(OPTION_REQUIRED, "Tags that it gets"),
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Tag a backup",
	"cloudhsmv2 tag-resource --resource-id <BACKUP_ID> --tag-list Key=Team,Value=payments"},
};

const struct command command_cloudhsmv2_tag_resource = {
    .path = "cloudhsmv2 tag-resource",
    .summary = "Tag a cluster or a backup",
    .description =
	"Gives a cluster or a backup tags, of which it can have 50. A key that it has already "
	"gets the new value. Nothing is printed.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("TagResource"),
};
