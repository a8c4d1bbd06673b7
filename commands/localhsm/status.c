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
#include "commands/localhsm/luna-reply.h"
#include "localhsm/estate.h"

#include <stdlib.h>
#include <string.h>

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
    LIST_NODE("clusters", cluster),
    LUNA_REPLY_FIELD,
    LIST_NODE("subnets", subnet),
};

static const struct reply_node answer = OBJECT_NODE("", members);

/* The answer, and how many clusters it has. */
struct shown {
	struct reply *reply;
	size_t count;
};

static int show_cluster(void *taker, const struct cluster_view *view, struct error *unused)
{
	struct shown *shown = taker;
	struct reply *reply = shown->reply;

	(void)unused;
	shown->count++;
	reply_object(reply, NULL);
	cluster_reply_fill(reply, view);
	/* In a table, where HSMs are but a number. */
	reply_array(reply, "addresses");
	for (size_t i = 0; i < view->n_hsms; i++)
		reply_string(reply, NULL, view->hsms[i].eni_ip);
	reply_end(reply);
	for (size_t i = 0; i < view->n_tags; i++) {
		if (strcmp(view->tags[i].key, "Name") == 0)
			reply_string(reply, "name", view->tags[i].value);
	}
	reply_end(reply);
	return 0;
}

static int show_clusters(
    struct command_context *context, struct app *app, struct reply *reply, struct error *err)
{
	struct shown shown = {.reply = reply};
	int rc = estate_each_cluster(app->host.estate, show_cluster, &shown, err);

	if (rc == 0 && shown.count == 0)
		context_hint_after(context,
		    "'localhsm up' makes a cluster, and --region shows those of another region");
	if (rc == 0)
		leftover_tell(context, app);
	return rc;
}

static int show_subnets(struct app *app, struct reply *reply, struct error *err)
{
	struct subnet_view *subnets = NULL;
	size_t count = 0;
	int rc = estate_subnets(app->host.estate, &subnets, &count, err);

	if (rc != 0)
		return rc;
	for (size_t i = 0; i < count; i++) {
		reply_object(reply, NULL);
		reply_string(reply, "subnet-id", subnets[i].subnet_id);
		reply_string(reply, "availability-zone", subnets[i].zone);
		reply_end(reply);
	}
	free(subnets);
	return 0;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	char *region;
	int rc = aws_region(args_text(args, OPT_REGION), &region, err);

	if (rc == 0)
		rc = estate_choose_region(app->host.estate, region, err);
	free(region);
	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	reply_string(reply, "estate", app->host.home.estate);
	reply_array(reply, "clusters");
	rc = show_clusters(context, app, reply, err);
	reply_end(reply);
	if (rc == 0)
		rc = luna_reply_all(reply, estate_store(app->host.estate), err);
	if (rc != 0)
		return rc;
	reply_array(reply, "subnets");
	rc = show_subnets(app, reply, err);
	reply_end(reply);
	reply_end(reply);
	return rc;
}

const struct command command_status = {
    .path = "status",
    .summary = "Show the clusters and HSMs of the estate",
    .description =
	"Shows the clusters of one region with their HSMs, and the subnets in which clusters "
	"can be created: as a table on a terminal, otherwise as JSON. A cluster has a name if "
	"it has the tag Name, which apply sets. cloudhsmv2 describe-clusters shows more about "
	"a cluster. The Luna appliances of all regions are also listed.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &answer,
    .style = ANSWER_TABLE,
    .needs = NEEDS_ESTATE,
    .run = run,
};
