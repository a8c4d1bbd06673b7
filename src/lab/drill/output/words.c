/* What the JSON and the documents of a drill say alike. */
#include "lab/drill/output/private.h"

#include "base/plural.h"
#include "base/quoted.h"

#include <string.h>

size_t drill_count(const struct drill *drill, enum drill_verdict verdict)
{
	size_t count = 0;

	for (size_t i = 0; i < drill->n_trials; i++)
		count += drill->trials[i].verdict == verdict;
	return count;
}

static size_t count_failed(const struct drill_view *view)
{
	size_t count = 0;

	for (size_t i = 0; i < view->drill->n_trials; i++)
		count += drill_weight(&view->drill->trials[i]) >= view->fail_on;
	return count;
}

/* How often a command polls may vary, so any read of a kind stands for all. */
static bool is_same_duty(const struct drill_change *a, const struct drill_change *b)
{
	return a && b && (a == b || (a->is_read && strcmp(a->kind, b->kind) == 0));
}

static bool opens_gap(const struct drill *drill, size_t index)
{
	const struct drill_change *change = drill->trials[index].change;

	for (size_t i = 0; i < drill->n_trials; i++) {
		if ((i < index || drill->trials[i].is_met) &&
		    is_same_duty(drill->trials[i].change, change))
			return false;
	}
	return true;
}

size_t drill_count_gaps(const struct drill *drill)
{
	size_t count = 0;

	for (size_t i = 0; i < drill->n_trials; i++)
		count += drill->trials[i].change && !drill->trials[i].is_met && opens_gap(drill, i);
	return count;
}

/* Guesses alone are evidence only for a user who has asked for one. */
static bool has_met_fault(const struct drill_view *view)
{
	for (size_t i = 0; i < view->drill->n_trials; i++) {
		const struct drill_trial *trial = &view->drill->trials[i];

		if (trial->is_met && (trial->change || view->shows_output))
			return true;
	}
	return false;
}

bool drill_passes(const struct drill_view *view)
{
	return view->fail_on == DRILL_VERDICTS || (count_failed(view) == 0 && has_met_fault(view) &&
						      drill_count_gaps(view->drill) == 0);
}

void drill_append_summary(const struct drill_view *view, struct bytes *out)
{
	const size_t n_trials = view->drill->n_trials, n_failed = count_failed(view);
	const char *separator = " (";

	if (n_trials == 0) {
		bytes_append_format(
		    out, "%s was nothing to try.", drill_passes(view) ? "There" : "Failed: there");
		return;
	}
	if (drill_passes(view))
		bytes_append_text(out, view->fail_on == DRILL_VERDICTS ? "Ran " : "Passed: ");
	else if (n_failed > 0)
		bytes_append_format(out, "Failed: %zu of ", n_failed);
	else if (!has_met_fault(view))
		bytes_append_text(out, "Failed: no fault was met in ");
	else
		bytes_append_format(out, "Failed: %zu %s met no fault in ",
		    COUNTED(drill_count_gaps(view->drill), "request"));
	bytes_append_format(out, "%zu %s", COUNTED(n_trials, "trial"));
	for (enum drill_verdict verdict = DRILL_VERDICTS; verdict-- > 0;) {
		size_t count = drill_count(view->drill, verdict);

		if (count == 0)
			continue;
		bytes_append_format(out, "%s%zu %s", separator, count, drill_verdict_name(verdict));
		separator = ", ";
	}
	bytes_append_text(out, ").");
}

void drill_append_command(const struct drill *drill, struct bytes *out)
{
	for (size_t i = 0; i < drill->n_words; i++)
		quoted_append_words(out, drill->words[i]);
}

void drill_append_repeat(
    const struct drill_view *view, const struct drill_trial *trial, struct bytes *out)
{
	bytes_append_format(out, "%s --only ", view->before_only);
	quoted_append_word(out, trial->name);
	bytes_append_format(out, " %s", view->after_only);
}

const char *drill_protection(const struct drill *drill)
{
	return drill->has_mounts ? "a mount namespace over your estate, client and directory"
				 : "no mount namespace, but refusals and redirected paths";
}

static bool lacks_lag(const struct drill *drill)
{
	bool creates = false;

	for (size_t i = 0; i < drill->n_trials; i++) {
		const struct drill_change *change = drill->trials[i].change;

		if (!change || (strcmp(change->kind, "CreateHsm") != 0 &&
				   strcmp(change->kind, "CreateCluster") != 0))
			continue;
		if (drill->trials[i].has_lagged || drill->trials[i].variant == VARIANT_AT_ONCE)
			return false;
		creates |= drill->trials[i].fault == TRIAL_KILLED;
	}
	return creates;
}

size_t drill_count_limits(const struct drill *drill)
{
	return drill->closed.count + drill->hidden.count + lacks_lag(drill);
}

void drill_append_limit(const struct drill *drill, size_t index, struct bytes *out)
{
	const size_t user = index - drill->closed.count;

	if (index < drill->closed.count)
		bytes_append_format(out,
		    "Even after a clean run, %s has no admin who can log in, so the drill did not "
		    "look for a lock-out there.",
		    drill->closed.items[index]);
	else if (user < drill->hidden.count)
		bytes_append_format(out,
		    "After a clean run, no file or output has the password of %s. The drill "
		    "presumes that the command keeps it elsewhere.",
		    drill->hidden.items[user]);
	else
		bytes_append_text(out,
		    "New HSMs and clusters were ready at once, so no second run met an unfinished "
		    "one. To try that, run 'localhsm set lag realistic' first.");
}
