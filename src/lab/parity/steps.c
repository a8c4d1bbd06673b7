/*
 * Compares how localhsm and a real cluster responded to one step of the probe script, and
 * classifies the difference.
 */
#include "lab/parity/private.h"

#include "base/text.h"

const struct verdict_strings parity_verdicts[VERDICTS] = {
    [NOT_COMPARED] = {"not compared", "Steps that weren't compared"},
    [LENIENT] = {"lenient", "Steps that succeeded only in localhsm",
	"These commands succeeded in localhsm but failed on the real cluster, so localhsm is too "
	"lenient. A script that uses them can pass its tests in localhsm and then fail on a real "
	"cluster.",
	"This step succeeded in localhsm, but failed on the real cluster"},
    [TOO_STRICT] = {"too strict", "Steps that failed only in localhsm",
	"These commands failed in localhsm but succeeded on the real cluster, so localhsm is too "
	"strict. A script that works on a real cluster can fail in localhsm.",
	"This step failed in localhsm, but succeeded on the real cluster"},
    [FIELDS] = {"fields", "Steps with different output fields",
	"These commands succeeded on both clusters, but the two clusters returned different fields "
	"or values. This matters if your scripts read those fields.",
	"For this step, localhsm and the real cluster returned different fields or values"},
    [WORDING] = {"wording", "Steps with different error messages",
	"These commands failed on both clusters, but with different error messages. This matters "
	"if your scripts parse error messages.",
	"For this step, localhsm and the real cluster returned different error messages"},
    [SAME] = {"same"},
};

const struct skip_strings parity_skip_reasons[SKIP_REASONS] = {
    [SKIP_NOT_RECORDED] = {"not recorded",
	"The following steps have no results from the real cluster"},
    [SKIP_UNKNOWN] = {"unknown to this version", "The following steps ran on the real cluster, but "
						 "aren't in this version of the probe script"},
    [SKIP_CHANGED] = {"changed since the recording",
	"These steps can't be compared, because the probe script ran different commands on the "
	"real cluster than it runs now"},
    [SKIP_TIMED_OUT] = {"timed out", "These steps timed out on at least one cluster"},
    [SKIP_DIVERGED] = {"needs a step with another outcome",
	"These steps can't be compared, because a prerequisite step succeeded on one cluster but "
	"failed on the other"},
    [SKIP_BLOCKED] = {"blocked",
	"The probe script skipped these steps on one cluster, because a prerequisite step failed"},
    [SKIP_BLOCKED_BOTH] = {"blocked on both sides",
	"The probe script skipped these steps on both the real cluster and the simulated cluster, "
	"because a prerequisite step failed"},
};

/*
 * Returns true if the named test step, or a step that it depends on, succeeded on only one of the
 * two compared systems (localhsm and the real cluster). 'name' is 'len' bytes long, and doesn't
 * have to be NUL-terminated.
 */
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

/*
 * Returns true if the key listings from localhsm and the real cluster differ because an earlier
 * test step failed to create a key on one of them. We can identify that step because its name is
 * part of the key's label.
 */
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
	return json_bool(json_member(step->records[LOCAL], flag)) +
	       json_bool(json_member(step->records[RECORDED], flag));
}

static enum skip_reason find_reason(const struct step *step)
{
	const struct json *local = step->records[LOCAL], *recorded = step->records[RECORDED];

	if (!local || !recorded)
		return local ? SKIP_NOT_RECORDED : SKIP_UNKNOWN;
	if (strcmp(json_text(local, "words"), json_text(recorded, "words")) != 0)
		return SKIP_CHANGED;
	if (count_sides(step, "timeout") > 0)
		return SKIP_TIMED_OUT;
	if (step->has_diverged)
		return SKIP_DIVERGED;
	if (count_sides(step, "blocked") > 0)
		return count_sides(step, "blocked") == SIDES ? SKIP_BLOCKED_BOTH : SKIP_BLOCKED;
	return SKIP_NONE;
}

static enum verdict find_verdict(struct parity_comparison *comparison, struct step *step)
{
	struct response *local = &step->responses[LOCAL], *recorded = &step->responses[RECORDED];

	parity_mask(comparison, LOCAL, &local->text);
	parity_mask(comparison, RECORDED, &recorded->text);
	if (step->has_diverged)
		return local->kind == KIND_SUCCESS ? LENIENT : TOO_STRICT;
	if (local->kind != recorded->kind ||
	    strcmp(bytes_text(&local->text), bytes_text(&recorded->text)) != 0)
		return WORDING;
	if (local->kind == KIND_SUCCESS)
		parity_compare_fields(comparison, step);
	if (lists_diverged_key(comparison, step)) {
		step->reason = SKIP_DIVERGED;
		return NOT_COMPARED;
	}
	return json_count(step->differences) > 0 ? FIELDS : SAME;
}

void parity_compare_step(
    struct parity_comparison *comparison, struct step *step, bool is_self_check)
{
	struct response *local = &step->responses[LOCAL], *recorded = &step->responses[RECORDED];
	const struct json *need = json_first(json_member(step->records[LOCAL], "needs"));

	for (; json_string(need); need = json_next(need))
		step->has_diverged |=
		    has_diverged(comparison, json_string(need), strlen(json_string(need)));
	step->reason = find_reason(step);
	if (!step->records[LOCAL] || !step->records[RECORDED] || count_sides(step, "blocked") > 0)
		return;
	parity_read_response(local, step->records[LOCAL]);
	parity_read_response(recorded, step->records[RECORDED]);
	step->has_diverged |= (local->kind == KIND_SUCCESS) != (recorded->kind == KIND_SUCCESS);
	step->verdict = step->reason != SKIP_NONE ? NOT_COMPARED : find_verdict(comparison, step);
	if (step->verdict == NOT_COMPARED)
		return;
	step->has_statuses =
	    local->kind == recorded->kind && local->status >= 0 && recorded->status >= 0;
	parity_find_new_line(bytes_text(&recorded->other_output), step->records[LOCAL],
	    is_self_check, &step->extra_output);
	comparison->failed |=
	    bytes_failed(&recorded->other_output) || bytes_failed(&step->extra_output);
}
