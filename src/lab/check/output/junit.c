/* Writes the result of a check as JUnit XML. */
#include "lab/check-output.h"

#include "base/plural.h"
#include "base/visible.h"
#include "lab/document/junit.h"

#include <stdio.h>
#include <string.h>

/* The maximum number of findings listed in one test case. A rule can report thousands of keys. */
#define LISTED_MAX 100

struct suite_name {
	char text[sizeof(struct checked_cluster)];
};

/*
 * Identifies a cluster in a way that is the same in every CI job. That is its name, if it has a
 * unique one. Otherwise, it is the cluster's position in a temporary estate, or else its ID.
 */
static struct suite_name name_cluster(
    const struct check_report *report, const char *cluster_id, bool is_temporary)
{
	struct suite_name name;
	size_t at = 0, n_named = 0;

	while (at < report->n_clusters && strcmp(report->clusters[at].cluster_id, cluster_id) != 0)
		at++;
	for (size_t i = 0; at < report->n_clusters && i < report->n_clusters; i++)
		n_named += report->clusters[i].name[0] != '\0' &&
			   strcmp(report->clusters[i].name, report->clusters[at].name) == 0;
	if (n_named != 1 && is_temporary)
		(void)snprintf(name.text, sizeof(name.text), "cluster %zu", at + 1);
	else
		(void)snprintf(name.text, sizeof(name.text), "%s",
		    n_named == 1 ? report->clusters[at].name : cluster_id);
	return name;
}

static bool is_about(const struct check_row *row, const char *cluster_id, const char *rule)
{
	return row->rule && strcmp(row->rule, rule) == 0 &&
	       strcmp(row->cluster_id, cluster_id) == 0;
}

static void append_row(struct bytes *out, enum check_list list, const struct check_row *row)
{
	const struct check_finding *finding = row->finding;

	bytes_append_text(out, out->len > 0 ? "\n" : "");
	if (finding) {
		bytes_append_format(out,
		    "%s: ", list == CHECK_IGNORED ? "ignored" : severity_name(finding->severity));
		visible_append_line(out, row->subject);
		bytes_append_text(out, ": ");
	} else {
		bytes_append_text(out, list == CHECK_LIMITS ? "limit: " : "not checked: ");
	}
	visible_append_line(out, row->reason ? row->reason : finding ? finding->message : "");
	if (!finding || list != CHECK_FOUND)
		return;
	bytes_append_char(out, ' ');
	visible_append_line(out, finding->advice);
	if (finding->command) {
		bytes_append_text(out, "\n  ");
		visible_append_line(out, finding->command);
	}
}

/*
 * Appends the entries of 'list' that concern the given cluster and rule to the JUnit test case's
 * details. Returns the number of matching entries, including any that were too many to show.
 */
static size_t append_rows(struct junit *junit, const struct check_result *result,
    enum check_list list, const char *cluster_id, const char *rule)
{
	size_t count = 0;

	for (size_t i = 0; i < result->n_rows[list]; i++) {
		if (is_about(&result->rows[list][i], cluster_id, rule) && count++ < LISTED_MAX)
			append_row(&junit->detail, list, &result->rows[list][i]);
	}
	if (count > LISTED_MAX)
		bytes_append_format(
		    &junit->detail, "\n...%s", plural_and_more(count, LISTED_MAX).text);
	return count;
}

static bool fails(const struct check_result *result, const char *cluster_id, const char *rule)
{
	for (size_t i = 0; i < result->n_rows[CHECK_FOUND]; i++) {
		const struct check_row *row = &result->rows[CHECK_FOUND][i];

		if (row->finding->severity >= result->fail_on && is_about(row, cluster_id, rule))
			return true;
	}
	return false;
}

/*
 * Adds the test case for one rule. Findings below the --fail-on severity appear in the test's
 * output, but don't make it fail.
 */
static void add_rule(struct junit *junit, const struct check_result *result, const char *cluster_id,
    const struct rule *rule, bool lacks_input)
{
	const size_t found = append_rows(junit, result, CHECK_FOUND, cluster_id, rule->name);
	const size_t ignored = append_rows(junit, result, CHECK_IGNORED, cluster_id, rule->name);
	const size_t omitted = append_rows(junit, result, CHECK_OMITTED, cluster_id, rule->name) +
			       append_rows(junit, result, CHECK_OMITTED, "", rule->name);
	const size_t limits = append_rows(junit, result, CHECK_LIMITS, cluster_id, rule->name);
	const bool is_incomplete = lacks_input || omitted + limits > 0;

	bytes_append_text(&junit->name, rule->name);
	if (found > 0)
		bytes_append_format(
		    &junit->message, "%s (%zu %s)", rule->title, COUNTED(found, "finding"));
	else if (is_incomplete)
		bytes_append_text(&junit->message, "This rule could not be checked completely");
	else if (ignored > 0)
		bytes_append_format(&junit->message, "%zu %s ignored", COUNTED(ignored, "finding"));
	if (fails(result, cluster_id, rule->name))
		junit_add(junit, JUNIT_FAILED);
	else
		junit_add(junit,
		    is_incomplete || (ignored > 0 && found == 0) ? JUNIT_SKIPPED : JUNIT_PASSED);
}

/*
 * Adds a skipped JUnit test case for each "not checked" note that isn't specific to one rule. For
 * example, such a note can say that a whole cluster was skipped.
 */
static void add_general_omissions(
    struct junit *junit, const struct check_result *result, enum check_list list, bool is_temporary)
{
	size_t number = 0;

	for (size_t i = 0; i < result->n_rows[list]; i++) {
		const struct check_row *row = &result->rows[list][i];

		if (row->rule)
			continue;
		bytes_append_format(
		    &junit->name, "%s %zu", list == CHECK_LIMITS ? "limit" : "gap", ++number);
		if (*row->cluster_id != '\0')
			bytes_append_format(&junit->name, " in %s",
			    name_cluster(&result->report, row->cluster_id, is_temporary).text);
		bytes_append_text(&junit->message, row->reason);
		junit_add(junit, JUNIT_SKIPPED);
	}
}

/* Adds a test suite for each deleted cluster that a KMS key store still refers to. */
static void add_deleted_clusters(
    struct junit *junit, const struct check_result *result, bool is_temporary)
{
	size_t number = 0;

	for (size_t i = 0; i < result->report.n_findings; i++) {
		const struct check_finding *finding = &result->report.findings[i];
		struct suite_name position;

		if (finding->rule != RULE_KEY_STORE_ORPHANED)
			continue;
		(void)snprintf(
		    position.text, sizeof(position.text), "deleted cluster %zu", ++number);
		junit_suite(junit, is_temporary ? position.text : finding->cluster_id);
		add_rule(junit, result, finding->cluster_id, &check_rules[finding->rule], false);
	}
}

void check_write_junit(
    struct bytes *out, const struct check_result *result, bool is_temporary, unsigned milliseconds)
{
	struct junit junit;

	junit_begin(&junit, "check", milliseconds);
	for (size_t i = 0; i < result->report.n_clusters; i++) {
		const char *cluster_id = result->report.clusters[i].cluster_id;

		junit_suite(&junit, name_cluster(&result->report, cluster_id, is_temporary).text);
		for (size_t rule = 0; rule < RULE_COUNT; rule++)
			add_rule(&junit, result, cluster_id, &check_rules[rule],
			    result->report.clusters[i].lacks_input[rule]);
	}
	add_deleted_clusters(&junit, result, is_temporary);
	junit_suite(&junit, "not-checked");
	add_general_omissions(&junit, result, CHECK_OMITTED, is_temporary);
	add_general_omissions(&junit, result, CHECK_LIMITS, is_temporary);
	junit_end(&junit, result->has_passed, result->verdict, out);
}
