/* The runs without a fault: their end, their requests, and the names that vary between them. */
#include "lab/drill/private.h"

#include "base/plural.h"
#include "base/ports.h"
#include "base/time.h"
#include "localhsm/estate.h"

#define CLEAN_LIMIT_MS 600000U
#define DIFFERENCES_SHOWN 10
#define TICK_MS 20 /* by which the clock of time(2) may be behind */

static int64_t wall_time(const struct setup *setup)
{
	const struct ports *ports = setup->request->ports;

	return ports->now(ports->context);
}

static int run_next(struct setup *setup, struct drill_trial *run, struct error *err)
{
	*run = (struct drill_trial){.guess = -1};
	return run_workers(setup, run, 1, setup->n_clean_runs++, "Clean runs", DRILL_VERDICTS, err);
}

static int refuse_failure(const struct setup *setup, const struct drill_run *run,
    struct bytes *explanation, struct error *err)
{
	bytes_append_text(explanation, run->output);
	if (run->timed_out)
		return error_raisef(err, ERR_RUN,
		    "Without any fault, the command was still running after %u s, or printed more "
		    "than 64 MB. If it needs more time, raise --timeout. If it waits for input, "
		    "give the drill that input, or </dev/null",
		    setup->limit_ms / 1000);
	return error_raisef(err, ERR_RUN,
	    "Without any fault, the command ends with status %d, so there is no clean end to "
	    "compare with. The drill runs it in strict mode. To repeat that, use 'localhsm run "
	    "--strict' with the drill's --apply or --snapshot, or with a snapshot of your estate",
	    run->status);
}

static int run_to_success(
    struct setup *setup, struct drill_trial *run, struct bytes *explanation, struct error *err)
{
	const int rc = run_next(setup, run, err);

	return rc == 0 && run->runs[0].status != 0
		   ? refuse_failure(setup, run->runs, explanation, err)
		   : rc;
}

/* Replaces *end. With a drill, it also reads the run's requests and guesses. */
static int read_end(struct setup *setup, size_t number, struct drill_end **end, struct drill *drill,
    struct error *err)
{
	struct estate *estate = NULL;
	int rc = trial_open_estate(setup, number, &estate, err);

	drill_end_free(*end);
	*end = NULL;
	if (rc == 0)
		rc = trial_read_end(setup, number, estate, end, err);
	if (rc == 0 && drill)
		rc = changes_read(setup, number, estate, drill, &setup->guesses, err);
	estate_close(estate);
	return rc;
}

/* How the latest clean run differs from the first, by the patterns that are known. */
static int compare_latest(
    struct setup *setup, struct drill_differences *differences, struct error *err)
{
	struct drill_end *latest = NULL;
	int rc = read_end(setup, setup->n_clean_runs - 1, &latest, NULL, err);

	if (rc == 0)
		rc = drill_end_compare(setup->pool, setup->clean, latest, differences, err);
	drill_end_free(latest);
	return rc;
}

static int learn_names(struct setup *setup, struct drill *drill, struct error *err)
{
	struct drill_end *ends[CLEAN_RUNS_MAX] = {setup->clean};
	int rc = 0;

	for (size_t i = 1; rc == 0 && i < setup->n_clean_runs; i++)
		rc = read_end(setup, i, &ends[i], NULL, err);
	if (rc == 0)
		rc = drill_end_learn_names(setup->start, ends, setup->n_clean_runs, setup->pool,
		    &drill->varying, &drill->n_varying, err);
	for (size_t i = 1; i < setup->n_clean_runs; i++)
		drill_end_free(ends[i]);
	return rc == 0 ? read_end(setup, 0, &setup->clean, NULL, err) : rc;
}

static int check_ends_alike(
    struct setup *setup, struct drill *drill, struct bytes *explanation, struct error *err)
{
	struct drill_differences differences = {.count = 0};
	int rc = compare_latest(setup, &differences, err);

	if (rc == 0 && differences.count > 0) {
		rc = learn_names(setup, drill, err);
		if (rc == 0)
			rc = compare_latest(setup, &differences, err);
	}
	if (rc != 0 || differences.count == 0)
		return rc;
	for (size_t i = 0; i < differences.count && i < DIFFERENCES_SHOWN; i++)
		bytes_append_format(explanation, "In the second run, %s %s\n",
		    differences.items[i].subject, differences.items[i].detail);
	return error_raisef(err, ERR_RUN,
	    "Two runs without any fault end differently, in %zu %s, so no trial can be judged. "
	    "Labels "
	    "and names may vary, but the command must make the same things in each run",
	    COUNTED(differences.count, "place"));
}

/* A name with the time must differ in the second run. */
static int await_next_second(const struct setup *setup, struct error *err)
{
	const unsigned left = 1000 - (unsigned)(wall_time(setup) % USEC_PER_SEC / 1000);

	return !drill_end_has_numbered_name(setup->clean) ||
		       ports_sleep(setup->request->ports, left + TICK_MS)
		   ? 0
		   : error_raise(err, ERR_INTERRUPTED);
}

int clean_run(
    struct setup *setup, struct drill *drill, struct bytes *explanation, struct error *err)
{
	const struct drill_request *request = setup->request;
	const int64_t began = milliseconds_now();
	struct drill_trial second;
	int rc;

	setup->limit_ms = request->limit_seconds ? request->limit_seconds * 1000 : CLEAN_LIMIT_MS;
	rc = run_to_success(setup, &setup->passwords.first, explanation, err);
	drill->clean_milliseconds = (unsigned)(milliseconds_now() - began);
	if (rc == 0)
		rc = read_end(setup, 0, &setup->clean, drill, err);
	if (rc == 0)
		rc = exports_learn(setup, drill, err);
	if (rc == 0)
		rc = await_next_second(setup, err);
	if (rc == 0)
		rc = run_to_success(setup, &second, explanation, err);
	/* Generous, because a busy machine must not change a verdict. */
	if (request->limit_seconds == 0)
		setup->limit_ms = 10 * drill->clean_milliseconds + 10000;
	setup->waiting_ms = 3 * drill->clean_milliseconds + 3000;
	drill->limit_seconds = setup->limit_ms / 1000;
	if (rc == 0)
		rc = check_ends_alike(setup, drill, explanation, err);
	return rc == 0 ? passwords_learn(setup, err) : rc;
}

int clean_run_later(struct setup *setup, struct drill *drill, bool *has_learnt, struct error *err)
{
	struct drill_differences differences = {.count = 0};
	struct drill_trial run;
	int rc;

	*has_learnt = false;
	if (setup->n_clean_runs == CLEAN_RUNS_MAX || !drill_end_has_numbered_name(setup->clean))
		return 0;
	rc = run_next(setup, &run, err);
	if (rc == 0 && run.runs[0].status == 0)
		rc = compare_latest(setup, &differences, err);
	else
		setup->n_clean_runs = CLEAN_RUNS_MAX; /* its end must teach nothing */
	*has_learnt = rc == 0 && differences.count > 0;
	if (*has_learnt)
		rc = learn_names(setup, drill, err);
	return *has_learnt && rc == 0 ? passwords_learn(setup, err) : rc;
}
