/* cloudhsmv2 list-tags: ListTags. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    RESOURCE_ID_OPTION,
    PAGING_OPTIONS,
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Show the tags of a cluster", "cloudhsmv2 list-tags --resource-id <CLUSTER_ID>"},
};

const struct command command_cloudhsmv2_list_tags = {
    .path = "cloudhsmv2 list-tags",
    .summary = "Show the tags of a cluster or a backup",
    .description =
	"Shows the tags of a cluster or a backup in the order of their keys.\n\n"
	"All pages are fetched, unless --no-paginate, --max-results or --next-token asks for "
	"one.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &cloudhsmv2_list_tags_answer,
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("ListTags"),
};
