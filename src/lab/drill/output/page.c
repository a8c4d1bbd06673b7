/* A drill as a document: the verdict, what limits it, the grid and the findings. */
#include "lab/drill/output/private.h"

#define VARYING_MAX 3
#define UNTRIED_MAX 3

static void put_sample(struct page *page, const struct drill *drill)
{
	page_say(page, "This is a sample of ");
	if (drill->n_skipped > 0)
		page_say(page, "%zu of the %zu changes%s", drill->n_changes - drill->n_skipped,
		    drill->n_changes, drill->n_skipped_reads > 0 ? ", and of " : "");
	if (drill->n_skipped_reads > 0)
		page_say(page, "%zu of the %zu reads", drill->n_reads - drill->n_skipped_reads,
		    drill->n_reads);
	page_put(page, PAGE_PARAGRAPH, ". --all tries each.");
}

static void put_varying(struct page *page, const struct drill *drill)
{
	page_say(page, "These names vary from run to run, which is allowed for: ");
	for (size_t i = 0; i < drill->n_varying && i < VARYING_MAX; i++) {
		page_say(page, "%s", i > 0 ? ", " : "");
		page_quote(page, drill->varying[i]);
	}
	page_put(page, PAGE_PARAGRAPH, "%s.", and_more(drill->n_varying, VARYING_MAX).text);
}

static void put_untried(struct page *page, const struct drill *drill)
{
	const size_t count = drill_count_limits(drill);
	struct bytes text = BYTES_INIT;

	for (size_t i = 0; i < count; i++) {
		if (i >= UNTRIED_MAX && i < count - 1)
			continue;
		bytes_clear(&text);
		drill_append_limit(drill, i, &text);
		page_put(page, PAGE_PARAGRAPH, "%s", bytes_text(&text));
	}
	if (count > UNTRIED_MAX + 1)
		page_put(page, PAGE_PARAGRAPH, "The JSON has %zu more such limits.",
		    count - UNTRIED_MAX - 1);
	page->out->failed = page->out->failed || bytes_failed(&text);
	bytes_done(&text);
}

static void put_limits(struct page *page, const struct drill_view *view, size_t n_unmet)
{
	const struct drill *drill = view->drill;
	size_t n_timed_out = 0;

	for (size_t i = 0; i < drill->n_trials; i++)
		n_timed_out += drill_is_endless(&drill->trials[i]);
	if (drill->n_changes == 0 && drill->n_reads == 0)
		page_put(page, PAGE_PARAGRAPH,
		    "The command made no change or read that can get a fault. Check that it comes "
		    "to "
		    "its work.");
	else if (drill->n_changes == 0)
		page_put(page, PAGE_PARAGRAPH,
		    "The command made no change, so only its reads were tried.");
	if (drill->has_stopped)
		page_put(page, PAGE_PARAGRAPH, "--fail-fast ended the drill at the first failure.");
	else if (drill->n_skipped + drill->n_skipped_reads > 0 && !view->shows_output)
		put_sample(page, drill);
	if (drill->n_varying > 0)
		put_varying(page, drill);
	put_untried(page, drill);
	if (n_unmet > 0)
		page_put(page, PAGE_PARAGRAPH,
		    "%zu %s met no fault, because the command did not come to the request.%s",
		    COUNTED(n_unmet, "trial"),
		    drill_count_gaps(drill) > 0
			? " Check that it keeps no state outside its directory."
			: "");
	if (n_timed_out > 0)
		page_put(page, PAGE_PARAGRAPH,
		    "The limit of %u s, or of 64 MB of output, ended a run in %zu %s.",
		    drill->limit_seconds, COUNTED(n_timed_out, "trial"));
	if (drill_passes(view) && view->fail_on != DRILL_VERDICTS &&
	    drill_count(drill, DRILL_STUCK) > 0)
		page_put(page, PAGE_PARAGRAPH, "With --fail-on stuck, this drill would fail.");
}

static void put_banner(struct page *page, const struct drill_view *view)
{
	const struct drill *drill = view->drill;
	struct bytes text = BYTES_INIT;
	size_t n_unmet = 0, n_findings = 0;
	enum page_tone tone = PAGE_GOOD;

	for (size_t i = 0; i < drill->n_trials; i++) {
		n_unmet += drill->trials[i].change && !drill->trials[i].is_met;
		n_findings += drill->trials[i].verdict >= DRILL_STUCK;
	}
	if (!drill_passes(view))
		tone = PAGE_BAD;
	else if (n_unmet > 0 || n_findings > 0 || drill->n_trials == 0)
		tone = PAGE_WARNING;
	drill_append_summary(view, &text);
	page_say(page, "%s", bytes_text(&text));
	page_banner(page, tone);
	bytes_clear(&text);
	drill_append_command(drill, &text);
	page_say(page, "The command: ");
	page_quote(page, bytes_text(&text));
	page->out->failed = page->out->failed || bytes_failed(&text);
	bytes_done(&text);
	page_end_block(page, PAGE_PARAGRAPH);
	put_limits(page, view, n_unmet);
	page_end_banner(page);
}

void drill_write_page(const struct drill_view *view, struct page_medium medium, struct bytes *out)
{
	struct page page;

	page_begin(&page, medium, "Drill", out);
	page.width = page.is_screen ? page.width : SCREEN_COLUMNS;
	if (!page.is_screen)
		put_banner(&page, view);
	if (view->shows_output) {
		for (size_t i = 0; i < view->drill->n_trials; i++)
			drill_put_trial(&page, view, &view->drill->trials[i]);
	} else {
		drill_put_grid(&page, view->drill);
		drill_put_findings(&page, view);
	}
	page_put(&page, PAGE_PARAGRAPH, "Protection: %s.", drill_protection(view->drill));
	page_put(&page, PAGE_PARAGRAPH, DRILL_SHARED "%s",
	    view->drill->has_input ? " Each got the same input: give it again to repeat one." : "");
	if (page.is_screen)
		put_banner(&page, view);
	page_end(&page);
}
