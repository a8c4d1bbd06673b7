/* check: what is wrong with the clusters of the estate, or with real ones by their lists. */
#include "lab/check-output.h"

#include "commands/localhsm/commands.h"

#include "base/time.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/common/complete.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/output.h"
#include "lab/verdict.h"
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
	.help = "Findings that you accept, one a line: RULE SUBJECT REASON"},
    [OPT_OUTPUT] = OUTPUT_OPTION(formats),
};

static const struct example examples[] = {
    {"Check all clusters of the estate", "check"},
    {"Write a page for a review", "check --fail-on never --output html"},
    {"Show each rule as a test in a CI system", "check --output junit"},
};

static const struct reply_node finding_fields[] = {{"rule", REPLY_STRING},
    {"severity", REPLY_STRING}, {"cluster-id", REPLY_STRING}, {"subject", REPLY_STRING},
    OPTIONAL_STRING("key-reference"), OPTIONAL_STRING("label"), {"message", REPLY_STRING},
    {"source", REPLY_STRING}, OPTIONAL_STRING("command"), {"reason", REPLY_STRING}};
static const struct reply_node ignored_node = OBJECT_NODE("", finding_fields);
static const struct reply_node finding_node = {
    "", REPLY_OBJECT, 0, finding_fields, ARRAY_LENGTH(finding_fields) - 1};
static const struct reply_node cluster_fields[] = {{"cluster-id", REPLY_STRING},
    OPTIONAL_STRING("region"), OPTIONAL_STRING("name"), {"hsms", REPLY_NUMBER},
    {"users", REPLY_NUMBER}, {"keys", REPLY_NUMBER}, OPTIONAL_STRING("listed-at")};
static const struct reply_node cluster_node = OBJECT_NODE("", cluster_fields);
static const struct reply_node omission_fields[] = {
    OPTIONAL_STRING("rule"), OPTIONAL_STRING("cluster-id"), {"reason", REPLY_STRING}};
static const struct reply_node omission_node = OBJECT_NODE("", omission_fields);
static const struct reply_node unused_fields[] = {{"rule", REPLY_STRING},
    OPTIONAL_STRING("cluster-id"), {"subject", REPLY_STRING}, {"reason", REPLY_STRING},
    {"line", REPLY_NUMBER}, {"stale", REPLY_BOOL}};
static const struct reply_node unused_node = OBJECT_NODE("", unused_fields);
static const struct reply_node count_fields[] = {{"critical", REPLY_NUMBER},
    {"warning", REPLY_NUMBER}, {"advice", REPLY_NUMBER}, {"ignored", REPLY_NUMBER}};
/* The last members are in the order of enum check_list. */
static const struct reply_node members[] = {VERDICT_FIELDS, {"verdict", REPLY_STRING},
    OBJECT_NODE("counts", count_fields), LIST_NODE("clusters", &cluster_node),
    LIST_NODE("findings", &finding_node), LIST_NODE("ignored", &ignored_node),
    LIST_NODE("not-checked", &omission_node), LIST_NODE("unused-ignores", &unused_node)};
static const struct reply_node answer = OBJECT_NODE("", members);

static void fill_optional(struct reply *reply, const char *name, const char *text)
{
	if (text && *text != '\0')
		reply_string(reply, name, text);
}

static void fill_row(struct reply *reply, const struct check_row *row)
{
	const struct check_finding *finding = row->finding;

	reply_object(reply, NULL);
	fill_optional(reply, "rule", row->rule);
	fill_optional(reply, "severity", finding ? severity_name(finding->severity) : NULL);
	fill_optional(reply, "cluster-id", row->cluster_id);
	fill_optional(reply, "subject", row->subject);
	if (finding && finding->label) {
		reply_string(reply, "key-reference", finding->name);
		reply_string(reply, "label", finding->label);
	}
	if (finding) {
		reply_format(reply, "message", "%s %s", finding->message, finding->advice);
		reply_string(reply, "source", check_rules[finding->rule].source);
		fill_optional(reply, "command", finding->command);
	}
	fill_optional(reply, "reason", row->reason);
	if (row->line > 0) {
		reply_number(reply, "line", row->line);
		reply_bool(reply, "stale", row->is_stale);
	}
	reply_end(reply);
}

static void fill(struct reply *reply, const struct check_result *result)
{
	char date[TIME_TEXT_SIZE];

	verdict_write_json(reply_members(reply), result->has_passed, result->verdict);
	reply_string(reply, "verdict", result->verdict);
	reply_object(reply, "counts");
	for (size_t i = 0; i < SEVERITIES; i++)
		reply_number(reply, count_fields[i].name, result->counts[SEVERITY_CRITICAL - i]);
	reply_number(reply, "ignored", result->n_rows[CHECK_IGNORED]);
	reply_end(reply);
	reply_array(reply, "clusters");
	for (size_t i = 0; i < result->report.n_clusters; i++) {
		const struct checked_cluster *cluster = &result->report.clusters[i];

		reply_object(reply, NULL);
		reply_string(reply, "cluster-id", cluster->cluster_id);
		fill_optional(reply, "region", cluster->region);
		fill_optional(reply, "name", cluster->name);
		reply_number(reply, "hsms", cluster->hsms);
		reply_number(reply, "users", cluster->users);
		reply_number(reply, "keys", cluster->keys);
		if (cluster->listed_at != 0)
			reply_string(reply, "listed-at",
			    time_format(cluster->listed_at, TIME_RFC3339, date));
		reply_end(reply);
	}
	reply_end(reply);
	for (size_t list = 0; list < CHECK_LISTS; list++) {
		reply_long_array(reply, members[ARRAY_LENGTH(members) - CHECK_LISTS + list].name);
		for (size_t i = 0; i < result->n_rows[list]; i++)
			fill_row(reply, &result->rows[list][i]);
		reply_end(reply);
	}
}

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
			fill(reply, &result);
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
	"Applies the rules of localhsm-check(1) to the clusters of the estate, or to the lists "
	"that collect saved of real ones. It needs no login and changes nothing. What the lists "
	"do not show is reported as not checked. The exit status is 1 for a critical finding, and "
	"if there is no cluster. On a terminal the worst findings come last, above the verdict.\n\n"
	"Each line of the ignore file has a rule, a subject and a reason, or begins with #. The "
	"subject is that of a finding, a key's reference or label, or * for all. Put it in quotes "
	"if it has blanks. CLUSTER-ID/SUBJECT limits it to one cluster. Entries that match nothing "
	"are reported and do not fail the check; they are stale if their rule was checked in full.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &answer,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .progress = "Checking the clusters",
    .section = {"RULES", write_rules},
    .run = run,
};
