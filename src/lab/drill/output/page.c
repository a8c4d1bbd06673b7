/* Writes the results of a drill as a text, Markdown, or HTML report. */
#include "lab/drill/output/private.h"

#include "base/guess.h"
#include "base/time.h"

#include <stdio.h>
#include <string.h>

#define VARYING_MAX 3
#define CAVEATS_MAX 3

static void put_sample(struct page *page, const struct drill *drill)
{
	page_put(page, PAGE_PARAGRAPH,
	    "The drill tested a sample of %zu of the command's %zu requests. To test all of them, "
	    "add --all.",
	    drill->n_changes + drill->n_reads - drill->n_skipped - drill->n_skipped_reads,
	    drill->n_changes + drill->n_reads);
}

static void put_varying(struct page *page, const struct drill *drill)
{
	page_say(page, "Some resource names contain a part that changes in every run, such as a "
		       "timestamp. The drill ignored that part when it compared results. The "
		       "following names are affected: ");
	for (size_t i = 0; i < drill->n_varying && i < VARYING_MAX; i++) {
		page_say(page, "%s", i > 0 ? ", " : "");
		page_quote(page, drill->varying[i]);
	}
	page_put(page, PAGE_PARAGRAPH, "%s.", plural_and_more(drill->n_varying, VARYING_MAX).text);
}

static void put_caveats(struct page *page, const struct drill *drill)
{
	const size_t count = drill_count_caveats(drill);
	struct bytes text = BYTES_INIT;

	for (size_t i = 0; i < count; i++) {
		if (i >= CAVEATS_MAX && i < count - 1)
			continue;
		bytes_clear(&text);
		drill_append_caveat(drill, i, &text);
		/* The summary, which precedes the caveats, includes the obstacle. */
		if (drill->obstacle && strcmp(bytes_text(&text), drill->obstacle) == 0)
			continue;
		page_say_visible(page, bytes_text(&text));
		page_end_block(page, PAGE_PARAGRAPH);
	}
	if (count > CAVEATS_MAX + 1)
		page_put(page, PAGE_PARAGRAPH,
		    "This report omits %zu of the notes. To see all notes, use --output json.",
		    count - CAVEATS_MAX - 1);
	page->out->failed = page->out->failed || bytes_failed(&text);
	bytes_done(&text);
}

static void put_limits(struct page *page, const struct drill_view *view, size_t n_missed)
{
	const struct drill *drill = view->drill;
	const bool is_script = !drill->service.request;

	if (is_script && drill->n_changes == 0 && drill->n_reads == 0)
		page_put(page, PAGE_PARAGRAPH,
		    "The command didn't send any CloudHSM or KMS requests that the drill can "
		    "inject faults into. Check that the command doesn't exit early.");
	else if (is_script && drill->n_changes == 0)
		page_put(page, PAGE_PARAGRAPH,
		    "The command made no changes, so only its read requests and cryptographic "
		    "operations were tested.");
	if (drill->has_stopped)
		page_put(page, PAGE_PARAGRAPH,
		    "The drill stopped at the first failure because of --fail-fast.");
	else if (drill->n_skipped + drill->n_skipped_reads > 0 && !view->shows_output &&
		 !drill->is_interrupted)
		put_sample(page, drill);
	if (drill->n_varying > 0)
		put_varying(page, drill);
	put_caveats(page, drill);
	if (n_missed > 0)
		page_put(page, PAGE_PARAGRAPH,
		    "No fault was injected in %zu %s, because the command never sent the request "
		    "that was supposed to fail.%s",
		    COUNTED(n_missed, "trial"),
		    drill_count_untested(drill) > 0
			? " Check whether the command saves state between runs in a directory that "
			  "the drill doesn't reset, such as /tmp."
			: "");
}

static void put_guess_count(struct page *page, const struct drill_view *view)
{
	size_t n_failed = 0, n_guessed = 0;

	for (size_t i = 0; i < view->drill->n_trials; i++) {
		const struct drill_trial *trial = &view->drill->trials[i];

		if (drill_severity(trial) >= view->fail_on) {
			n_failed++;
			n_guessed += drill_depends_on_guess(trial);
		}
	}
	if (n_guessed > 0 && n_guessed == n_failed)
		page_put(page, PAGE_PARAGRAPH,
		    "These failures occurred only when the drill tested a guess's alternative "
		    "behavior.");
	else if (n_guessed > 0)
		page_put(page, PAGE_PARAGRAPH,
		    "%zu of these failures occurred only when the drill tested a guess's "
		    "alternative behavior.",
		    n_guessed);
}

/*
 * Lists what the test didn't check, so that readers don't put too much trust in a passing result.
 */
static void put_remaining_risk(struct page *page, const struct drill_view *view)
{
	struct bytes text = BYTES_INIT;

	if (view->fail_on == DRILL_SILENT && drill_count(view->drill, DRILL_STUCK) > 0 &&
	    drill_count_lacking_login(view->drill) == 0)
		page_put(page, PAGE_PARAGRAPH,
		    "In the trials that are marked 'stuck', the command and its rerun both failed, "
		    "but caused no damage. To make the drill fail in such cases, add '--fail-on "
		    "stuck'.");
	drill_append_untested(view->drill, &text);
	page_say_visible(page, bytes_text(&text));
	page_end_block(page, PAGE_PARAGRAPH);
	page->out->failed = page->out->failed || bytes_failed(&text);
	bytes_done(&text);
	page_put(page, PAGE_PARAGRAPH, DRILL_NOT_COMPARED);
}

static void put_problem_titles(struct page *page, const struct drill_view *view)
{
	const struct problems problems = drill_find_problems(view);

	for (size_t i = 0; i < problems.count; i++) {
		const struct drill_trial *lead = problems.leads[i];
		char line[200];

		if (drill_depends_on_guess(lead))
			(void)snprintf(line, sizeof(line),
			    "Problem %zu: %s (only if the guess %s is wrong).", i + 1,
			    drill_headline(lead), guess_name((enum guess_id)lead->guess));
		else
			(void)snprintf(
			    line, sizeof(line), "Problem %zu: %s.", i + 1, drill_headline(lead));
		/* A log gets exactly one line for each problem, like an unwrapped command. */
		if (page->is_screen)
			page_say(page, "%s", line);
		else
			page_quote_command(page, line);
		page_end_block(page, PAGE_PARAGRAPH);
	}
}

/* A banner at the end also lists the problems, because they have scrolled out of view. */
static void put_banner(struct page *page, const struct drill_view *view, bool is_last)
{
	const struct drill *drill = view->drill;
	struct bytes text = BYTES_INIT;
	size_t n_missed = 0, n_findings = 0;
	enum page_tone tone = PAGE_GOOD;

	for (size_t i = 0; i < drill->n_trials; i++) {
		n_missed += drill->trials[i].change && !drill->trials[i].was_injected;
		n_findings += drill->trials[i].verdict >= DRILL_STUCK;
	}
	if (!drill_passes(view))
		tone = PAGE_BAD;
	else if (n_missed > 0 || n_findings > 0 || drill->n_trials == 0 ||
		 drill->uncopied.count > 0 || drill_has_warnings(view))
		tone = PAGE_WARNING;
	drill_append_summary(view, &text);
	page_say(page, "%s", bytes_text(&text));
	page_banner(page, tone);
	bytes_clear(&text);
	drill_append_command(drill, &text);
	page_say(page, "Command: ");
	page_quote_command(page, bytes_text(&text));
	page_end_block(page, PAGE_PARAGRAPH);
	if (drill->service.request) {
		page_say(page, "Request: ");
		page_quote_command(page, drill->service.request);
		page_end_block(page, PAGE_PARAGRAPH);
	}
	put_guess_count(page, view);
	put_limits(page, view, n_missed);
	if (is_last)
		put_problem_titles(page, view);
	page_end_banner(page);
	page->out->failed = page->out->failed || bytes_failed(&text);
	bytes_done(&text);
}

static void put_missing_changes(struct page *page, const struct drill *drill)
{
	if (!drill_find_missing_change(drill))
		return;
	page_put(page, PAGE_HEADING, "Trials that made fewer changes than the baseline");
	page_put(page, PAGE_PARAGRAPH, DRILL_MISSING_ADVICE);
	for (size_t i = 0; i < drill->n_trials; i++) {
		if (!drill_misses_change(&drill->trials[i]))
			continue;
		page_quote(page, drill->trials[i].name);
		page_say(page, ": ");
		drill_say_missing(page, &drill->trials[i]);
		page_end_block(page, PAGE_ITEM);
	}
}

static void put_results(struct page *page, const struct drill_view *view)
{
	const struct problems problems = drill_find_problems(view);

	drill_put_findings(page, &problems);
	put_missing_changes(page, view->drill);
	page_put(page, PAGE_HEADING, "All trials");
	page_put(page, PAGE_PARAGRAPH,
	    "Each trial injects one fault and reruns the command if it fails. The drill "
	    "then compares the users, keys, and clusters with those from the baseline.");
	drill_put_grid(page, &problems);
}

static void put_script(struct page *page, const struct drill_view *view)
{
	if (drill_passes(view) && view->drill->n_trials > 0)
		put_remaining_risk(page, view);
	if (view->shows_output) {
		for (size_t i = 0; i < view->drill->n_trials; i++)
			drill_put_trial(page, view, &view->drill->trials[i]);
	} else if (view->drill->n_trials > 0) {
		put_results(page, view);
	}
	page_put(page, PAGE_PARAGRAPH, DRILL_PRIVATE " " DRILL_SHARED);
	page_put(page, PAGE_PARAGRAPH, "%s", drill_protection(view->drill));
	if (view->drill->has_input)
		page_put(page, PAGE_PARAGRAPH,
		    "Every run received the same standard input. To reproduce a trial, pipe the "
		    "same input to the drill.");
}

void drill_write_page(const struct drill_view *view, struct page_medium medium, struct bytes *out)
{
	const bool is_service = view->drill->service.request != NULL;
	char date[TIME_TEXT_SIZE];
	struct page page;
	bool is_banner_last;

	page_begin(&page, medium, "Drill", out);
	page.width = page.is_screen || is_service ? page.width : SCREEN_COLUMNS;
	/* Readers see the end of a terminal or a log. A service's passing report is short. */
	is_banner_last =
	    page.is_screen || (page.form == PAGE_TEXT && !(is_service && drill_passes(view)));
	if (!is_banner_last)
		put_banner(&page, view, false);
	if (page.form != PAGE_TEXT)
		page_put(&page, PAGE_NOTE, "%s, localhsm %s",
		    time_format(view->now, "%F %R UTC", date), view->version);
	(is_service ? drill_put_service : put_script)(&page, view);
	if (is_banner_last)
		put_banner(&page, view, true);
	page_end(&page);
}
