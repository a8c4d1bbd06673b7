/*
 * Implements 'localhsm check', which reports problems in clusters. It can check either simulated
 * clusters or an inventory of real clusters.
 */
#include "lab/check-output.h"

#include "commands/localhsm/commands.h"

#include "base/error.h"
#include "base/sandbox.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/common/complete.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/output.h"
#include "localhsm/cluster-name.h"
#include "localhsm/config.h"

#include <string.h>

enum option { OPT_INVENTORY, OPT_CLUSTER_ID, OPT_FAIL_ON, OPT_IGNORE, OPT_OUTPUT, OPT_SAVE };

static const struct option_choice thresholds[] = {
    [SEVERITY_ADVICE] = {"advice", "Exit with status 1 if there is any finding"},
    [SEVERITY_WARNING] = {"warning",
	"Exit with status 1 if there is a warning or a critical finding"},
    [SEVERITY_CRITICAL] = {"critical",
	"Exit with status 1 if there is a critical finding, such as an unusable key, a lockout, or "
	"an incomplete inventory"},
    [SEVERITIES] = {"never", "Report the findings, but don't let them affect the exit status"},
};

static const struct option_choice formats[] = {FORMATS_PAGE, FORMAT_CSV, FORMAT_JUNIT};

static const struct option_spec options[] = {
    [OPT_INVENTORY] = {.name = "inventory",
	.type = OPTION_PATH,
	.metavar = "DIR",
	.help = "Check real clusters by reading the inventory files in the specified directory. To "
		"create these files, run localhsm's 'collect' script"},
    [OPT_CLUSTER_ID] = {.name = "cluster-id",
	.positional = "CLUSTER",
	.type = OPTION_STRING,
	.metavar = "ID",
	.flags = OPTION_NOT_EMPTY,
	.default_text = "all clusters in all Regions",
	.help = "The ID or name of the cluster to check",
	.complete = complete_cluster_names},
    [OPT_FAIL_ON] = {.name = "fail-on",
	CHOICES(thresholds),
	.metavar = "SEVERITY",
	.default_text = "critical",
	.help = "Exit with status 1 if any finding has the specified severity or higher"},
    [OPT_IGNORE] = {.name = "ignore",
	.type = OPTION_PATH,
	.metavar = "FILE",
	.help = "A file that lists findings to ignore. Each line has the format RULE[:SEVERITY] "
		"RESOURCE REASON"},
    [OPT_OUTPUT] = OUTPUT_OPTION(formats),
    [OPT_SAVE] = SAVE_OPTION(".html, .md, .csv, or .xml (JUnit)"),
};

static int examine(
    struct host *host, const struct args *args, struct check_report *report, struct error *err)
{
	struct check_request request = {.cluster_id = args_text(args, OPT_CLUSTER_ID)};
	const char *inventory = args_text(args, OPT_INVENTORY);
	struct error failure = ERROR_INIT;
	struct cluster_choice choice;
	int rc;

	if (inventory)
		return check_lists(
		    inventory, host->ports.now(host->ports.context), &request, report, err);
	rc = host_open_estate(host, false, err);
	if (rc == 0)
		rc = estate_resolve_name(host->estate, &choice, &request.cluster_id, err);
	if (rc != 0)
		return rc;
	rc = config_load(host->home.client, &host->config, &failure);
	if (rc == ERR_MEMORY)
		return error_raise(err, ERR_MEMORY);
	if (rc != 0)
		host->config = NULL;
	if (rc != 0 && config_exists_for(CONFIG_CLI, host->home.client))
		check_note_unreadable_config(report, &failure);
	request.config = host->config;
	return check_estate(host->estate, &request, report, err);
}

/* 'localhsm run' hides the user's own estate only if it has created a temporary one. */
static bool is_temporary(const struct host *host)
{
	return host->estate && sandbox_next_place(sandbox_description(), SANDBOX_ESTATE, NULL);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	const int fail_on = args_choice(args, OPT_FAIL_ON);
	const char *ignores = args_text(args, OPT_IGNORE);
	struct check_result result = {0};
	int rc = ignores ? check_read_ignores(ignores, &result, err) : 0;

	if (rc == 0)
		rc = examine(&app->host, args, &result.report, err);
	if (rc == 0)
		rc = check_conclude(&result,
		    args_has(args, OPT_CLUSTER_ID) ? result.report.clusters[0].cluster_id : NULL,
		    fail_on < 0 ? SEVERITY_CRITICAL : (enum severity)fail_on, err);
	if (rc == 0) {
		struct output output = output_begin(args, reply);

		context_set_status(context, result.has_passed ? 0 : 1);
		if (app->host.estate)
			output_name_clusters(&output, app->host.estate);
		do {
			if (output.format == OUTPUT_JSON)
				check_write_json(reply_long_members(reply), &result);
			else if (output.format == OUTPUT_CSV)
				check_write_csv(&output.text, &result, output.is_terminal);
			else if (output.format == OUTPUT_JUNIT)
				check_write_junit(&output.text, &result, is_temporary(&app->host),
				    output.milliseconds);
			else
				check_write_page(&output.text, &result, output.medium);
		} while (output_next(&output, context));
		output_end(&output, reply);
	}
	check_report_done(&result.report);
	return rc;
}

static void write_rules(struct bytes *text)
{
	for (size_t i = 0; i < RULE_COUNT; i++) {
		const struct rule *rule = &check_rules[i];

		if (i == 0 || strcmp(rule->area, check_rules[i - 1].area) != 0)
			bytes_append_format(text, "%s%s:\n", i > 0 ? "\n\n" : "", rule->area);
		bytes_append_format(text, "\n%s (%s)\t%s %s.", rule->name,
		    severity_name(rule->severity), rule->description, rule->source);
	}
}

const struct command command_check = {
    .path = "check",
    .summary = "Check clusters for lockout risks and other problems",
    .description =
	"Checks clusters for problems that can lock you out, cause you to lose keys, or break "
	"applications. By default, the command checks all of your simulated clusters. To check "
	"real clusters, first run localhsm's 'collect' script to save an inventory of their "
	"users, keys, and settings. Then pass the inventory directory to --inventory. 'localhsm "
	"check' doesn't log in to the HSMs or change anything. The rules are listed in "
	"localhsm-check(1).\n\n"
	"Each finding has a severity: critical, warning, or advice. The exit status is 1 if there "
	"is a critical finding, or if there are no clusters to check. A damaged or incomplete "
	"inventory is a critical finding. To make the check also fail on less severe findings, use "
	"--fail-on. On a terminal, the most severe findings are "
	"printed last, just above the summary. Text output shows only the first few affected "
	"resources for each rule, and the other formats show all of them.",
    .details =
	"## Repairs\n\n"
	"A finding includes a repair command only if that command is safe. The repair commands "
	"are independent, so you can skip some or run them in any order. If there is no safe "
	"command, the finding explains why or tells you what to fix first. Run the check again "
	"after each round of repairs. The command for an irreversible repair is shown only after "
	"you have fixed all other problems with the same resource.\n\n"
	"For a simulated cluster, run the repair commands in a shell on this host. For a real "
	"cluster, run them on the host where you collected the inventory. In JSON output, the "
	"'run-as' field names the HSM user who must run the repair command. Export that user's "
	"credentials in CLOUDHSM_ROLE and CLOUDHSM_PIN first. If a repair requires 'cloudhsm-cli "
	"interactive', the finding has a 'session-command' field instead of 'command', with the "
	"line to enter in the session. In CSV output, that line is in the 'command' column. If "
	"a repair requires quorum approval, the 'approval' field names the quorum service. Pass "
	"that name to the --service option of 'quorum token-sign generate'.\n\n"
	"## Inventories and skipped rules\n\n"
	"The check fails if the inventory is damaged (the rule 'damaged-list'), or lacks something "
	"that the 'collect' script could have saved (the rule 'missing-list'). That includes a "
	"user's keys, an HSM that didn't respond, and the contents of another cluster in the same "
	"Region. To check only one cluster, use --cluster-id. To accept that a user's keys are "
	"missing, add the line 'missing-list USER REASON' to the ignore file. In JSON output, the "
	"'not-checked' field lists the rules that were skipped because data is missing. An "
	"inventory that is more than 30 days old causes a warning.\n\n"
	"Some rules need information that no inventory shows, such as passwords, or the keys of a "
	"connected KMS key store. The 'limits' field lists those rules, which don't cause the "
	"check "
	"to fail.\n\n"
	"## Accepting findings\n\n"
	"To accept a finding, list it in a file and pass that file to --ignore. Each line of the "
	"file contains a rule name, a resource, and your reason for accepting the finding. Lines "
	"that begin with # are comments. To ignore only the findings at or below a given "
	"severity, add the severity to the rule name, in the form RULE:SEVERITY. Write the "
	"resource name as it appears in the finding. For a key, you can also use just the key "
	"reference or the label. Use * to match all resources. Other wildcards aren't supported. "
	"Put the resource in quotes if it contains spaces. To limit an entry to one cluster, "
	"write the resource as CLUSTER-ID/RESOURCE. Ignored findings are still shown in the "
	"output, together with your reasons. If an entry in the ignore file doesn't match any "
	"finding, the entry is reported as unused. Unused entries don't cause the check to fail. "
	"An unused entry might still apply to a resource that wasn't checked. In that case, the "
	"output advises you to keep the entry. All other unused entries are safe to remove, and "
	"are marked as 'stale' in JSON output.",
    OPTIONS(options),
    EXAMPLES({
	{"Check all simulated clusters", "check"},
	{"Create an HTML report for a security review", "check --fail-on never --output html"},
	{"Create a JUnit XML report for a CI system", "check --output junit"},
    }),
    .reply = &check_reply,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .progress = "Checking the clusters",
    .section = {"RULES", write_rules},
    .run = run,
};
