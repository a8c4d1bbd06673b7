/*
 * Writes the result of a check as text, Markdown, or HTML. The output contains the findings grouped
 * by rule, the rules that weren't checked, and a summary. Markdown and HTML also have a table with
 * one row for each group of findings.
 */
#include "lab/check-output.h"

#include "base/plural.h"
#include "base/time.h"
#include "lab/document/page.h"
#include "localhsm/cluster-name.h"

#include <stdio.h>
#include <string.h>

/*
 * The number of findings shown for each rule. Text output omits the rest, and Markdown and HTML put
 * them in a collapsed section.
 */
#define SHOWN_FINDINGS_MAX 3

static const enum page_tone tones[SEVERITIES] = {PAGE_NEUTRAL, PAGE_WARNING, PAGE_BAD};

static void put_cluster(struct page *page, const struct checked_cluster *cluster)
{
	char date[TIME_TEXT_SIZE];

	page_quote_cluster(page, cluster->cluster_id);
	page_say(page, "%s", cluster->region[0] != '\0' ? " in " : "");
	page_say_visible(page, cluster->region);
	page_say(page, ": %zu %s, %zu %s, %zu %s", COUNTED(cluster->hsms, "HSM"),
	    COUNTED(cluster->users, "user"), COUNTED(cluster->keys, "key"));
	if (cluster->listed_at != 0)
		page_say(page, ", inventory collected %s",
		    time_format(cluster->listed_at, TIME_RFC3339, date));
	page_end_block(page, PAGE_ITEM);
}

static bool is_html(const struct page *page)
{
	return page->form == PAGE_HTML;
}

/*
 * Writes one labeled part of a finding, such as the problem. Does nothing if 'text' is NULL or
 * empty.
 */
static void put_part(struct page *page, enum page_block block, const char *label, const char *text)
{
	if (!text || *text == '\0')
		return;
	if (!is_html(page))
		page_say(page, "%s: ", label);
	page_say_visible(page, text);
	if (is_html(page))
		page_fact(page, label);
	else
		page_end_block(page, block);
}

static void say_subject(struct page *page, const struct check_row *row, bool has_one_cluster)
{
	const char *subject = row->subject ? row->subject : "";

	page_quote_cluster(page, subject);
	if (!has_one_cluster && row->cluster_id[0] != '\0' &&
	    strcmp(subject, row->cluster_id) != 0) {
		page_say(page, " in ");
		page_quote_cluster(page, row->cluster_id);
	}
}

/*
 * Writes one finding. 'shared' contains any message or advice that is common to all findings in the
 * same group. The group's shared text is printed only once, so it is omitted here.
 */
static void put_finding(struct page *page, const struct check_row *row,
    const struct check_finding *shared, bool has_one_cluster)
{
	const struct check_finding *finding = row->finding;
	const bool has_details = !shared->message || !shared->advice || finding->command;

	say_subject(page, row, has_one_cluster && finding->rule != RULE_KEY_STORE_ORPHANED);
	page_end_block(page, is_html(page) && has_details ? PAGE_SUBHEADING : PAGE_ITEM);
	put_part(page, PAGE_DETAIL, "Problem", shared->message ? NULL : finding->message);
	put_part(page, PAGE_DETAIL, "Fix", shared->advice ? NULL : finding->advice);
	if (!finding->command)
		return;
	page_quote_command(page, finding->command);
	if (is_html(page))
		page_fact(page, "Command");
	else
		page_end_block(page, PAGE_DETAIL);
}

/*
 * Writes one list item. The item describes an ignored finding, a skipped rule, or an unused entry
 * in the ignore file.
 */
static void put_remark(struct page *page, const struct check_row *row, bool has_one_cluster)
{
	if (row->line > 0)
		page_say(page, "line %zu: ", row->line);
	page_say(page, "%s%s", row->rule ? row->rule : "all rules", row->subject ? " " : "");
	say_subject(page, row, has_one_cluster && row->line == 0);
	if (row->line > 0 && !row->is_stale)
		page_say(page, " (keep this entry in the ignore file, because it might apply to a "
			       "resource that wasn't checked)");
	page_say(page, ": ");
	page_say_visible(page, row->reason ? row->reason : "");
	page_end_block(page, PAGE_ITEM);
}

/*
 * Starts a line of output that reports the skipped rule rows[at]. If several rules were skipped for
 * the same reason, they are listed together on the line for the last of them.
 *
 * Returns false, and writes nothing, if this rule will be listed on a later line. Otherwise, writes
 * the names of any earlier rules that share this line, and returns true.
 */
static bool begin_omission(struct page *page, const struct check_row *rows, size_t count, size_t at)
{
	for (size_t i = 0; rows[at].rule && i < count; i++) {
		if (i == at || !rows[i].rule || strcmp(rows[i].reason, rows[at].reason) != 0 ||
		    strcmp(rows[i].cluster_id, rows[at].cluster_id) != 0)
			continue;
		if (i > at) {
			bytes_clear(&page->block);
			return false;
		}
		page_say(page, "%s, ", rows[i].rule);
	}
	return true;
}

static void put_rows(struct page *page, const struct check_row *rows, size_t count,
    const struct check_finding *shared, bool has_one_cluster)
{
	const size_t shown =
	    count > SHOWN_FINDINGS_MAX + 1 && rows->finding ? SHOWN_FINDINGS_MAX : count;

	for (size_t i = 0; i < count; i++) {
		if (i == shown)
			page_say(page, "and %zu more", count - i);
		if (i == shown && page->form == PAGE_TEXT) {
			page_put(page, PAGE_ITEM,
			    " (to see all findings, use --output json, csv, or html)");
			return;
		}
		if (i == shown)
			page_fold(page);
		if (shared)
			put_finding(page, &rows[i], shared, has_one_cluster);
		else if (rows->subject || begin_omission(page, rows, count, i))
			put_remark(page, &rows[i], has_one_cluster);
	}
	if (count > shown)
		page_end_fold(page);
}

static void put_heading(
    struct page *page, const struct rule *rule, enum severity severity, size_t count)
{
	char detail[80];

	(void)snprintf(
	    detail, sizeof(detail), "(%s, %zu %s)", rule->name, COUNTED(count, "finding"));
	page_say(page, "%s ", rule->title);
	/*
	 * In plain text, use page_quote() so that the parenthesized text isn't split across lines.
	 */
	if (page->form == PAGE_TEXT)
		page_quote(page, detail);
	else
		page_say(page, "%s", detail);
	page_toned_heading(page, tones[severity], severity_name(severity));
}

/*
 * Returns the size of the first group of findings in 'rows'. A group consists of consecutive
 * findings with the same rule and severity.
 */
static size_t group_size(const struct check_row *rows, size_t left)
{
	size_t count = 1;

	while (count < left && rows[count].finding->rule == rows->finding->rule &&
	       rows[count].finding->severity == rows->finding->severity)
		count++;
	return count;
}

static void put_group(
    struct page *page, const struct check_row *rows, size_t count, bool has_one_cluster)
{
	struct check_finding shared = *rows->finding;
	const struct rule *rule = &check_rules[shared.rule];

	for (size_t i = 1; i < count; i++) {
		const struct check_finding *next = rows[i].finding;

		if (shared.message && strcmp(next->message, shared.message) != 0)
			shared.message = NULL;
		if (shared.advice && strcmp(next->advice, shared.advice) != 0)
			shared.advice = NULL;
	}
	/* A common fix can be printed above the findings only if the problem is printed there too.
	 */
	if (count == 1 || !shared.message)
		shared.message = shared.advice = NULL;
	put_heading(page, rule, shared.severity, count);
	put_part(page, PAGE_PARAGRAPH, "Problem", shared.message);
	put_part(page, PAGE_PARAGRAPH, "Fix", shared.advice);
	put_rows(page, rows, count, &shared, has_one_cluster);
	page_put(page, PAGE_NOTE, "Why it matters: %s.", rule->source);
}

static void put_summary_row(
    struct page *page, const struct check_row *rows, size_t count, bool has_one_cluster)
{
	const struct check_finding *first = rows->finding;

	page_say_toned(page, tones[first->severity], severity_name(first->severity));
	page_end_block(page, PAGE_CELL);
	page_put(page, PAGE_CELL, "%s", check_rules[first->rule].title);
	page_put_quoted(page, check_rules[first->rule].name);
	say_subject(page, rows, has_one_cluster);
	page_put(page, PAGE_CELL, "%s", plural_and_more(count, 1).text);
}

/*
 * Calls 'put' for each group of findings, starting with the most severe. On a terminal the order is
 * reversed, because the end of the output is what remains visible.
 */
static void put_groups(struct page *page, const struct check_result *result,
    void (*put)(struct page *, const struct check_row *rows, size_t count, bool has_one_cluster))
{
	const struct check_row *found = result->rows[CHECK_FOUND];
	const size_t n = result->n_rows[CHECK_FOUND];

	for (size_t i = 0; found && i < SEVERITIES; i++) {
		const size_t severity = page->is_screen ? i : SEVERITY_CRITICAL - i;

		for (size_t at = 0, count; at < n; at += count) {
			count = group_size(&found[at], n - at);
			if (found[at].finding->severity == severity)
				put(page, &found[at], count, result->report.n_clusters == 1);
		}
	}
}

static void put_summary_table(struct page *page, const struct check_result *result)
{
	static const char *const heads[] = {"Severity", "Finding", "Rule", "Resources"};

	if (result->n_rows[CHECK_FOUND] == 0)
		return;
	page_section(page, "summary");
	page_table(page, heads, ARRAY_LENGTH(heads));
	put_groups(page, result, put_summary_row);
	page_end_table(page);
	page_end_section(page);
}

/* Collects the names of the checked clusters. Returns false if memory runs out. */
static bool collect_names(const struct check_report *report, struct cluster_names *names)
{
	for (size_t i = 0; i < report->n_clusters; i++) {
		if (!cluster_names_add(
			names, report->clusters[i].cluster_id, report->clusters[i].name))
			return false;
	}
	return true;
}

void check_write_page(
    struct bytes *out, const struct check_result *result, struct page_medium medium)
{
	static const char *const headings[] = {NULL, "Ignored findings",
	    "Rules that were skipped because data is missing",
	    "Rules that were skipped because localhsm can't access the required data",
	    "Unused entries in the ignore file"};
	const struct check_report *report = &result->report;
	const struct check_row *found = result->rows[CHECK_FOUND];
	enum page_tone tone = found ? tones[found->finding->severity] : PAGE_NEUTRAL;
	char date[TIME_TEXT_SIZE];
	struct cluster_names names = {0};
	struct page page;

	out->failed = out->failed || !collect_names(report, &names);
	medium.names = medium.names ? medium.names : &names;
	if (!result->has_passed)
		tone = PAGE_BAD;
	if (tone == PAGE_NEUTRAL && result->n_rows[CHECK_OMITTED] == 0)
		tone = PAGE_GOOD;
	page_begin(&page, medium,
	    report->is_from_lists ? "Cluster check (saved inventory)" : "Cluster check (estate)",
	    out);
	page.width = page.is_screen ? page.width : SCREEN_COLUMNS;
	/* Markdown and HTML start with the summary. Text output ends with it instead. */
	if (page.form != PAGE_TEXT) {
		page_put(&page, PAGE_NOTE, "%s", time_format(report->now, "%F %R UTC", date));
		page_say(&page, "%s", result->verdict);
		page_banner(&page, tone);
		page_end_banner(&page);
	}
	for (size_t i = 0; i < report->n_clusters; i++)
		put_cluster(&page, &report->clusters[i]);
	if (page.form != PAGE_TEXT)
		put_summary_table(&page, result);
	if (!page.is_screen)
		put_groups(&page, result, put_group);
	for (size_t i = CHECK_IGNORED; i < CHECK_LISTS; i++) {
		if (result->n_rows[i] > 0)
			page_put(&page, PAGE_HEADING, "%s", headings[i]);
		put_rows(&page, result->rows[i], result->n_rows[i], NULL, report->n_clusters == 1);
	}
	if (page.is_screen)
		put_groups(&page, result, put_group);
	if (page.form == PAGE_TEXT) {
		page_raw(&page);
		page_append_colored(&page, tone, result->verdict);
	}
	page_end(&page);
	cluster_names_done(&names);
}
