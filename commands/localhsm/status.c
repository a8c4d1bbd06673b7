/* status: what there is in the estate, at a glance. */
#include "commands/localhsm/commands.h"

#include "base/bytes.h"
#include "base/error.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/common/aws-settings.h"
#include "commands/common/complete-place.h"
#include "commands/common/complete.h"
#include "commands/common/roles.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/cluster-choice.h"
#include "commands/localhsm/leftover.h"
#include "commands/localhsm/output.h"
#include "commands/localhsm/sharing.h"
#include "commands/localhsm/status-screen.h"
#include "lab/status-page.h"
#include "lab/status.h"
#include "localhsm/cluster-name.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"

#include <stdlib.h>
#include <string.h>

/* How many inconsistent users and keys the JSON lists without --all. Each key has to be opened. */
#define JSON_ITEMS_MAX 100

enum option { OPT_CLUSTER_ID, OPT_REGION, OPT_ALL, OPT_OUTPUT, OPT_SAVE };

static const struct option_choice formats[] = {FORMATS_BASIC, FORMAT_HTML};

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_CHOICE_OPTION(
	"Show only the cluster with this ID or name, which can be in any Region", NULL),
    [OPT_REGION] = {.name = "region",
	.complete = complete_regions,
	.type = OPTION_STRING,
	.flags = OPTION_NOT_EMPTY,
	.default_text = "the Region that the AWS CLI would use",
	.help = "The Region to show"},
    [OPT_ALL] = {.name = "all",
	.type = OPTION_FLAG,
	.help = "Also show backups and subnets, and all entries in long lists"},
    [OPT_OUTPUT] = OUTPUT_OPTION(formats),
    [OPT_SAVE] = SAVE_OPTION(".html"),
};

/* Opens the Region of the chosen cluster. If 'cluster_id' is NULL, opens the usual Region. */
static int open_region(struct estate *estate, const struct args *args, const char *cluster_id,
    struct estate **regional, struct error *err)
{
	const char *given = args_text(args, OPT_REGION);
	char found[REGION_MAX + 1], *region = NULL;
	int rc = cluster_id ? estate_region_of(estate, cluster_id, found, err)
			    : aws_region(given, &region, err);

	if (rc == 0 && cluster_id && found[0] == '\0')
		rc = cluster_refuse_unknown(cluster_id, err);
	else if (rc == 0 && cluster_id && given && strcmp(given, found) != 0)
		rc = error_raisef(err, ERR_LAB, "Cluster %s is in Region %s. Omit --region",
		    cluster_id, found);
	if (rc == 0)
		rc = estate_in_region(estate, cluster_id ? found : region, regional, err);
	free(region);
	return rc;
}

static int read_status(struct estate *estate, const struct config *config, const char *cluster_id,
    const struct args *args, struct status_view *view, struct error *err)
{
	struct status_query query = {.region = view->region, .cluster_id = cluster_id, .config = config};
	int rc = estate_subnets(estate, &view->subnets, &view->n_subnets, err);

	if (output_is_text(args)) {
		query.users.limit = query.keys.limit = UINT64_MAX;
		query.sorts_by_label = true;
	} else {
		query.inconsistent.limit = args_has(args, OPT_ALL) ? UINT64_MAX : JSON_ITEMS_MAX;
	}
	return rc == 0 ? status_read(estate, &query, &view->status, err) : rc;
}

static int show(struct command_context *context, struct estate *estate,
    const struct status_view *view, const struct args *args, struct output *output, struct error *err)
{
	struct share_view share;
	int rc = share_describe(view->location, &share, err);

	if (rc != 0)
		return rc;
	if (output->format == OUTPUT_JSON) {
		status_write_json(reply_members(output->reply), view);
		sharing_reply_fill(output->reply, &share);
	} else {
		output_name_clusters(output, estate);
		status_screen(output, view, &share, args_has(args, OPT_ALL));
	}
	leftover_report(context, context->app, estate, output->medium.columns > 0 ? output : NULL);
	return 0;
}

static int draw(const struct host *host, const char *cluster_id, const struct args *args,
    struct bytes *text, struct error *err)
{
	const struct status_page_options page = {.location = host->home.estate,
	    .config = host->config,
	    .cluster_id = cluster_id,
	    .shows_all = args_has(args, OPT_ALL)};

	return status_page_write(text, host->estate, &page, err);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct status_view view = {.location = app->host.home.estate};
	struct estate *estate = NULL;
	const char *cluster_id = args_text(args, OPT_CLUSTER_ID);
	struct cluster_choice choice;
	struct output output;
	int rc = estate_resolve_name(app->host.estate, &choice, &cluster_id, err);

	if (rc == 0)
		rc = open_region(app->host.estate, args, cluster_id, &estate, err);
	if (rc != 0)
		return rc;
	rc = config_load(app->host.home.client, &app->host.config, NULL);
	if (rc == ERR_MEMORY)
		return error_raise(err, ERR_MEMORY);
	if (rc != 0)
		app->host.config = NULL;
	output = output_begin(args, reply);
	/* The files of --save come first, and can only be HTML. */
	while (output.format == OUTPUT_HTML) {
		rc = draw(&app->host, cluster_id, args, &output.text, err);
		if (rc != 0 || !output_next(&output, context)) {
			output_end(&output, reply);
			return rc;
		}
	}
	view.region = estate_chosen_region(estate);
	rc = read_status(estate, app->host.config, cluster_id, args, &view, err);
	if (rc == 0)
		rc = show(context, estate, &view, args, &output, err);
	output_end(&output, reply);
	if (rc == 0 && status_sum_up(&view.status, view.region).clusters == 0)
		context_hint_after(context, "Run 'localhsm up' to create a cluster, or use "
					    "--region to show the clusters in another Region");
	status_done(&view.status);
	free(view.subnets);
	return rc;
}

const struct command command_status = {
    .path = "status",
    .summary = "Show your clusters, users, keys, and HSMs",
    .description =
	"Shows what exists in one Region of your estate. The output is text on a terminal, and "
	"JSON otherwise. The text begins with the clusters, and their users, keys, and HSMs. It "
	"then lists operations in progress, quorum tokens, KMS resources, and CloudHSM Classic "
	"(Luna) appliances. Other Regions are shown as a summary. To see backups and subnets too, "
	"add --all.\n\n"
	"A cluster's 'state' is the state that AWS would report. A cluster's 'health' tells you "
	"whether clients can actually use the cluster. Text output shows the health only if it "
	"isn't 'ok'.\n\n"
	"If a cluster needs attention, the text ends with the number of findings. To see the "
	"problems and their fixes, run 'localhsm check'. To test this host's client setup, run "
	"'localhsm doctor'.",
    .details =
	"The 'health' field has one of the following values: 'ok', 'inconsistent', 'impaired', "
	"'locked-out', 'one-hsm', 'unreachable', 'no-hsm', or 'not-ready'. Every new cluster has "
	"only one admin, so text and HTML output don't flag a cluster whose only warning is "
	"'one-admin'. JSON output counts all critical findings and warnings. To turn off color on "
	"a terminal, set the NO_COLOR environment variable.\n\n"
	"A cluster's name is the value of its Name tag, which you can set with 'localhsm apply' "
	"or 'localhsm up --name NAME'. If a cluster was restored from a backup, the output also "
	"names the cluster that the backup came from. Each HSM is listed with its user count, its "
	"key count, and any injected faults. A count such as 2/3 means that the HSM has only two "
	"of the cluster's three users or keys.\n\n"
	"The output includes the simulated time and any settings that you have changed. If your "
	"estate is stored in PostgreSQL, the output includes the estate's name and the database "
	"address. The database password is never shown.\n\n"
	"By default, text output shows the first 8 admins, crypto users, and keys of each "
	"cluster, and the first 3 operations, quorum tokens, and key stores. JSON output always "
	"includes the backups and subnets. It also lists the first 100 users and keys that are "
	"not the same on all HSMs, with a repair command if a safe one exists. To see all "
	"entries, use --all.\n\n"
	"With --output html, the command prints a self-contained web page with a diagram of all "
	"Regions and a list of recent events. Unless you use --all, the page lists at most 200 "
	"users, 200 keys, and 200 inconsistencies. Users are sorted by name, and keys are sorted "
	"by label. In the list of events, a change that was applied to several HSMs appears only "
	"once. Identical events share a row that shows their count and the latest time. For "
	"key labels and the reasons for failed logins, see localhsm-audit-log(1). To view a "
	"version of the page that updates automatically, run 'localhsm serve'.",
    OPTIONS(options),
    EXAMPLES({
	{"Show the clusters in the default Region", "status"},
	{"Show one cluster, given its ID or name", "status <CLUSTER_ID>"},
	{"Show the clusters in another Region", "status --region eu-west-1"},
	{"Also list the backups and subnets, and every user and key", "status --all"},
	{"Print the status as JSON for a script", "status --output json"},
	{"Create an HTML page that shows all Regions", "status --output html"},
    }),
    .reply = &status_reply,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .needs = NEEDS_ESTATE,
    .run = run,
};
