/* What the JSON and the documents of a drill say alike. */
#include "lab/drill/output/private.h"

#include "base/plural.h"
#include "base/quoted.h"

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
		count += view->drill->trials[i].verdict >= view->fail_on;
	return count;
}

bool drill_passes(const struct drill_view *view)
{
	return count_failed(view) == 0;
}

void drill_append_summary(const struct drill_view *view, struct bytes *out)
{
	const size_t n_trials = view->drill->n_trials;
	const char *separator = " (";

	if (n_trials == 0) {
		bytes_append_text(out, "There was nothing to try.");
		return;
	}
	if (!drill_passes(view))
		bytes_append_format(out, "Failed: %zu of ", count_failed(view));
	else
		bytes_append_text(out, view->fail_on == DRILL_VERDICTS ? "Ran " : "Passed: ");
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
