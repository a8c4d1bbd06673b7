/*
 * Executes one trial. Each trial runs in a worker process, which passes the result back to its
 * parent through a file.
 */
#include "lab/drill/private.h"

#include "base/files.h"
#include "base/guess.h"
#include "base/scratch.h"
#include "base/time.h"
#include "lab/drill/checks.h"
#include "lab/drill/isolation.h"
#include "lab/run.h"
#include "localhsm/estate.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

/*
 * The simulated time that we allow for background operations to finish. It is enough to add or
 * replace HSMs, synchronize keys, or migrate a small cluster.
 */
#define CATCH_UP_MINUTES (6 * 60)
#define RESULT_MAX ((size_t)256 << 20)

const char *trial_path(
    const struct setup *setup, size_t number, const char *name, char path[PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, "%s/%zu/%s", setup->request->workspace, number, name);
	return path;
}

int trial_open_estate(
    const struct setup *setup, size_t number, struct estate **estate, struct error *err)
{
	char home[PATH_MAX];

	/* Create the estate if it is missing, because the tested command may have deleted it. */
	return estate_open(trial_path(setup, number, TRIAL_ESTATE, home), true, NULL,
	    setup->request->ports, estate, err);
}

int trial_read_state(const struct setup *setup, size_t number, struct estate *estate,
    struct drill_state **state, struct error *err)
{
	struct password_notes notes;
	const int rc = traces_read(setup, number, TRIAL_PASSWORDS, &notes, err);

	return rc == 0 ? drill_state_read(estate, setup->start, &notes, state, err) : rc;
}

int trial_advance_clock(
    const struct setup *setup, size_t number, unsigned minutes, struct error *err)
{
	struct estate *estate = NULL;
	int rc = trial_open_estate(setup, number, &estate, err);

	if (rc == 0)
		rc = estate_clock_advance(estate, (int64_t)minutes * 60 * USEC_PER_SEC, err);
	if (rc == 0)
		rc = estate_settle(estate, err);
	estate_close(estate);
	return rc;
}

/* Tracks the progress of the trial that is being executed. */
struct execution {
	const struct setup *setup;
	size_t number;
	struct drill_trial *trial;
	/*
	 * How far the simulated clock has been advanced, in total, between runs of the tested
	 * command.
	 */
	unsigned minutes;
	size_t run_starts[DRILL_RUNS_MAX]; /* The offset of each run in the request log. */
	/* The size of the password log when the tested command's latest run started. */
	size_t last_run_begin;
};

static size_t file_size(const struct execution *execution, const char *name)
{
	char path[PATH_MAX];
	struct stat status;

	return stat(trial_path(execution->setup, execution->number, name, path), &status) == 0
		   ? (size_t)status.st_size
		   : 0;
}

static int wait_until(struct execution *execution, unsigned minutes, struct error *err)
{
	const unsigned step = minutes - execution->minutes;

	execution->minutes = minutes;
	return step > 0 ? trial_advance_clock(execution->setup, execution->number, step, err) : 0;
}

/*
 * Keeps the output from the tested command's previous run by renaming the output file. That output
 * may contain the only copy of a generated password.
 */
static int save_output(const struct execution *execution, struct error *err)
{
	char name[64], output[PATH_MAX], directory[PATH_MAX], saved[PATH_MAX];

	(void)snprintf(name, sizeof(name), TRIAL_EARLIER_OUTPUT "/%zu", execution->trial->n_runs);
	(void)trial_path(execution->setup, execution->number, TRIAL_OUTPUT, output);
	(void)trial_path(execution->setup, execution->number, TRIAL_EARLIER_OUTPUT, directory);
	(void)trial_path(execution->setup, execution->number, name, saved);
	if ((mkdir(directory, 0700) == 0 || errno == EEXIST) && rename(output, saved) == 0)
		return 0;
	return error_raisef(err, ERR_RUN, "Cannot save the command's output: %s", strerror(errno));
}

/*
 * Runs the tested command once. A trial can call this function several times. Its fault is injected
 * only in the first run, so that a retry can succeed. If the trial reverses a guess, the
 * alternative behavior applies to every run.
 */
static int run_once(struct execution *execution, struct error *err)
{
	struct drill_trial *trial = execution->trial;
	const char *guess = trial->guess >= 0 ? guess_name((enum guess_id)trial->guess) : NULL;
	const char *target = NULL;

	assert(trial->n_runs < DRILL_RUNS_MAX);
	if (trial->n_runs > 0) {
		const int rc = save_output(execution, err);

		if (rc != 0)
			return rc;
	}
	if (trial->change && trial->n_runs == 0)
		target = pool_format(execution->setup->pool, "%s:%u:%s", trial->change->kind,
		    trial->change->ordinal, trial_fault_name(trial->fault));
	execution->run_starts[trial->n_runs] = file_size(execution, TRIAL_CHANGES);
	execution->last_run_begin = file_size(execution, TRIAL_PASSWORDS);
	return drill_run_process(
	    execution->setup, execution->number, target, guess, &trial->runs[trial->n_runs++], err);
}

static bool has_failed(const struct drill_trial *trial)
{
	return trial->runs[trial->n_runs - 1].status != 0;
}

static int read_state(
    const struct execution *execution, struct drill_state **state, struct error *err)
{
	struct estate *estate = NULL;
	int rc = trial_open_estate(execution->setup, execution->number, &estate, err);

	if (rc == 0)
		rc = trial_read_state(execution->setup, execution->number, estate, state, err);
	estate_close(estate);
	return rc;
}

/*
 * Lets background operations finish before the failed command is retried, and records whether they
 * changed the estate. If they did, the outcome may depend on timing, so a later trial retries the
 * command without waiting.
 */
static int wait_and_compare(struct execution *execution, struct error *err)
{
	struct drill_state *before = NULL, *after = NULL;
	struct drill_differences differences = {.count = 0};
	int rc = read_state(execution, &before, err);

	if (rc == 0)
		rc = wait_until(execution, CATCH_UP_MINUTES, err);
	if (rc == 0)
		rc = read_state(execution, &after, err);
	if (rc == 0)
		rc = drill_state_compare(execution->setup->pool, before, after, &differences, err);
	execution->trial->had_pending_work = differences.count > 0;
	drill_state_free(before);
	drill_state_free(after);
	return rc;
}

/* Reruns the command after a failure, as an operator would. */
static int run_again(struct execution *execution, struct error *err)
{
	const struct drill_trial *trial = execution->trial;
	int rc = trial->variant == VARIANT_AT_ONCE ? run_once(execution, err) : 0;

	if (rc != 0 || !has_failed(trial))
		return rc;
	if (trial->change && !drill_is_repetition(trial))
		rc = wait_and_compare(execution, err);
	else
		rc = wait_until(execution, CATCH_UP_MINUTES, err);
	return rc == 0 ? run_once(execution, err) : rc;
}

static enum drill_verdict verdict_of(const struct drill_trial *trial)
{
	const struct drill_differences *differences = &trial->differences;

	if (differences->count > 0 && differences->items[0].kind == DIFF_LOST)
		return DRILL_LOST;
	if (has_failed(trial) || trial->lapse.reason == REASON_NO_RECOVERY)
		return DRILL_STUCK;
	if (differences->count > 0 || trial->lapse.reason == REASON_IGNORED_ERROR)
		return DRILL_SILENT;
	if (drill_has_timeout(trial))
		return DRILL_STUCK;
	return trial->n_runs == 1 ? DRILL_SAME : DRILL_RECOVERED;
}

static int evaluate(const struct execution *execution, struct error *err)
{
	const struct setup *setup = execution->setup;
	struct drill_trial *trial = execution->trial;
	struct drill_state *state = NULL;
	struct estate *estate = NULL;
	int rc = trial_open_estate(setup, execution->number, &estate, err);

	if (rc == 0)
		rc = changes_read_trial(
		    setup, execution->number, estate, execution->run_starts, trial, err);
	if (rc == 0)
		rc = trial_read_state(setup, execution->number, estate, &state, err);
	if (rc == 0)
		rc = drill_state_compare(
		    setup->pool, setup->baseline, state, &trial->differences, err);
	if (rc == 0)
		rc = exports_check(setup, execution->number, state, trial, err);
	if (rc == 0)
		rc = passwords_check(
		    setup, execution->number, execution->last_run_begin, state, trial, err);
	/* Check the output files last, so that differences in users and keys are listed first. */
	if (rc == 0)
		rc = outputs_check(setup, execution->number, trial, err);
	if (rc == 0)
		steps_explain(trial);
	trial->verdict = verdict_of(trial);
	drill_state_free(state);
	estate_close(estate);
	return rc;
}

static int turn_off_strict_mode(const struct setup *setup, size_t number, struct error *err)
{
	struct estate *estate = NULL;
	int rc = trial_open_estate(setup, number, &estate, err);

	if (rc == 0)
		rc = estate_set(estate, "strict", "off", err);
	estate_close(estate);
	return rc;
}

static int execute_trial(
    const struct setup *setup, size_t number, struct drill_trial *trial, struct error *err)
{
	struct execution execution = {setup, number, trial};
	int rc = drill_copy_for_trial(setup, number, err);

	if (rc == 0 && setup->is_lenient)
		rc = turn_off_strict_mode(setup, number, err);
	if (rc == 0 && trial->variant == VARIANT_RERUN) {
		rc = drill_run_process(
		    setup, number, NULL, NULL, &(struct drill_run){.status = 0}, err);
		if (rc == 0)
			rc = wait_until(&execution, CATCH_UP_MINUTES / 2, err);
	}
	if (rc == 0)
		rc = run_once(&execution, err);
	if (rc == 0)
		rc = lapses_check(setup, number, trial, err);
	/* Don't rerun an application that never recovered, because a restart hides that bug. */
	if (rc == 0 && trial->name && has_failed(trial) &&
	    trial->lapse.reason != REASON_NO_RECOVERY)
		rc = run_again(&execution, err);
	/*
	 * Advance the simulated clock to the same time in every trial. Otherwise, a resource could
	 * expire in only some of them, and would be reported as a difference.
	 */
	if (rc == 0)
		rc = wait_until(&execution, CATCH_UP_MINUTES, err);
	if (rc == 0)
		rc = wait_until(&execution, 2 * CATCH_UP_MINUTES, err);
	return rc == 0 && trial->name ? evaluate(&execution, err) : rc;
}

/* Serializes a trial's result for the parent process, which parses it with read_result(). */

static void write_lapse(const struct drill_lapse *lapse, struct bytes *out)
{
	bytes_append_u32(out, lapse->reason);
	bytes_append_text_blob(out, lapse->program ? lapse->program : "");
	bytes_append_text_blob(out, lapse->errors ? lapse->errors : "");
	bytes_append_u32(out, lapse->is_recovery_untested);
	bytes_append_u32(out, lapse->n_failed);
	bytes_append_u32(out, lapse->lacks_login);
	bytes_append_text_blob(out, lapse->skipped ? lapse->skipped : "");
	bytes_append_u32(out, lapse->n_completed);
	bytes_append_u32(out, lapse->n_expected);
}

static void write_steps(const struct drill_trial *trial, struct bytes *out)
{
	bytes_append_u32(out, trial->lacks_copy);
	bytes_append_u32(out, (uint32_t)trial->n_steps);
	for (size_t i = 0; i < trial->n_steps; i++) {
		bytes_append_text_blob(out, trial->steps[i].command);
		bytes_append_u32(out, trial->steps[i].run);
		bytes_append_u32(out, trial->steps[i].has_fault);
		bytes_append_u32(out, trial->steps[i].is_rejected);
		bytes_append_u32(out, trial->steps[i].blame);
		bytes_append_u32(out, trial->steps[i].n_omitted);
	}
}

static void write_result(const struct drill_trial *trial, struct bytes *out)
{
	bytes_append_u32(out, trial->verdict);
	bytes_append_u32(out, trial->was_injected);
	bytes_append_u32(out, trial->continued_after_fault);
	bytes_append_u32(out, trial->had_pending_work);
	write_lapse(&trial->lapse, out);
	bytes_append_u32(out, trial->library);
	write_steps(trial, out);
	bytes_append_blob(out, &trial->guesses, sizeof(trial->guesses));
	bytes_append_text_blob(out, trial->command ? trial->command : "");
	bytes_append_u32(out, (uint32_t)trial->n_runs);
	for (size_t i = 0; i < trial->n_runs; i++) {
		bytes_append_u32(out, (uint32_t)trial->runs[i].status);
		bytes_append_u32(out, trial->runs[i].timed_out);
		bytes_append_u32(out, trial->runs[i].advanced_clock);
		bytes_append_text_blob(out, trial->runs[i].output);
	}
	bytes_append_u32(out, (uint32_t)trial->differences.count);
	for (size_t i = 0; i < trial->differences.count; i++) {
		bytes_append_u32(out, trial->differences.items[i].kind);
		bytes_append_text_blob(out, trial->differences.items[i].subject);
		bytes_append_text_blob(out, trial->differences.items[i].detail);
		bytes_append_u32(out, trial->differences.items[i].resource);
		bytes_append_u32(out, trial->differences.items[i].damage);
		bytes_append_u32(out, trial->differences.items[i].holders);
		bytes_append_u32(out, trial->differences.items[i].hsms);
	}
}

static const char *result_path(const struct setup *setup, size_t number, char path[PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, "%s/result-%zu", setup->request->workspace, number);
	return path;
}

/* Moves the trial's AWS_SUBSTITUTE_MARKER, if any, to the workspace, where drill_run() finds it. */
static void keep_substitute_marker(const struct setup *setup, size_t number)
{
	char from[PATH_MAX], to[PATH_MAX];

	(void)snprintf(to, sizeof(to), "%s/" AWS_SUBSTITUTE_MARKER, setup->request->workspace);
	(void)rename(trial_path(setup, number, AWS_SUBSTITUTE_MARKER, from), to);
}

void trial_run_in_worker(const struct setup *setup, size_t number, struct drill_trial *trial)
{
	struct error err = ERROR_INIT;
	struct bytes out = BYTES_INIT;
	char path[PATH_MAX];
	const int rc = execute_trial(setup, number, trial, &err);

	keep_substitute_marker(setup, number);
	/*
	 * Delete the trial's directory. Keep the directory of a baseline run, for which
	 * 'trial->name' is NULL, because the parent process reads it later.
	 */
	(void)trial_path(setup, number, "", path);
	if (trial->name)
		(void)scratch_remove(&(struct scratch){.path = path});
	bytes_append_text_blob(&out, rc == 0 ? "" : err.text);
	if (rc == 0)
		write_result(trial, &out);
	if (!bytes_failed(&out) &&
	    file_write(result_path(setup, number, path), out.data, out.len, 0600, NULL, &err) != 0)
		error_clear(&err);
	bytes_done(&out);
}

static const char *read_text(struct pool *pool, struct bytes_reader *reader)
{
	size_t len = 0;
	const unsigned char *text = bytes_read_blob(reader, &len);

	return pool_copy(pool, text, len);
}

static void read_lapse(struct pool *pool, struct bytes_reader *reader, struct drill_lapse *lapse)
{
	lapse->reason = (enum drill_reason)(bytes_read_u32(reader) % REASONS);
	lapse->program = read_text(pool, reader);
	lapse->errors = read_text(pool, reader);
	lapse->is_recovery_untested = bytes_read_u32(reader) != 0;
	lapse->n_failed = bytes_read_u32(reader);
	lapse->lacks_login = bytes_read_u32(reader) != 0;
	lapse->skipped = read_text(pool, reader);
	lapse->n_completed = bytes_read_u32(reader);
	lapse->n_expected = bytes_read_u32(reader);
}

static void read_steps(struct pool *pool, struct bytes_reader *reader, struct drill_trial *trial)
{
	trial->lacks_copy = bytes_read_u32(reader) != 0;
	for (size_t left = bytes_read_u32(reader); left > 0 && !reader->failed; left--) {
		struct drill_step *step = POOL_ADD(pool, trial->steps, trial->n_steps);

		step->command = read_text(pool, reader);
		step->run = bytes_read_u32(reader);
		step->has_fault = bytes_read_u32(reader) != 0;
		step->is_rejected = bytes_read_u32(reader) != 0;
		step->blame = (enum drill_blame)(bytes_read_u32(reader) % BLAMES);
		step->n_omitted = bytes_read_u32(reader);
	}
}

static bool read_result(struct pool *pool, struct bytes_reader *reader, struct drill_trial *trial)
{
	struct drill_differences *differences = &trial->differences;
	size_t count;

	trial->verdict = (enum drill_verdict)(bytes_read_u32(reader) % DRILL_VERDICTS);
	trial->was_injected = bytes_read_u32(reader) != 0;
	trial->continued_after_fault = bytes_read_u32(reader) != 0;
	trial->had_pending_work = bytes_read_u32(reader) != 0;
	read_lapse(pool, reader, &trial->lapse);
	trial->library = (enum trial_library)(bytes_read_u32(reader) % TRIAL_LIBRARIES);
	read_steps(pool, reader, trial);
	bytes_read_exactly(reader, &trial->guesses, sizeof(trial->guesses));
	trial->command = read_text(pool, reader);
	if (!trial->change)
		trial->command = NULL;
	trial->n_runs = bytes_read_u32(reader) % (DRILL_RUNS_MAX + 1);
	for (size_t i = 0; i < trial->n_runs; i++) {
		trial->runs[i].status = (int)bytes_read_u32(reader);
		trial->runs[i].timed_out = bytes_read_u32(reader) != 0;
		trial->runs[i].advanced_clock = bytes_read_u32(reader) != 0;
		trial->runs[i].output = read_text(pool, reader);
	}
	count = bytes_read_u32(reader);
	for (size_t i = 0; i < count && !reader->failed; i++) {
		struct drill_difference *item =
		    POOL_ADD(pool, differences->items, differences->count);

		item->kind = (enum drill_difference_kind)(bytes_read_u32(reader) % DIFF_KINDS);
		item->subject = read_text(pool, reader);
		item->detail = read_text(pool, reader);
		item->resource = (enum drill_resource)bytes_read_u32(reader);
		item->damage = (enum drill_damage)bytes_read_u32(reader);
		item->holders = bytes_read_u32(reader);
		item->hsms = bytes_read_u32(reader);
	}
	return !pool->failed && bytes_reader_at_end(reader);
}

int trial_load(
    const struct setup *setup, size_t number, struct drill_trial *trial, struct error *err)
{
	const char *name = trial->name ? trial->name : "baseline";
	struct bytes text = BYTES_INIT;
	struct bytes_reader reader;
	const char *failure;
	char path[PATH_MAX];
	int rc = file_read(result_path(setup, number, path), RESULT_MAX, &text, err);

	/*
	 * Delete the result file, so that it can't be mistaken for the result of a later trial with
	 * the same number.
	 */
	(void)remove(path);
	bytes_reader_init(&reader, text.data, text.len);
	failure = read_text(setup->pool, &reader);
	if (rc == 0 && failure[0] != '\0' && !trial->name)
		rc = error_raisef(err, ERR_RUN, "%s", failure);
	else if (rc == 0 && failure[0] != '\0')
		rc = error_raisef(
		    err, ERR_RUN, "The drill could not complete the trial '%s': %s", name, failure);
	else if (rc != 0 || !read_result(setup->pool, &reader, trial))
		rc = error_raisef(err, ERR_RUN,
		    "The process that ran the trial '%s' ended without reporting a result. Check "
		    "that there is enough free memory, and enough disk space in %s",
		    name, setup->request->workspace);
	bytes_done(&text);
	return rc;
}
