/*
 * Finds the two ways in which an application can mishandle a fault without changing the final
 * state: a process never works again, or the command skips a failed operation and reports success.
 * The evidence is the log TRIAL_EVENTS, which is compared with the logs of the baseline runs.
 */
#include "lab/drill/checks.h"

#include "base/array.h"

#include <string.h>

/* A process hasn't recovered if it ends with this many failed calls after the fault has ended. */
#define FAILURES_MIN 3

struct caller {
	long process;
	const char *program;
	enum trial_library library;
	unsigned n_completed;
	/* The calls that have failed since the process last completed an operation or a change. */
	struct tallies failures;
};

struct event_log {
	struct pool *pool;
	struct work_done work;
	struct drill_names untested;
	enum trial_library library; /* The library that was opened last. */
	bool met_login_guess;
	long faulted_process;  /* The process that received the fault, or 0. */
	long faulted_thread;   /* The thread that received the fault, until its call has failed. */
	bool has_worked_again; /* True if that process completed an operation after the fault. */
};

static struct caller *find_caller(const struct work_done *work, long process)
{
	for (size_t i = work->n_callers; i-- > 0;) {
		if (work->callers[i].process == process)
			return &work->callers[i];
	}
	return NULL;
}

static void add_event(void *context, const struct event *event)
{
	struct event_log *log = context;
	struct caller *caller = find_caller(&log->work, event->process);

	if (!caller) {
		caller = POOL_ADD(log->pool, log->work.callers, log->work.n_callers);
		*caller = (struct caller){event->process, pool_text(log->pool, event->program)};
	}
	if (event->type == EVENT_FAULT) {
		log->faulted_process = event->process;
		log->faulted_thread = event->thread;
		caller->failures = (struct tallies){.total = 0};
	} else if (event->type == EVENT_COMPLETED) {
		tallies_add(log->pool, &log->work.completed, event->text);
		log->has_worked_again |= event->process == log->faulted_process;
		caller->n_completed++;
		caller->failures = (struct tallies){.total = 0};
	} else if (event->type == EVENT_FAILED && event->thread == log->faulted_thread) {
		log->faulted_thread = 0;
	} else if (event->type == EVENT_FAILED) {
		tallies_add(log->pool, &caller->failures, event->text);
	} else if (event->type == EVENT_UNTESTED) {
		drill_names_add(log->pool, &log->untested, event->text);
	} else if (event->type == EVENT_LIBRARY) {
		log->library = caller->library = event_library(event);
	} else if (event->type == EVENT_LOGIN_GUESS) {
		log->met_login_guess = true;
	}
}

static int read_log(
    const struct setup *setup, size_t number, struct event_log *log, struct error *err)
{
	char path[PATH_MAX];
	long offset = 0;
	int rc;

	*log = (struct event_log){.pool = setup->pool};
	rc = events_read(
	    trial_path(setup, number, TRIAL_EVENTS, path), &offset, add_event, log, err);
	return rc == 0 ? pool_check(setup->pool, err) : rc;
}

int lapses_learn(struct setup *setup, struct drill *drill, struct error *err)
{
	struct drill_names *untested = &drill->untested;
	int rc = 0;

	for (size_t run = 0; rc == 0 && run < ARRAY_LENGTH(setup->work); run++) {
		struct event_log log;

		rc = read_log(setup, run, &log, err);
		setup->work[run] = log.work;
		if (run == 0)
			*untested = log.untested;
	}
	for (size_t i = 0; i < drill->n_reads; i++) {
		if (drill->reads[i].is_operation)
			drill_names_add(setup->pool, &setup->operations, drill->reads[i].kind);
	}
	array_sort(
	    (void *)untested->items, untested->count, sizeof(*untested->items), compare_texts);
	return rc;
}

/*
 * Returns true if the process ended with FAILURES_MIN more failed calls than any process in the
 * baseline. The comparison excludes calls that always fail, such as a test suite's negative tests.
 */
static bool kept_failing(const struct setup *setup, const struct caller *caller)
{
	for (size_t run = 0; run < ARRAY_LENGTH(setup->work); run++) {
		for (size_t i = 0; i < setup->work[run].n_callers; i++) {
			if (caller->failures.total <
			    setup->work[run].callers[i].failures.total + FAILURES_MIN)
				return false;
		}
	}
	return true;
}

/* Returns true if, in the baseline, the program had further operations after the failed one. */
static bool had_work_left(const struct setup *setup, const struct caller *caller)
{
	for (size_t i = 0; i < setup->work[0].n_callers; i++) {
		const struct caller *normal = &setup->work[0].callers[i];

		if (strcmp(normal->program, caller->program) == 0 &&
		    normal->n_completed > caller->n_completed + 1)
			return true;
	}
	return false;
}

static void check_recovery(const struct setup *setup, const struct event_log *log,
    struct caller *caller, struct drill_trial *trial)
{
	const unsigned n_completed = log->work.completed.total;
	const bool is_failing = kept_failing(setup, caller);
	struct drill_lapse *lapse = &trial->lapse;

	if (is_failing && (trial->runs[0].status == 0 || trial->runs[0].timed_out) &&
	    n_completed < setup->work[0].completed.total &&
	    n_completed < setup->work[1].completed.total)
		lapse->reason = REASON_NO_RECOVERY;
	else if ((is_failing || !log->has_worked_again) && had_work_left(setup, caller))
		lapse->is_recovery_untested = true;
	else
		return;
	lapse->program = caller->program;
	lapse->n_failed = caller->failures.total;
	lapse->errors = tallies_describe_errors(setup->pool, &caller->failures);
}

/* Looks for a cryptographic operation that the command skipped, whichever request failed. */
static void check_skipped(
    const struct setup *setup, const struct event_log *log, struct drill_trial *trial)
{
	for (size_t i = 0; trial->runs[0].status == 0 && i < setup->operations.count; i++) {
		const char *kind = setup->operations.items[i];
		const unsigned n_completed = tallies_get(&log->work.completed, kind);
		const unsigned n_expected = tallies_get(&setup->work[0].completed, kind);

		/* A missing operation proves nothing if their number varies between runs. */
		if (n_completed < n_expected &&
		    n_expected == tallies_get(&setup->work[1].completed, kind)) {
			trial->lapse.reason = REASON_IGNORED_ERROR;
			trial->lapse.skipped = kind;
			trial->lapse.n_completed = n_completed;
			trial->lapse.n_expected = n_expected;
			return;
		}
	}
}

int lapses_check(
    const struct setup *setup, size_t number, struct drill_trial *trial, struct error *err)
{
	const bool *allows = setup->request->allows;
	struct drill_lapse *lapse = &trial->lapse;
	struct event_log log;
	const int rc = read_log(setup, number, &log, err);
	struct caller *caller = find_caller(&log.work, log.faulted_process);

	trial->library = caller ? caller->library : log.library;
	/* A second run has less work to do than the baseline, so the two can't be compared. */
	if (rc != 0 || !caller || !trial->change || trial->variant == VARIANT_RERUN)
		return rc;
	if (caller->library != USES_NO_LIBRARY && trial->fault != TRIAL_KILLED)
		check_recovery(setup, &log, caller, trial);
	lapse->lacks_login =
	    lapse->reason == REASON_NO_RECOVERY && log.met_login_guess && trial->guess < 0;
	/* A user who doubts the guess about the login also doubts that these calls fail. */
	if (!lapse->lacks_login && (lapse->reason == REASON_NONE || allows[lapse->reason]))
		check_skipped(setup, &log, trial);
	if (allows[lapse->reason]) {
		lapse->reason = REASON_NONE;
		lapse->lacks_login = false;
	}
	return pool_check(setup->pool, err);
}
