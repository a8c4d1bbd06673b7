/* Gives a step its verdict. */
#include "lab/parity/private.h"

#include "base/text.h"

#define NEEDS_DIVERGED "needs a step with another outcome"

const struct verdict_words parity_verdicts[VERDICTS] = {
    [NOT_COMPARED] = {"not compared", "Not compared"},
    [LENIENT] = {"lenient", "Lenient: passes here and fails there"},
    [TOO_STRICT] = {"too strict", "Too strict: fails here and passes there"},
    [FIELDS] = {"fields", "Fields: both pass, with other members or values"},
    [WORDING] = {"wording", "Wording: both refuse, in other words"},
    [SAME] = {"same", NULL},
};

/* The name is the first len bytes. */
static bool has_diverged(const struct parity_comparison *comparison, const char *name, size_t len)
{
	for (size_t i = 0; i < comparison->n_steps; i++) {
		const struct step *step = &comparison->steps[i];

		if (step->has_diverged && strlen(step->name) == len &&
		    starts_with(name, step->name))
			return true;
	}
	return false;
}

/* A list needs each step that has made one of its keys. The probe labels a key after its step. */
static bool lists_diverged_key(const struct parity_comparison *comparison, const struct step *step)
{
	static const char prefix[] = "[lhprobe-";

	for (const struct json *each = json_first(step->differences); each;
	     each = json_next(each)) {
		const char *name = strstr(json_text(each, "path"), prefix), *end;

		if (!name)
			continue;
		name += strlen(prefix);
		end = strstr(name, "-public]");
		if (has_diverged(comparison, name, strcspn(name, "]")) ||
		    (end && has_diverged(comparison, name, (size_t)(end - name))))
			return true;
	}
	return false;
}

static int count_sides(const struct step *step, const char *flag)
{
	return json_bool(json_member(step->records[HERE], flag)) +
	       json_bool(json_member(step->records[THERE], flag));
}

/* Why a step cannot be compared; NULL if it can. */
static const char *find_reason(const struct step *step)
{
	const struct json *here = step->records[HERE], *there = step->records[THERE];

	if (!here || !there)
		return here ? "not recorded" : "unknown to this version";
	if (strcmp(json_text(here, "words"), json_text(there, "words")) != 0)
		return "changed since the recording";
	if (count_sides(step, "timeout") > 0)
		return "timed out";
	if (step->has_diverged)
		return NEEDS_DIVERGED;
	if (count_sides(step, "blocked") > 0)
		return count_sides(step, "blocked") == SIDES ? "blocked on both sides" : "blocked";
	return NULL;
}

static enum verdict find_verdict(struct parity_comparison *comparison, struct step *step)
{
	struct answer *here = &step->answers[HERE], *there = &step->answers[THERE];

	parity_mask(comparison, HERE, &here->text);
	parity_mask(comparison, THERE, &there->text);
	if (step->has_diverged)
		return here->kind == KIND_SUCCESS ? LENIENT : TOO_STRICT;
	if (here->kind != there->kind ||
	    strcmp(bytes_text(&here->text), bytes_text(&there->text)) != 0)
		return WORDING;
	if (here->kind == KIND_SUCCESS)
		parity_compare_fields(comparison, step);
	if (lists_diverged_key(comparison, step)) {
		step->reason = NEEDS_DIVERGED;
		return NOT_COMPARED;
	}
	return json_count(step->differences) > 0 ? FIELDS : SAME;
}

void parity_compare_step(
    struct parity_comparison *comparison, struct step *step, bool is_self_check)
{
	struct answer *here = &step->answers[HERE], *there = &step->answers[THERE];
	const struct json *need = json_first(json_member(step->records[HERE], "needs"));

	for (; json_string(need); need = json_next(need))
		step->has_diverged |=
		    has_diverged(comparison, json_string(need), strlen(json_string(need)));
	step->reason = find_reason(step);
	if (!step->records[HERE] || !step->records[THERE] || count_sides(step, "blocked") > 0)
		return;
	parity_read_answer(here, step->records[HERE]);
	parity_read_answer(there, step->records[THERE]);
	step->has_diverged |= (here->kind == KIND_SUCCESS) != (there->kind == KIND_SUCCESS);
	step->verdict = step->reason ? NOT_COMPARED : find_verdict(comparison, step);
	if (step->verdict == NOT_COMPARED)
		return;
	step->has_statuses = here->kind == there->kind && here->status >= 0 && there->status >= 0;
	parity_find_new_line(
	    bytes_text(&there->around), step->records[HERE], is_self_check, &step->extra_output);
	comparison->failed |= bytes_failed(&there->around) || bytes_failed(&step->extra_output);
}
