/* status: what there is in the estate, at a glance. */
#include "commands/localhsm/commands.h"

#include "base/bytes.h"
#include "base/error.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/common/aws-settings.h"
#include "commands/common/complete-place.h"
#include "commands/common/roles.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/leftover.h"
#include "commands/localhsm/output.h"
#include "commands/localhsm/sharing.h"
#include "commands/localhsm/status-screen.h"
#include "lab/status-page.h"
#include "lab/status.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"

#include <stdlib.h>

/* How many inconsistent users and keys the JSON lists without --all. Each key has to be opened. */
#define JSON_ITEMS_MAX 100

enum option { OPT_REGION, OPT_ALL, OPT_OUTPUT };

static const struct option_choice formats[] = {FORMATS_BASIC, FORMAT_HTML};

static const struct option_spec options[] = {
    [OPT_REGION] = {.name = "region",
	.complete = complete_regions,
	.type = OPTION_STRING,
	.flags = OPTION_NOT_EMPTY,
	.default_text = "as in AWS CLI",
	.help = "Region whose clusters and subnets are shown"},
    [OPT_ALL] = {.name = "all", .type = OPTION_FLAG, .help = "Do not cut long lists"},
    [OPT_OUTPUT] = OUTPUT_OPTION(formats),
};

static const struct example examples[] = {
    {"Show the clusters of the estate", "status"},
    {"Show the subnets of another region", "status --region eu-west-1"},
    {"List every backup, and every inconsistent user and key", "status --all"},
    {"Print the same for a script", "status --output json"},
    {"Draw all regions for a browser", "status --output html"},
};

static int read_status(struct estate *estate, const struct config *config, const struct args *args,
    struct status_view *view, struct error *err)
{
	struct status_query query = {.region = view->region, .config = config};
	int rc = estate_subnets(estate, &view->subnets, &view->n_subnets, err);

	query.inconsistent.limit = output_is_text(args) ? SCREEN_LIST_MAX : JSON_ITEMS_MAX;
	if (args_has(args, OPT_ALL))
		query.inconsistent.limit = UINT64_MAX;
	return rc == 0 ? status_read(estate, &query, &view->status, err) : rc;
}

static int show(struct command_context *context, struct estate *estate,
    const struct status_view *view, const struct args *args, struct reply *reply, struct error *err)
{
	struct output output;
	struct share_view share;
	int rc = share_describe(view->location, &share, err);

	if (rc != 0)
		return rc;
	output = output_begin(args, reply);
	if (output.format == OUTPUT_JSON) {
		status_write_json(reply_members(reply), view);
		sharing_reply_fill(reply, &share);
	} else {
		status_screen(&output.text, view, &share, args_has(args, OPT_ALL));
	}
	leftover_report(context, context->app, estate, output.medium.columns > 0 ? &output.text : NULL);
	output_end(&output, reply);
	return 0;
}

static int draw(
    const struct host *host, const struct args *args, struct reply *reply, struct error *err)
{
	const struct status_page_options page = {.location = host->home.estate,
	    .config = host->config,
	    .shows_all = args_has(args, OPT_ALL)};
	struct bytes text = BYTES_INIT;
	int rc = status_page_write(&text, host->estate, &page, err);

	if (rc == 0)
		reply_document(reply, &text);
	bytes_done(&text);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct status_view view = {.location = app->host.home.estate};
	struct estate *estate = NULL;
	char *region;
	int rc = aws_region(args_text(args, OPT_REGION), &region, err);

	if (rc == 0)
		rc = estate_in_region(app->host.estate, region, &estate, err);
	free(region);
	if (rc != 0)
		return rc;
	if (config_load(app->host.home.client, &app->host.config, NULL) != 0)
		app->host.config = NULL;
	if (output_format(args) == OUTPUT_HTML)
		return draw(&app->host, args, reply, err);
	view.region = estate_chosen_region(estate);
	rc = read_status(estate, app->host.config, args, &view, err);
	if (rc == 0)
		rc = show(context, estate, &view, args, reply, err);
	if (rc == 0 && status_sum_up(&view.status, view.region).clusters == 0)
		context_hint_after(context,
		    "'localhsm up' makes a cluster, and --region shows those of another region");
	status_done(&view.status);
	free(view.subnets);
	return rc;
}

const struct command command_status = {
    .path = "status",
    .summary = "Show the clusters and HSMs of the estate",
    .description =
	"Shows one region: as one screen on a terminal, otherwise as JSON. It has the clusters and "
	"their lineage, each HSM with its faults and its numbers of users and keys, the backups, "
	"work in progress, quorum tokens, KMS and the subnets. Other regions are summed up. It "
	"also has the Luna appliances, the clock, and the settings that you have changed. A shared "
	"estate has its name and its database, without the password.\n\n"
	"The state of a cluster is what AWS would report. Its health says whether clients can use "
	"it: ok, inconsistent, impaired, locked-out, one-hsm, unreachable, no-hsm or not-ready. "
	"The screen names the critical findings and warnings of 'localhsm check', and the JSON "
	"counts them. A terminal gets them last, in colour unless NO_COLOR is set; a pipe gets them with their cluster. A cluster has a name if it has the tag Name, which apply and up --name set.\n\n"
	"Each user or key on which the HSMs of a cluster disagree comes with advice, and with a "
	"command if one repairs it. Without --all, the screen shows 3 entries of a list, and the "
	"JSON has 100 inconsistent users and keys and their total.\n\n"
	"--output html prints one file for a browser, with a diagram of all regions and the latest "
	"events. Without --all, it lists 200 users, 200 keys, and 200 inconsistent users and keys. Users are sorted by name, and keys by label. An event stands for a change on all HSMs that had it, and has the label of a key while the cluster has that key. serve "
	"shows the same page, and keeps it current.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &status_reply,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .needs = NEEDS_ESTATE,
    .run = run,
};
