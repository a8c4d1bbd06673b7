/*
 * Infers why a trial failed, based on the injected fault, the command's behavior, and the final
 * state of the estate.
 */
#include "lab/drill/output/private.h"

#include "base/array.h"
#include "base/guess.h"

#include <stdlib.h>
#include <string.h>

static enum problem_kind cause_of_guess(const struct drill_trial *trial)
{
	const int guess = trial->guess;

	if (guess == GUESS_PKCS11_LOGIN_AFTER_OUTAGE && trial->lapse.reason == REASON_NO_RECOVERY)
		return PROBLEM_LOGIN_SURVIVES;
	if (guess == GUESS_KMS_CONSISTENCY)
		return PROBLEM_KMS_CONSISTENCY;
	if (guess == GUESS_PKCS11_TOKEN_LABEL)
		return PROBLEM_TOKEN_LABEL;
	if (trial->library != USES_NO_LIBRARY && guess != GUESS_CLI_EXIT_STATUS)
		return PROBLEM_LIBRARY_GUESS;
	if (guess == GUESS_CLI_EXIT_STATUS)
		return PROBLEM_EXIT_STATUS;
	if (guess == GUESS_REFUSAL_TEXTS || guess == GUESS_API_MESSAGE ||
	    guess == GUESS_NO_KEY_MATCHES)
		return PROBLEM_WORDING;
	return guess == GUESS_LIST_ORDER ? PROBLEM_ORDER : PROBLEM_GUESS;
}

static const struct drill_difference *find_duplicate(const struct drill_trial *trial)
{
	for (size_t i = 0; i < trial->differences.count; i++) {
		if (trial->differences.items[i].damage == DAMAGE_DUPLICATE)
			return &trial->differences.items[i];
	}
	return NULL;
}

const struct drill_step *drill_find_blamed(const struct drill_trial *trial)
{
	for (size_t i = 0; i < trial->n_steps; i++) {
		if (trial->steps[i].blame != BLAME_NONE)
			return &trial->steps[i];
	}
	return NULL;
}

static bool has_single_copy(const struct drill_trial *trial)
{
	for (size_t i = 0; i < trial->differences.count; i++) {
		const struct drill_difference *found = &trial->differences.items[i];

		if (found->resource == RESOURCE_KEY && found->holders == 1 && found->hsms > 1)
			return true;
	}
	return false;
}

/* Returns true if the HSMs disagree about such a resource. RESOURCE_OTHER matches every type. */
static bool has_inconsistency(const struct drill_trial *trial, enum drill_resource resource)
{
	for (size_t i = 0; i < trial->differences.count; i++) {
		const struct drill_difference *found = &trial->differences.items[i];

		if ((resource == RESOURCE_OTHER || found->resource == resource) &&
		    (found->kind == DIFF_INCONSISTENT || found->holders < found->hsms))
			return true;
	}
	return false;
}

/* Returns true if the fault let a change report success without reaching every HSM. */
static bool was_partial_success(const struct drill_trial *trial)
{
	return trial->n_runs == 1 && !trial->change->is_read &&
	       (trial->fault == TRIAL_LOST_WRITE || trial->fault == TRIAL_UNREACHABLE);
}

/*
 * Determines why a trial ended in the wrong state. The caller has already ruled out lost key
 * material, and duplicates that a retry created.
 */
static enum problem_kind cause_of_difference(const struct drill_trial *trial)
{
	if (has_single_copy(trial))
		return PROBLEM_SINGLE_COPY;
	if (trial->verdict == DRILL_STUCK && drill_find_blamed(trial))
		return PROBLEM_GAP;
	/* Users are never synchronized, so a rerun must repeat a partial change, not skip it. */
	if (trial->verdict == DRILL_STUCK && !has_inconsistency(trial, RESOURCE_USER))
		return PROBLEM_SECOND_RUN;
	if (has_inconsistency(trial, RESOURCE_OTHER))
		return PROBLEM_COVERAGE;
	if (trial->n_runs == 1)
		return was_partial_success(trial) ? PROBLEM_COVERAGE : PROBLEM_IGNORED;
	return trial->differences.items->kind == DIFF_LEFT_OVER ? PROBLEM_LEFT_OVER
								: PROBLEM_SKIPPED;
}

static enum problem_kind cause_with_right_state(const struct drill_trial *trial)
{
	const bool is_call = trial->change && trial->change->is_from_library;

	if (trial->lapse.reason == REASON_IGNORED_ERROR)
		return is_call ? PROBLEM_IGNORED_CALL : PROBLEM_IGNORED_COMMAND;
	if (trial->verdict == DRILL_STUCK)
		return PROBLEM_SECOND_RUN;
	return is_call ? PROBLEM_NO_CALL_RETRY : PROBLEM_NO_RETRY;
}

static enum problem_kind cause_in_scenario(const struct drill_trial *trial, bool is_worse)
{
	if (trial->scenario.kind == SCENARIO_LOAD)
		return PROBLEM_LOAD;
	if (trial->verdict != DRILL_STUCK)
		return PROBLEM_INTERRUPTED;
	if (trial->scenario.facts.closing_port != 0 && trial->scenario.facts.n_exits > 0)
		return PROBLEM_CLOSING_PORT;
	if (trial->lapse.lacks_login)
		return PROBLEM_NO_LOGIN;
	if (trial->guess >= 0 && is_worse)
		return PROBLEM_LOGIN_SURVIVES;
	if (trial->scenario.kind == SCENARIO_START_IN_OUTAGE)
		return PROBLEM_START_IN_OUTAGE;
	return trial->scenario.kind == SCENARIO_REPLACE ? PROBLEM_REPLACE : PROBLEM_NO_RECOVERY;
}

static enum problem_kind cause_of(const struct drill_trial *trial)
{
	const struct drill_difference *worst =
	    trial->differences.count > 0 ? trial->differences.items : NULL;
	const struct drill_step *blamed = drill_find_blamed(trial);
	/*
	 * Some trials repeat an earlier trial with one condition changed, such as a guess. We blame
	 * the changed condition only if the result is worse than that of the earlier trial.
	 */
	const bool is_worse = drill_severity(trial) > trial->original_severity;

	if (trial->scenario.kind != SCENARIO_NONE)
		return cause_in_scenario(trial, is_worse);
	if (trial->variant == VARIANT_LAG)
		return PROBLEM_MISSING_WAIT;
	if (trial->guess >= 0 && (is_worse || !trial->change))
		return cause_of_guess(trial);
	if (!trial->was_injected)
		return PROBLEM_NOT_INJECTED;
	if (trial->lapse.reason == REASON_NO_RECOVERY && trial->verdict != DRILL_LOST)
		return trial->lapse.lacks_login ? PROBLEM_NO_LOGIN : PROBLEM_NO_RECOVERY;
	if (drill_has_timeout(trial))
		return PROBLEM_TIMEOUT;
	if (worst && worst->kind == DIFF_LOCKED_OUT)
		return PROBLEM_PASSWORD;
	if (trial->variant == VARIANT_AT_ONCE && is_worse)
		return PROBLEM_LAG;
	if (worst && worst->resource == RESOURCE_FILE)
		return PROBLEM_OUTPUT;
	if (!worst)
		return cause_with_right_state(trial);
	if (trial->change->is_read && (trial->continued_after_fault || trial->n_runs == 1))
		return trial->change->is_operation ? PROBLEM_IGNORED : PROBLEM_READ;
	if (worst->kind == DIFF_LOST)
		return trial->lacks_copy ? PROBLEM_NOT_COPIED : PROBLEM_DELETED;
	if (blamed && was_partial_success(trial) && strcmp(blamed->command, trial->command) != 0)
		return PROBLEM_COVERAGE;
	/* Without a second attempt at the failed request, no retry caused the duplicate. */
	if (blamed && trial->n_runs == 1 && trial->variant != VARIANT_RERUN &&
	    strcmp(blamed->kind, trial->change->kind) != 0)
		return cause_of_difference(trial);
	return find_duplicate(trial) ? PROBLEM_DUPLICATE : cause_of_difference(trial);
}

struct cause_key drill_cause(const struct drill_trial *trial)
{
	struct cause_key key = {cause_of(trial), RESOURCE_OTHER, -1};
	const struct drill_difference *duplicate = find_duplicate(trial);

	if (key.cause == PROBLEM_GUESS || key.cause == PROBLEM_WORDING ||
	    key.cause == PROBLEM_LIBRARY_GUESS)
		key.guess = trial->guess;
	else if (key.cause == PROBLEM_DUPLICATE && duplicate)
		key.resource = duplicate->resource;
	else if (key.cause == PROBLEM_COVERAGE && has_inconsistency(trial, RESOURCE_USER))
		key.resource = RESOURCE_USER;
	else if (key.cause == PROBLEM_COVERAGE)
		key.resource = trial->differences.items->resource;
	return key;
}

const char *drill_likely_cause(const struct drill_trial *trial)
{
	return cause_of(trial) <= PROBLEM_NOT_INJECTED ? drill_advice(trial)->title : NULL;
}

const char *drill_headline(const struct drill_trial *trial)
{
	const struct drill_difference *damage = drill_find_damage(trial);
	const struct drill_step *blamed = drill_find_blamed(trial);

	if (trial->verdict == DRILL_LOST)
		return blamed && blamed->run > (trial->variant == VARIANT_RERUN ? 0 : 1)
			   ? "A rerun deletes the only copy of a key"
			   : "The command destroys the only copy of a key";
	if (!drill_likely_cause(trial))
		return drill_advice(trial)->title;
	if (trial->lapse.reason == REASON_NO_RECOVERY)
		return "The application doesn't recover from a temporary failure";
	if (drill_has_timeout(trial))
		return "The command doesn't finish";
	if (damage && damage->kind == DIFF_LOCKED_OUT)
		return "A password is lost";
	if (damage)
		return damage->damage == DAMAGE_DUPLICATE
			   ? "The command creates a duplicate resource"
			   : "The command leaves a resource deleted or unusable";
	if (trial->verdict != DRILL_SILENT)
		return trial->verdict == DRILL_STUCK ? "The command and its rerun both fail"
						     : "The command has to be rerun";
	return trial->differences.count > 0
		   ? "The command reports success, but its result is wrong"
		   : "The command reports success after it skips an operation";
}

bool drill_depends_on_guess(const struct drill_view *view, const struct drill_trial *trial)
{
	/*
	 * A trial can both inject a fault and reverse a guess. To blame the guess, we need to
	 * compare with a trial that injects only the fault. That comparison isn't possible if the
	 * user ran a single trial with --only.
	 */
	if (view->shows_output && trial->change)
		return false;
	return trial->guess >= 0 && drill_severity(trial) > trial->original_severity;
}

static bool is_finding(const struct drill_view *view, const struct drill_trial *trial)
{
	return drill_severity(trial) >=
	       (view->fail_on == DRILL_RECOVERED ? DRILL_RECOVERED : DRILL_STUCK);
}

bool drill_is_in_finding(
    const struct drill_view *view, const struct drill_trial *lead, const struct drill_trial *trial)
{
	struct cause_key a, b;

	if (!is_finding(view, trial))
		return false;
	a = drill_cause(lead);
	b = drill_cause(trial);
	return a.cause == b.cause && a.resource == b.resource && a.guess == b.guess &&
	       strcmp(drill_headline(lead), drill_headline(trial)) == 0;
}

int drill_named_guess(const struct drill_trial *lead)
{
	return cause_of(lead) == PROBLEM_NO_LOGIN ? GUESS_PKCS11_LOGIN_AFTER_OUTAGE : lead->guess;
}

size_t drill_problem_number(const struct problems *problems, const struct drill_trial *trial)
{
	for (size_t i = 0; i < problems->count; i++) {
		if (drill_is_in_finding(problems->view, problems->leads[i], trial))
			return i + 1;
	}
	return 0;
}

static int compare_leads(const void *left, const void *right, void *context)
{
	const struct drill_view *view = ((const struct problems *)context)->view;
	const struct drill_trial *a = *(const struct drill_trial *const *)left;
	const struct drill_trial *b = *(const struct drill_trial *const *)right;
	int order = COMPARE(drill_depends_on_guess(view, a), drill_depends_on_guess(view, b));

	if (order == 0)
		order = COMPARE(drill_severity(b), drill_severity(a));
	return order != 0 ? order : COMPARE(a, b);
}

struct problems drill_find_problems(const struct drill_view *view)
{
	struct problems problems = {.view = view};

	for (size_t i = 0; i < view->drill->n_trials; i++) {
		const struct drill_trial *trial = &view->drill->trials[i];
		const size_t number = drill_problem_number(&problems, trial);

		if (number == 0 && is_finding(view, trial) && problems.count < PROBLEMS_MAX)
			problems.leads[problems.count++] = trial;
		else if (number > 0 &&
			 drill_severity(trial) > drill_severity(problems.leads[number - 1]))
			problems.leads[number - 1] = trial;
	}
	qsort_r((void *)problems.leads, problems.count, sizeof(const struct drill_trial *),
	    compare_leads, &problems);
	return problems;
}
