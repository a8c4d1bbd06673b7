/* status: what there is in the estate, at a glance. */
#include "commands/localhsm/commands.h"

#include "base/error.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/common/aws-settings.h"
#include "commands/common/complete-place.h"
#include "commands/common/reply-nodes.h"
#include "commands/common/roles.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/cluster-reply.h"
#include "commands/localhsm/leftover.h"
#include "commands/localhsm/sharing.h"
#include "localhsm/estate.h"
#include "localhsm/report.h"

#include <stdlib.h>

enum option { OPT_REGION };

static const struct option_spec options[] = {
    [OPT_REGION] = {.name = "region",
	.complete = complete_regions,
	.type = OPTION_STRING,
	.flags = OPTION_NOT_EMPTY,
	.default_text = "as in AWS CLI",
	.help = "Region whose clusters and subnets are shown"},
};

static const struct example examples[] = {
    {"Show the clusters of the estate", "status"},
    {"Show the subnets of another region", "status --region eu-west-1"},
    {"Print the same for a script", "status --output json"},
};

static const struct reply_node address[] = {{.name = "", .type = REPLY_STRING}};

static const struct reply_node cluster_fields[] = {
    CLUSTER_REPLY_FIELDS,
    LIST_NODE("addresses", address),
    /* Last, for a name may have blanks, and a script may count the columns before. */
    {.name = "name", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
};

static const struct reply_node cluster[] = {
    OBJECT_NODE("", cluster_fields),
};

static const struct reply_node subnet_fields[] = {
    {.name = "subnet-id", .type = REPLY_STRING},
    {.name = "availability-zone", .type = REPLY_STRING},
};

static const struct reply_node subnet[] = {
    OBJECT_NODE("", subnet_fields),
};

static const struct reply_node members[] = {
    {.name = "estate", .type = REPLY_STRING},
    {.name = "strict", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
    LIST_NODE("clusters", cluster),
    LUNA_REPLY_FIELD,
    LIST_NODE("subnets", subnet),
    SHARING_REPLY_FIELDS,
};

static const struct reply_node answer = OBJECT_NODE("", members);

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct estate *estate = NULL;
	struct share_view view;
	size_t n_clusters = 0;
	char *region;
	int rc = aws_region(args_text(args, OPT_REGION), &region, err);

	if (rc == 0)
		rc = estate_in_region(app->host.estate, region, &estate, err);
	free(region);
	if (rc == 0)
		rc = share_describe(app->host.home.estate, &view, err);
	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	rc = report_status(reply_members(reply), estate, app->host.home.estate, &n_clusters, err);
	if (rc == 0)
		sharing_reply_fill(reply, &view);
	reply_end(reply);
	if (rc == 0 && n_clusters == 0)
		context_hint_after(context,
		    "'localhsm up' makes a cluster, and --region shows those of another region");
	if (rc == 0)
		leftover_report(context, app, estate);
	return rc;
}

const struct command command_status = {
    .path = "status",
    .summary = "Show the clusters and HSMs of the estate",
    .description =
	"Shows the clusters of one region with their HSMs, and the subnets in which clusters "
	"can be created: as a table on a terminal, otherwise as JSON. A cluster has a name if "
	"it has the tag Name, which apply sets. cloudhsmv2 describe-clusters shows more about "
	"a cluster. The Luna appliances of all regions are also listed, and strict if it is on. A "
	"shared estate has its name and its database, without the password.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &answer,
    .style = ANSWER_TABLE,
    .needs = NEEDS_ESTATE,
    .run = run,
};
