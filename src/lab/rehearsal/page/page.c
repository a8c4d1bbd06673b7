/*
 * Writes the report on a rehearsal as text, Markdown, or HTML. A one-page summary for a change
 * review comes first, followed by the details and the command log.
 */
#include "base/bytes.h"
#include "base/leniency.h"
#include "base/time.h"
#include "lab/rehearsal/private.h"
#include "localhsm/cluster-name.h"

#include <stdio.h>
#include <string.h>

#define SPAN_MAX 32

static void put_leniencies(struct page *page, const struct guess_usages *leniencies)
{
	if (leniencies->count == 0)
		return;
	page_put(page, PAGE_HEADING, "Operations that might fail on AWS");
	page_put(page, PAGE_PARAGRAPH,
	    "localhsm accepted the following operations, but AWS might reject them. To make "
	    "localhsm reject them too, run 'localhsm set strict on'.");
	for (size_t i = 0; i < leniencies->count; i++) {
		const struct guess_usage *usage = &leniencies->at[i];

		page_say(page, "%s", usage->text);
		if (usage->leniency)
			page_say(page, " %s", usage->leniency->aws);
		if (usage->count > 0)
			page_say(page, " (%zu %s)", COUNTED(usage->count, "command"));
		page_end_block(page, PAGE_ITEM);
	}
}

static void put_guesses(struct page *page, const struct rehearsal *rehearsal)
{
	page_say(page, "Guesses to confirm on AWS");
	page_end_block(page, PAGE_HEADING);
	if (rehearsal->guesses.count == 0) {
		page_say(page, "The commands didn't rely on any guesses.");
		page_end_block(page, PAGE_PARAGRAPH);
		return;
	}
	page_say(page, "The rehearsal relied on these guesses:");
	page_end_block(page, PAGE_PARAGRAPH);
	for (size_t i = 0; i < rehearsal->guesses.count; i++) {
		if (rehearsal->guesses.at[i].is_error_message) {
			page_say(page, "AWS might word this error message differently: ");
			page_quote(page, rehearsal->guesses.at[i].text);
		} else {
			page_say(page, "%s", rehearsal->guesses.at[i].text);
		}
		page_say(page, " (%zu %s)", COUNTED(rehearsal->guesses.at[i].count, "command"));
		page_end_block(page, PAGE_ITEM);
	}
}

static void format_span(int64_t microseconds, char text[SPAN_MAX])
{
	long long seconds = microseconds / USEC_PER_SEC, minutes = seconds / 60;

	if (minutes >= 60)
		(void)snprintf(text, SPAN_MAX, "%lld h %lld min", minutes / 60, minutes % 60);
	else if (minutes > 0)
		(void)snprintf(text, SPAN_MAX, "%lld min %lld s", minutes, seconds % 60);
	else
		(void)snprintf(text, SPAN_MAX, "%lld s", seconds);
}

static void put_subtitle(struct page *page, const struct rehearsal *rehearsal)
{
	const struct journal_report *report = &rehearsal->journal;
	const size_t calls = rehearsal->n_library_calls;
	char began[TIME_TEXT_SIZE];

	page_say(page,
	    "This report covers the commands that have run in the localhsm simulator since %s. It "
	    "includes %zu %s, of which %zu failed.",
	    rehearsal_format_time(report->began, began),
	    COUNTED(report->n_commands - calls, "command"), rehearsal->n_failed - calls);
	if (calls > 0)
		page_say(page, " %zu library %s failed.", COUNTED(calls, "call"));
	if (!report->is_on)
		page_say(page, " The journal was turned off during the rehearsal, so commands that "
			       "ran after that point are not listed. The key locations in this "
			       "report are still up to date.");
	page_end_block(page, PAGE_NOTE);
}

static void put_estimates(struct page *page, const struct rehearsal *rehearsal)
{
	const struct journal_report *report = &rehearsal->journal;
	char span[SPAN_MAX];

	format_span(report->duration, span);
	page_say(
	    page, "The commands would take about %s on AWS, not including manual steps.", span);
	page_fact(page, "Time");
	if (rehearsal->options.has_price)
		page_say(page,
		    "The estimated cost is %.2f USD, based on %.2f HSM-hours at %g USD per "
		    "HSM-hour.",
		    rehearsal->cost, report->hsm_hours, rehearsal->options.price);
	else
		page_say(page, "On AWS, you would be billed for %.2f hours of HSM usage.",
		    report->hsm_hours);
	page_fact(page, "Cost");
}

static void put_log_gap(struct page *page, const struct log_gap *gap)
{
	struct bytes text = BYTES_INIT;

	if (!gap->exists)
		return;
	log_gap_describe(gap, "Session keys and read-only calls", &text);
	page_say(page, "%s ", bytes_text(&text));
	page_say(page, "Reduced logging doesn't affect the journal in this report.");
	page_fact(page, "Logs");
	bytes_done(&text);
}

static void put_uncertainty_facts(struct page *page, const struct rehearsal *rehearsal)
{
	const size_t leniencies = rehearsal->leniencies.count;

	if (leniencies > 0) {
		page_say(page, "localhsm allowed %zu %s that AWS might reject. See the details.",
		    leniencies, plural(leniencies, "type of operation", "types of operations"));
		page_fact(page, "Might fail");
	}
	if (rehearsal->guesses.count == 0)
		return;
	page_say(page, "The rehearsal relied on %zu %s. See the details.", rehearsal->guesses.count,
	    plural(rehearsal->guesses.count, "guess", "guesses"));
	page_fact(page, "Guesses");
}

/*
 * A new cluster inherits the source's Name tag, so the name can't tell the two apart. Copies
 * 'names' to 'shown', where such a destination is first listed as a copy. Returns false if memory
 * runs out.
 */
static bool distinguish_names(
    const struct movement *movement, const struct cluster_names *names, struct cluster_names *shown)
{
	bool is_added = true;

	for (size_t i = 0; i < movement->n_flows; i++) {
		const struct movement_site *from = movement->flows[i].from,
					   *to = movement->flows[i].to;
		const char *name =
		    from && to && from != to ? cluster_names_find(names, to->id) : "";
		char copy[sizeof("copy of ") + sizeof(((struct tag *)NULL)->value)];

		(void)snprintf(copy, sizeof(copy), "copy of %s", name);
		if (*name != '\0' && strcmp(name, cluster_names_find(names, from->id)) == 0)
			is_added &= cluster_names_add(shown, to->id, copy);
	}
	for (size_t i = 0; names && i < names->count; i++)
		is_added &= cluster_names_add(shown, names->at[i].id, names->at[i].name);
	return is_added;
}

void rehearsal_write_page(
    struct bytes *out, const struct rehearsal *rehearsal, struct page_medium medium)
{
	const struct movement *movement = &rehearsal->movement;
	struct cluster_names names = {0};
	struct page page;

	out->failed = out->failed || !distinguish_names(movement, medium.names, &names);
	medium.names = &names;
	page_begin(&page, medium, "Rehearsal report", out);
	put_subtitle(&page, rehearsal);
	rehearsal_put_verdict(&page, rehearsal);
	rehearsal_put_flow(&page, movement, false);
	rehearsal_put_loss_fact(&page, movement);
	rehearsal_put_key_facts(&page, movement);
	put_estimates(&page, rehearsal);
	rehearsal_put_rollback(&page, movement, false);
	put_uncertainty_facts(&page, rehearsal);
	put_log_gap(&page, &rehearsal->gap);
	page_break(&page);
	rehearsal_put_flow(&page, movement, true);
	rehearsal_put_rollback(&page, movement, true);
	rehearsal_put_losses(&page, movement);
	rehearsal_put_keys(&page, movement, rehearsal->options.shows_all);
	put_leniencies(&page, &rehearsal->leniencies);
	put_guesses(&page, rehearsal);
	rehearsal_put_log(&page, rehearsal);
	page_end(&page);
	cluster_names_done(&names);
}
