/* The steps of a drill: two clean runs, the choice of trials, and the workers that run them. */
#include "lab/drill/private.h"

#include "base/files.h"
#include "base/guess.h"
#include "base/ports.h"
#include "localhsm/estate.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define CLEAN_RUNS 2
#define CLEAN_LIMIT_MS 600000U
#define POLL_MS 5
#define DIFFERENCES_SHOWN 10

/* Workers */

static _Noreturn void work(
    struct setup *setup, size_t number, struct drill_trial *trial, const int stop[2])
{
	/* Ctrl-C goes to the drill alone. It then closes the pipe, and so does its death. */
	(void)setsid();
	(void)close(stop[1]);
	(void)prctl(PR_SET_CHILD_SUBREAPER, 1);
	setup->stop = stop[0];
	trial_work(setup, number, trial);
	_exit(0);
}

/* Trials are numbered from first. A failure of one ends the others. */
static int run_workers(struct setup *setup, struct drill_trial *trials, size_t count, size_t first,
    const char *what, struct error *err)
{
	const struct ports *ports = setup->request->ports;
	pid_t *workers = calloc(count + 1, sizeof(*workers));
	size_t started = 0, ended = 0;
	int stop[2], rc = 0;

	if (!workers || pipe2(stop, O_CLOEXEC) != 0) {
		free(workers);
		return error_raisef(err, ERR_RUN, "Cannot start a trial: %s", strerror(errno));
	}
	while (rc == 0 && ended < count) {
		const pid_t pid = started > ended ? waitpid(-1, NULL, WNOHANG) : 0;

		for (size_t i = 0; pid > 0 && i < started; i++) {
			if (workers[i] != pid)
				continue;
			workers[i] = 0;
			ended++;
			rc = trial_load(setup, first + i, &trials[i], err);
		}
		if (rc == 0 && started < count && started - ended < setup->request->jobs) {
			workers[started] = fork();
			if (workers[started] == 0)
				work(setup, first + started, &trials[started], stop);
			if (workers[started++] < 0)
				rc = error_raisef(
				    err, ERR_RUN, "Cannot start a trial: %s", strerror(errno));
		} else if (rc == 0 && pid <= 0) {
			ports_progress(ports, what, ended, count);
			if (!ports_sleep(ports, POLL_MS))
				rc = error_raise(err, ERR_INTERRUPTED);
		}
	}
	(void)close(stop[1]);
	(void)close(stop[0]);
	for (size_t i = 0; i < started; i++) {
		while (workers[i] > 0 && waitpid(workers[i], NULL, 0) < 0 && errno == EINTR)
			continue;
	}
	free(workers);
	return rc;
}

/* The start */

static int prepare(struct setup *setup, struct error *err)
{
	const struct drill_request *request = setup->request;
	struct estate *estate = NULL;
	char path[PATH_MAX];
	int rc;

	rc = isolation_begin(setup, err);
	(void)snprintf(path, sizeof(path), "%s/" TRIAL_ESTATE, request->workspace);
	if (rc == 0)
		rc = estate_open(path, false, NULL, request->ports, &estate, err);
	if (rc == 0)
		rc = drill_end_read(estate, NULL, &setup->start, err);
	estate_close(estate);
	return rc;
}

/* The clean runs */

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

static int compare_clean_ends(const struct setup *setup, const struct drill_end *second,
    struct bytes *explanation, struct error *err)
{
	struct drill_differences differences = {.count = 0};
	int rc = drill_end_compare(setup->pool, setup->clean, second, &differences, err);

	for (size_t i = 0; i < differences.count && i < DIFFERENCES_SHOWN; i++)
		bytes_append_format(explanation, "In the second run, %s %s\n",
		    differences.items[i].subject, differences.items[i].detail);
	if (rc == 0 && differences.count > 0)
		rc = error_raisef(err, ERR_RUN,
		    "Two runs without any fault end differently, in %zu places, so no trial can be "
		    "judged. Give the command fixed labels and names, without times or random "
		    "parts",
		    differences.count);
	return rc;
}

static int read_clean_ends(struct setup *setup, struct drill *drill, struct guess_set *guesses,
    struct bytes *explanation, struct error *err)
{
	struct drill_end *second = NULL;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < CLEAN_RUNS; i++) {
		struct estate *estate = NULL;

		rc = trial_open_estate(setup, i, &estate, err);
		if (rc == 0)
			rc = drill_end_read(estate, setup->start, i ? &second : &setup->clean, err);
		if (rc == 0 && i == 0)
			rc = changes_read(setup, i, estate, drill, guesses, err);
		estate_close(estate);
	}
	if (rc == 0)
		rc = compare_clean_ends(setup, second, explanation, err);
	drill_end_free(second);
	return rc;
}

static int run_clean(struct setup *setup, struct drill *drill, struct guess_set *guesses,
    struct bytes *explanation, struct error *err)
{
	const struct drill_request *request = setup->request;
	struct drill_trial runs[CLEAN_RUNS] = {{.guess = -1}, {.guess = -1}};
	const int64_t began = milliseconds_now();
	int rc;

	setup->limit_ms = request->limit_seconds ? request->limit_seconds * 1000 : CLEAN_LIMIT_MS;
	rc = run_workers(setup, runs, CLEAN_RUNS, 0, "Clean runs", err);
	drill->clean_milliseconds =
	    (unsigned)(milliseconds_now() - began) / (request->jobs == 1 ? CLEAN_RUNS : 1);
	for (size_t i = 0; i < CLEAN_RUNS; i++) {
		if (rc == 0 && runs[i].runs[0].status != 0)
			rc = refuse_failure(setup, &runs[i].runs[0], explanation, err);
	}
	/* Generous, because a busy machine must not change a verdict. */
	if (request->limit_seconds == 0)
		setup->limit_ms = 10 * drill->clean_milliseconds + 10000;
	setup->waiting_ms = 3 * drill->clean_milliseconds + 3000;
	drill->limit_seconds = setup->limit_ms / 1000;
	return rc == 0 ? read_clean_ends(setup, drill, guesses, explanation, err) : rc;
}

/* The choice of trials */

/* Whether it is the first, the middle or the last change of its kind. */
static bool is_in_sample(const struct drill *drill, size_t index)
{
	size_t before = 0, count = 0;

	for (size_t i = 0; i < drill->n_changes; i++) {
		if (strcmp(drill->changes[i].kind, drill->changes[index].kind) != 0)
			continue;
		before += i < index;
		count++;
	}
	return before == 0 || before == count / 2 || before == count - 1;
}

static void add_trial(
    const struct drill_request *request, struct drill *drill, struct drill_trial trial)
{
	if (!request->only || strcmp(trial.name, request->only) == 0)
		*POOL_ADD(&drill->pool, drill->trials, drill->n_trials) = trial;
}

static int choose_trials(const struct drill_request *request, const struct guess_set *guesses,
    struct drill *drill, struct error *err)
{
	struct pool *pool = &drill->pool;
	const char *example = "";

	for (size_t i = 0; i < drill->n_changes; i++) {
		const struct drill_change *change = &drill->changes[i];
		enum trial_fault fault = change->is_call ? TRIAL_LOST_ANSWER : TRIAL_UNREACHABLE;

		if (!request->tries_all && !request->only && !is_in_sample(drill, i)) {
			drill->n_skipped++;
			continue;
		}
		for (; fault < TRIAL_FAULTS; fault++) {
			const char *name = pool_format(pool, "%s:%u:%s", change->kind,
			    change->ordinal, trial_fault_name(fault));

			add_trial(
			    request, drill, (struct drill_trial){name, change, fault, .guess = -1});
		}
	}
	for (enum guess_id id = 0; id < GUESS_COUNT; id++) {
		if (guesses->has[id] && guess_other_answer(id))
			add_trial(request, drill,
			    (struct drill_trial){pool_format(pool, "guess:%s", guess_name(id)),
				.fault = TRIAL_NO_FAULT, .guess = (int)id});
	}
	if (pool->failed || !request->only || drill->n_trials > 0)
		return pool_check(pool, err);
	if (drill->n_changes > 0)
		example = pool_format(pool, ", such as %s:%u:%s", drill->changes[0].kind,
		    drill->changes[0].ordinal, trial_fault_name(TRIAL_KILLED));
	return error_raisef(err, ERR_RUN,
	    "This command has no trial '%s'. Run the drill without --only to see the names%s",
	    request->only, example);
}

int drill_run(const struct drill_request *request, struct drill *drill, struct bytes *explanation,
    struct error *err)
{
	struct setup setup = {.request = request, .pool = &drill->pool};
	struct guess_set guesses = {.has = {false}};
	int rc;

	*drill = (struct drill){.words = request->words, .n_words = request->n_words};
	/* If it is ignored, the kernel discards the status of each child. */
	(void)sigaction(SIGCHLD, &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
	rc = prepare(&setup, err);
	if (rc == 0)
		rc = run_clean(&setup, drill, &guesses, explanation, err);
	if (rc == 0)
		rc = choose_trials(request, &guesses, drill, err);
	if (rc == 0)
		rc = run_workers(&setup, drill->trials, drill->n_trials, CLEAN_RUNS, "Trials", err);
	drill_end_free(setup.clean);
	drill_end_free(setup.start);
	isolation_end(&setup, drill);
	return rc;
}
