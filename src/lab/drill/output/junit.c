/* Writes the results of 'localhsm drill' as JUnit XML. */
#include "lab/drill/output/private.h"

#include "lab/document/junit.h"

#include <string.h>

static void add_trial(
    struct junit *junit, const struct problems *problems, const struct drill_trial *trial)
{
	const struct drill_view *view = problems->view;
	const bool is_missed = trial->change && !trial->was_injected;

	bytes_append_text(&junit->name, trial->name);
	junit->milliseconds = trial->milliseconds;
	if (trial->verdict != DRILL_SAME || is_missed || drill_misses_change(trial) ||
	    trial == scenario_find_lockout(view->drill))
		drill_append_finding(problems, trial, &junit->message, &junit->detail);
	if (drill_severity(trial) >= view->fail_on)
		junit_add(junit, JUNIT_FAILED);
	else
		junit_add(junit, is_missed ? JUNIT_SKIPPED : JUNIT_PASSED);
}

static const char *suite_of(const struct drill_trial *trial)
{
	if (drill_is_repetition(trial))
		return "repetitions";
	if (trial->scenario.kind != SCENARIO_NONE)
		return "scenarios";
	if (trial->variant == VARIANT_LAG)
		return DRILL_WAITS;
	return trial->change ? "faults" : "guesses";
}

void drill_write_junit(const struct drill_view *view, struct bytes *out)
{
	const struct drill *drill = view->drill;
	const struct problems problems = drill_find_problems(view);
	struct bytes summary = BYTES_INIT;
	struct junit junit;

	junit_begin(&junit, "drill", view->milliseconds);
	for (size_t i = 0; i < drill->n_trials; i++) {
		const struct drill_trial *trial = &drill->trials[i];

		if (i == 0 || strcmp(suite_of(trial), suite_of(trial - 1)) != 0)
			junit_suite(&junit, suite_of(trial));
		add_trial(&junit, &problems, trial);
	}
	if (drill->has_untested_waits)
		junit_add_alone(&junit, DRILL_WAITS, DRILL_WAITS_UNTESTED, JUNIT_SKIPPED);
	junit_suite(&junit, "originals");
	for (size_t i = 0; i < drill->change_warnings.count; i++) {
		bytes_append_text(&junit.name, "changed originals");
		bytes_append_text(&junit.message, drill->change_warnings.items[i]);
		junit_add(&junit, JUNIT_SKIPPED);
	}
	for (size_t i = 0; i < drill->home_warnings.count; i++) {
		bytes_append_text(&junit.name, "unprotected home directory");
		bytes_append_text(&junit.message, drill->home_warnings.items[i]);
		junit_add(&junit, JUNIT_SKIPPED);
	}
	drill_append_summary(view, &summary);
	if (drill->is_interrupted) {
		junit_add_alone(&junit, "verdict", bytes_text(&summary), JUNIT_FAILED);
	} else if (drill_passes(view) && drill->n_trials > 0) {
		bytes_append_char(&summary, ' ');
		drill_append_untested(drill, &summary);
	}
	junit_end(&junit, drill_passes(view), bytes_text(&summary), out);
	out->failed = out->failed || summary.failed;
	bytes_done(&summary);
}
