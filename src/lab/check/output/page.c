/* A check as text, Markdown or HTML: the findings by rule, what was left out, and the verdict. */
#include "lab/check-output.h"

#include "base/plural.h"
#include "base/time.h"
#include "lab/document/page.h"

#include <string.h>

#define SHOWN                                                                                      \
	3 /* subjects of a rule; text leaves the others out, and the other forms fold them         \
	   */

static const enum page_tone tones[SEVERITIES] = {PAGE_NEUTRAL, PAGE_WARNING, PAGE_BAD};

static void put_visible(struct page *page, enum page_block block, const char *text)
{
	page_say_visible(page, text ? text : "");
	if (page->block.len > 0)
		page_end_block(page, block);
}

static void put_cluster(struct page *page, const struct checked_cluster *cluster)
{
	char date[TIME_TEXT_SIZE];

	page_quote(page, cluster->cluster_id);
	page_say(page, "%s", cluster->name[0] != '\0' ? " " : "");
	page_quote(page, cluster->name);
	page_say(page, "%s", cluster->region[0] != '\0' ? " in " : "");
	page_say_visible(page, cluster->region);
	page_say(page, ": %zu %s, %zu %s, %zu %s", COUNTED(cluster->hsms, "HSM"),
	    COUNTED(cluster->users, "user"), COUNTED(cluster->keys, "key"));
	if (cluster->listed_at != 0)
		page_say(page, ", listed %s", time_format(cluster->listed_at, TIME_RFC3339, date));
	page_end_block(page, PAGE_ITEM);
}

/* shared has the sentences that stand above the findings of a rule; it is NULL for other rows. */
static void put_row(struct page *page, const struct check_row *row,
    const struct check_finding *shared, bool has_one_cluster)
{
	const char *subject = row->subject ? row->subject : "";

	if (row->line > 0)
		page_say(page, "line %zu: ", row->line);
	if (!shared)
		page_say(
		    page, "%s%s", row->rule ? row->rule : "all rules", row->subject ? " " : "");
	page_quote(page, subject);
	if ((!has_one_cluster || row->line > 0) && row->cluster_id[0] != '\0' &&
	    strcmp(subject, row->cluster_id) != 0) {
		page_say(page, " in ");
		page_quote(page, row->cluster_id);
	}
	if (row->line > 0 && !row->is_stale)
		page_say(page, " (may still be needed: its rule was not checked in full)");
	page_say(page, "%s", shared ? "" : ": ");
	put_visible(page, PAGE_ITEM, row->reason);
	if (!shared)
		return;
	put_visible(page, PAGE_DETAIL, shared->message ? NULL : row->finding->message);
	put_visible(page, PAGE_DETAIL, shared->advice ? NULL : row->finding->advice);
	page_quote_command(page, row->finding->command ? row->finding->command : "");
	put_visible(page, PAGE_DETAIL, NULL);
}

/* Omissions with one reason share a line. Says the earlier rules of it, if this row is its last. */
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
	const size_t shown = count > SHOWN + 1 && rows->finding ? SHOWN : count;

	for (size_t i = 0; i < count; i++) {
		if (i == shown)
			page_say(page, "and %zu more", count - i);
		if (i == shown && page->form == PAGE_TEXT) {
			page_put(page, PAGE_ITEM, ", which --output json, csv or html lists");
			return;
		}
		if (i == shown)
			page_fold(page);
		if (rows->subject || begin_omission(page, rows, count, i))
			put_row(page, &rows[i], shared, has_one_cluster);
	}
	if (count > shown)
		page_end_fold(page);
}

/* Puts the first of the rows, and those that have its rule and severity. Returns their number. */
static size_t put_rule(
    struct page *page, const struct check_row *rows, size_t left, bool has_one_cluster)
{
	struct check_finding shared = *rows->finding;
	const struct rule *rule = &check_rules[shared.rule];
	size_t count = 1;

	for (; count < left; count++) {
		const struct check_finding *next = rows[count].finding;

		if (next->rule != shared.rule || next->severity != shared.severity)
			break;
		if (shared.message && strcmp(next->message, shared.message) != 0)
			shared.message = NULL;
		if (shared.advice && strcmp(next->advice, shared.advice) != 0)
			shared.advice = NULL;
	}
	if (count == 1)
		shared.message = shared.advice = NULL;
	page_say(page, "%s (%s, %zu %s)", rule->title, rule->name, COUNTED(count, "finding"));
	page_toned_heading(page, tones[shared.severity], severity_name(shared.severity));
	page_say_visible(page, shared.message ? shared.message : "");
	page_say(page, "%s", shared.message && shared.advice ? " " : "");
	put_visible(page, PAGE_PARAGRAPH, shared.advice);
	put_rows(page, rows, count, &shared, has_one_cluster);
	page_put(page, PAGE_NOTE, "Source: %s.", rule->source);
	return count;
}

/* The worst come first, but last on a screen, where the end stays in view. */
static void put_findings(struct page *page, const struct check_result *result)
{
	const struct check_row *found = result->rows[CHECK_FOUND];

	for (size_t i = 0; found && i < SEVERITIES; i++) {
		const size_t severity = page->is_screen ? i : SEVERITY_CRITICAL - i;

		for (size_t at = 0, n = result->n_rows[CHECK_FOUND]; at < n;)
			at += found[at].finding->severity != severity
				  ? 1
				  : put_rule(
					page, &found[at], n - at, result->report.n_clusters == 1);
	}
}

void check_write_page(
    struct bytes *out, const struct check_result *result, struct page_medium medium)
{
	static const char *const headings[] = {NULL, "Ignored", "Not checked",
	    "Limits of the input", "Entries of the ignore file that match nothing"};
	const struct check_report *report = &result->report;
	const struct check_row *found = result->rows[CHECK_FOUND];
	enum page_tone tone = found ? tones[found->finding->severity] : PAGE_NEUTRAL;
	char date[TIME_TEXT_SIZE];
	struct page page;

	if (!result->has_passed)
		tone = PAGE_BAD;
	if (tone == PAGE_NEUTRAL && result->n_rows[CHECK_OMITTED] == 0)
		tone = PAGE_GOOD;
	page_begin(
	    &page, medium, report->is_from_lists ? "Check of lists" : "Check of the estate", out);
	page.width = page.is_screen ? page.width : SCREEN_COLUMNS;
	/* A document is read from its top, and a terminal shows the end. */
	if (page.form != PAGE_TEXT) {
		page_put(&page, PAGE_NOTE, "%s", time_format(report->now, "%F %R UTC", date));
		page_say(&page, "%s", result->verdict);
		page_banner(&page, tone);
		page_end_banner(&page);
	}
	for (size_t i = 0; i < report->n_clusters; i++)
		put_cluster(&page, &report->clusters[i]);
	if (!page.is_screen)
		put_findings(&page, result);
	for (size_t i = CHECK_IGNORED; i < CHECK_LISTS; i++) {
		if (result->n_rows[i] > 0)
			page_put(&page, PAGE_HEADING, "%s", headings[i]);
		put_rows(&page, result->rows[i], result->n_rows[i], NULL, report->n_clusters == 1);
	}
	if (page.is_screen)
		put_findings(&page, result);
	if (page.form == PAGE_TEXT) {
		page_raw(&page);
		page_append_coloured(&page, tone, result->verdict);
	}
	page_end(&page);
}
