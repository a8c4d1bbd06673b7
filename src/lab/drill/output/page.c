/* A drill as a document: the verdict, what limits it, the grid and the findings. */
#include "lab/drill/output/private.h"

static void put_limits(struct page *page, const struct drill_view *view, size_t n_unmet)
{
	const struct drill *drill = view->drill;
	size_t n_timed_out = 0;

	for (size_t i = 0; i < drill->n_trials; i++) {
		const struct drill_trial *trial = &drill->trials[i];

		n_timed_out +=
		    trial->runs[0].timed_out || (trial->n_runs > 1 && trial->runs[1].timed_out);
	}
	if (drill->n_changes == 0)
		page_put(page, PAGE_PARAGRAPH,
		    "The command made no change that can get a fault, so none was tried.");
	if (drill->n_skipped > 0 && !view->shows_output)
		page_put(page, PAGE_PARAGRAPH,
		    "This is a sample of %zu of the %zu changes. --all tries each.",
		    drill->n_changes - drill->n_skipped, drill->n_changes);
	if (n_unmet > 0)
		page_put(page, PAGE_PARAGRAPH,
		    "%zu %s met no fault, because the command did not come to the change.",
		    COUNTED(n_unmet, "trial"));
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
