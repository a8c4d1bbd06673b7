/* Infers why a trial went wrong from its fault, its runs, and its final state. */
#include "lab/drill/output/private.h"

#include "base/guess.h"

#include <string.h>

static enum why cause_of_guess(int guess)
{
	if (guess == GUESS_CLI_EXIT_STATUS)
		return WHY_EXIT_STATUS;
	if (guess == GUESS_REFUSAL_TEXTS || guess == GUESS_API_MESSAGE ||
	    guess == GUESS_NO_KEY_MATCHES)
		return WHY_WORDING;
	return guess == GUESS_LIST_ORDER ? WHY_ORDER : WHY_GUESS;
}

static const struct drill_difference *find_doubled(const struct drill_trial *trial)
{
	for (size_t i = 0; i < trial->differences.count; i++) {
		if (trial->differences.items[i].harm == HARM_DOUBLED)
			return &trial->differences.items[i];
	}
	return NULL;
}

static bool has_single_copy(const struct drill_trial *trial)
{
	for (size_t i = 0; i < trial->differences.count; i++) {
		const struct drill_difference *found = &trial->differences.items[i];

		if (found->thing == THING_KEY && found->holders == 1 && found->hsms > 1)
			return true;
	}
	return false;
}

static bool has_disagreement(const struct drill_trial *trial)
{
	for (size_t i = 0; i < trial->differences.count; i++) {
		const struct drill_difference *found = &trial->differences.items[i];

		if (found->kind == END_INCONSISTENT || found->holders < found->hsms)
			return true;
	}
	return false;
}

/* Determines the cause when the final state is wrong, but no resource was lost or duplicated. */
static enum why cause_of_difference(const struct drill_trial *trial)
{
	if (has_single_copy(trial))
		return WHY_SINGLE_COPY;
	if (trial->verdict == DRILL_STUCK)
		return drill_is_harmed(trial) ? WHY_GAP : WHY_SECOND_RUN;
	if (has_disagreement(trial))
		return WHY_COVERAGE;
	if (trial->n_runs == 1)
		return WHY_IGNORED;
	return trial->differences.items->kind == END_LEFT_OVER ? WHY_LEFT_OVER : WHY_SKIPPED;
}

static enum why cause_of(const struct drill_trial *trial)
{
	const struct drill_difference *worst =
	    trial->differences.count > 0 ? trial->differences.items : NULL;
	/* Blame the changed conditions only if the result is worse than in the original trial. */
	const bool is_worse = drill_weight(trial) > trial->plain_weight;

	if (trial->guess >= 0 && (is_worse || !trial->change))
		return cause_of_guess(trial->guess);
	if (!trial->is_met)
		return WHY_UNMET;
	if (drill_is_endless(trial))
		return WHY_ENDLESS;
	if (worst && worst->kind == END_LOCKED_OUT)
		return WHY_PASSWORD;
	if (trial->variant == VARIANT_AT_ONCE && is_worse)
		return WHY_LAG;
	if (worst && worst->thing == THING_FILE)
		return WHY_OUTPUT;
	if (!worst)
		return trial->verdict == DRILL_STUCK ? WHY_SECOND_RUN : WHY_NO_RETRY;
	if (trial->change->is_read && (trial->has_gone_on || trial->n_runs == 1))
		return strcmp(trial->change->kind, DRILL_WRAP) == 0 ? WHY_IGNORED : WHY_READ;
	if (worst->kind == END_LOST)
		return WHY_DELETED;
	return find_doubled(trial) ? WHY_DOUBLED : cause_of_difference(trial);
}

struct cause_key drill_cause(const struct drill_trial *trial)
{
	struct cause_key key = {cause_of(trial), THING_OTHER, -1};
	const struct drill_difference *doubled = find_doubled(trial);

	if (key.cause == WHY_GUESS || key.cause == WHY_WORDING)
		key.guess = trial->guess;
	else if (key.cause == WHY_DOUBLED && doubled)
		key.thing = doubled->thing;
	else if (key.cause == WHY_COVERAGE)
		key.thing = trial->differences.items->thing;
	return key;
}

bool drill_depends_on_guess(const struct drill_view *view, const struct drill_trial *trial)
{
	/*
	 * With --only, the original trial didn't run, so we can't tell whether the changed
	 * assumption caused the failure.
	 */
	if (view->shows_output && trial->change)
		return false;
	return trial->guess >= 0 && drill_weight(trial) > trial->plain_weight;
}

static bool is_finding(const struct drill_view *view, const struct drill_trial *trial)
{
	return trial->verdict >= (view->fail_on == DRILL_RECOVERED ? DRILL_RECOVERED : DRILL_STUCK);
}

bool drill_is_alike(
    const struct drill_view *view, const struct drill_trial *lead, const struct drill_trial *trial)
{
	struct cause_key a, b;

	if (!is_finding(view, trial))
		return false;
	a = drill_cause(lead);
	b = drill_cause(trial);
	return a.cause == b.cause && a.thing == b.thing && a.guess == b.guess;
}

bool drill_leads_finding(const struct drill_view *view, const struct drill_trial *trial)
{
	const struct drill *drill = view->drill;
	const enum drill_verdict weight = drill_weight(trial);

	if (!is_finding(view, trial))
		return false;
	for (const struct drill_trial *other = drill->trials;
	     other < drill->trials + drill->n_trials; other++) {
		const enum drill_verdict others = drill_weight(other);

		if ((others > weight || (others == weight && other < trial)) &&
		    drill_is_alike(view, trial, other))
			return false;
	}
	return true;
}
