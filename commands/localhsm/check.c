/* check: what is wrong with the clusters of the estate, or with real ones by their lists. */
#include "lab/check-output.h"

#include "commands/localhsm/commands.h"

#include "cli/args.h"
#include "cli/reply.h"
#include "commands/common/complete.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/output.h"
#include "localhsm/cluster-name.h"
#include "localhsm/config.h"

#include <string.h>

enum option { OPT_LISTS, OPT_CLUSTER_ID, OPT_FAIL_ON, OPT_IGNORE, OPT_OUTPUT };

static const struct option_choice thresholds[] = {
    [SEVERITY_ADVICE] = {"advice", "Any finding"},
    [SEVERITY_WARNING] = {"warning", "Also a risk that needs attention"},
    [SEVERITY_CRITICAL] = {"critical", "Something is unusable now, or locked out"},
    [SEVERITIES] = {"never", "Only report"},
};

static const struct option_choice formats[] = {FORMATS_PAGE, FORMAT_CSV, FORMAT_JUNIT};

static const struct option_spec options[] = {
    [OPT_LISTS] = {.name = "lists",
	.type = OPTION_PATH,
	.metavar = "DIR",
	.help = "Check the lists that collect saved in this directory, and not the estate"},
    [OPT_CLUSTER_ID] = {.name = "cluster-id",
	.type = OPTION_STRING,
	.metavar = "ID",
	.flags = OPTION_NOT_EMPTY,
	.default_text = "all clusters of all regions",
	.help = "The cluster to check, by id or name",
	.complete = complete_cluster_names},
    [OPT_FAIL_ON] = {.name = "fail-on",
	CHOICES(thresholds),
	.metavar = "SEVERITY",
	.default_text = "critical",
	.help = "The mildest finding that makes the exit status 1"},
    [OPT_IGNORE] = {.name = "ignore",
	.type = OPTION_PATH,
	.metavar = "FILE",
	.help = "Findings that you accept, one a line: RULE[:SEVERITY] SUBJECT REASON"},
    [OPT_OUTPUT] = OUTPUT_OPTION(formats),
};

static const struct example examples[] = {
    {"Check all clusters of the estate", "check"},
    {"Write a page for a review", "check --fail-on never --output html"},
    {"Show each rule as a test in a CI system", "check --output junit"},
};

static int examine(
    struct host *host, const struct args *args, struct check_report *report, struct error *err)
{
	struct check_request request = {.cluster_id = args_text(args, OPT_CLUSTER_ID)};
	struct error ignored = ERROR_INIT;
	struct cluster_choice choice;
	int rc;

	if (args_has(args, OPT_LISTS))
		return check_lists(args_text(args, OPT_LISTS), host->ports.now(host->ports.context),
		    &request, report, err);
	rc = host_open_estate(host, false, err);
	if (rc == 0)
		rc = estate_resolve_name(host->estate, &choice, &request.cluster_id, err);
	if (rc != 0)
		return rc;
	if (config_load(host->home.client, &host->config, &ignored) != 0)
		host->config = NULL;
	request.config = host->config;
	return check_estate(host->estate, &request, report, err);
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

		if (output.format == OUTPUT_JSON)
			check_write_json(reply_long_members(reply), &result);
		else if (output.format == OUTPUT_CSV)
			check_write_csv(&output.text, &result, output_is_terminal());
		else if (output.format == OUTPUT_JUNIT)
			check_write_junit(&output.text, &result);
		else
			check_write_page(&output.text, &result, output.medium);
		output_end(&output, reply);
		context_set_status(context, result.has_passed ? 0 : 1);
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
		bytes_append_format(text, "\n%s (%s)\t%s Source: %s.", rule->name,
		    severity_name(rule->severity), rule->description, rule->source);
	}
}

const struct command command_check = {
    .path = "check",
    .summary = "Find what is wrong with a cluster, before it locks you out",
    .description =
	"Applies the rules of localhsm-check(1) to each HSM of the estate's clusters, or to the "
	"lists "
	"that collect saved of real ones. It needs no login and changes nothing. The exit status "
	"is "
	"1 for a critical finding, and if there is no cluster. On a terminal the worst findings "
	"come "
	"last, above the verdict. Text shows the first few subjects of a rule; the other formats "
	"have all.\n\n"
	"A finding has a command only if that is safe alone, and in any order with the others. "
	"Otherwise its advice says what comes first, or that no repair is safe; check again after "
	"each round of repairs. A step that cannot be undone waits for the other findings of its "
	"subject, and names the users and keys that it destroys. A command is a line for a shell "
	"on this host, or on the one that made the lists. run-as names the user whose "
	"CLOUDHSM_ROLE and CLOUDHSM_PIN it needs: export them. If it needs 'cloudhsm-cli "
	"interactive', session-command is the line to type there, and approval names the service "
	"whose token it needs.\n\n"
	"A list that is damaged or empty is a warning, and one that was not collected is advice. "
	"The rules that lack it are under not-checked. What lists never show is under limits, and "
	"fails no check.\n\n"
	"Each line of the ignore file has a rule, a subject and a reason, or begins with #. "
	"RULE:SEVERITY accepts no finding above that severity. The "
	"subject is that of a finding, a key's reference or label, or * for all; it is no pattern. "
	"Put it in quotes "
	"if it has blanks. CLUSTER-ID/SUBJECT limits it to one cluster. Ignored findings stay in "
	"the "
	"answer, with their reasons. Entries that match nothing "
	"are reported and do not fail the check; they are stale if their rule was checked in full.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &check_reply,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .progress = "Checking the clusters",
    .section = {"RULES", write_rules},
    .run = run,
};
