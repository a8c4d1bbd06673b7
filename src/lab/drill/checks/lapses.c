/*
 * Finds the two ways in which an application can mishandle a fault without changing the final
 * state: a process never works again, or the command skips a failed operation and reports success.
 * The evidence is the log TRIAL_EVENTS, which is compared with the logs of the baseline runs.
 */
#include "lab/drill/checks.h"

#include "base/array.h"
#include "base/files.h"

#include <stdlib.h>
#include <string.h>

#define EVENTS_MAX ((size_t)1024 << 20)
/* A process hasn't recovered if it ends with this many failed calls after the fault has ended. */
#define FAILURES_MIN 3
/*
 * When a process exits because of an error, each of its other threads can fail too. Failures in
 * different threads therefore don't count against a failed command unless there are this many.
 */
#define THREADS_MAX 20
#define NOT_LOGGED_IN "CKR_USER_NOT_LOGGED_IN"

enum event_column { EVENT, PROCESS, THREAD, PROGRAM, TEXT, COLUMNS };

/* The calls of one process that have failed since it last completed an operation or a change. */
struct streak {
	long process;
	const char *program, *error;
	unsigned count;
	long threads[THREADS_MAX]; /* The thread of each of the first failed calls. */
};

struct event_log {
	struct pool *pool;
	struct bytes text; /* The strings in 'streaks' point into this buffer. */
	struct work_done work;
	struct drill_names untested;
	struct streak *streaks;
	size_t n_streaks;
	unsigned n_completed_before_fault;
	long faulted_process; /* The process that received the fault, or 0. */
	long faulted_thread;  /* The thread that received the fault, until its call has failed. */
};

static struct tally *find_tally(const struct work_done *work, const char *kind)
{
	for (size_t i = 0; i < work->n_kinds; i++) {
		if (strcmp(work->completed[i].kind, kind) == 0)
			return &work->completed[i];
	}
	return NULL;
}

static unsigned count_completed(const struct work_done *work, const char *kind)
{
	const struct tally *tally = find_tally(work, kind);

	return tally ? tally->count : 0;
}

static void add_completed(struct event_log *log, const char *kind)
{
	struct tally *tally = find_tally(&log->work, kind);

	if (!tally) {
		tally = POOL_ADD(log->pool, log->work.completed, log->work.n_kinds);
		*tally = (struct tally){pool_text(log->pool, kind), 0};
	}
	tally->count++;
	log->work.n_completed++;
}

static void add_untested(struct event_log *log, const char *name)
{
	struct drill_names *names = &log->untested;

	for (size_t i = 0; i < names->count; i++) {
		if (strcmp(names->items[i], name) == 0)
			return;
	}
	*POOL_ADD(log->pool, names->items, names->count) = pool_text(log->pool, name);
}

static struct streak *find_streak(const struct event_log *log, long process)
{
	for (size_t i = log->n_streaks; i-- > 0;) {
		if (log->streaks[i].process == process)
			return &log->streaks[i];
	}
	return NULL;
}

static void end_streak(const struct event_log *log, long process)
{
	struct streak *streak = find_streak(log, process);

	if (streak)
		streak->count = 0;
}

static void add_failure(
    struct event_log *log, long process, long thread, char *const columns[COLUMNS])
{
	struct streak *streak = find_streak(log, process);

	if (!streak) {
		streak = POOL_ADD(log->pool, log->streaks, log->n_streaks);
		*streak = (struct streak){.process = process};
	}
	if (streak->count < THREADS_MAX)
		streak->threads[streak->count] = thread;
	streak->count++;
	streak->program = columns[PROGRAM];
	streak->error = columns[TEXT];
}

static void add_event(struct event_log *log, char *const columns[COLUMNS])
{
	const long process = strtol(columns[PROCESS], NULL, 10);
	const long thread = strtol(columns[THREAD], NULL, 10);
	const char event = columns[EVENT][0];

	if (event == EVENT_FAULT) {
		log->faulted_process = process;
		log->faulted_thread = thread;
		log->n_completed_before_fault = log->work.n_completed;
		end_streak(log, process);
	} else if (event == EVENT_COMPLETED) {
		add_completed(log, columns[TEXT]);
		end_streak(log, process);
	} else if (event == EVENT_UNTESTED) {
		add_untested(log, columns[TEXT]);
	} else if (event == EVENT_FAILED && thread == log->faulted_thread) {
		log->faulted_thread = 0;
	} else if (event == EVENT_FAILED) {
		add_failure(log, process, thread, columns);
	}
}

/* Reads the log of a run. The caller must free 'log->text', even if this function fails. */
static int read_log(
    const struct setup *setup, size_t number, struct event_log *log, struct error *err)
{
	char path[PATH_MAX], *rest;
	int rc;

	*log = (struct event_log){.pool = setup->pool, .text = BYTES_INIT};
	rc = file_read(trial_path(setup, number, TRIAL_EVENTS, path), EVENTS_MAX, &log->text, err);
	rest = rc == 0 ? (char *)log->text.data : NULL;
	while (rest) {
		char *line = strsep(&rest, "\n"), *columns[COLUMNS];

		for (enum event_column column = EVENT; column < COLUMNS; column++)
			columns[column] = strsep(&line, "\t");
		if (columns[TEXT])
			add_event(log, columns);
	}
	for (size_t i = 0; i < log->n_streaks; i++) {
		if (log->streaks[i].count > log->work.n_final_failures)
			log->work.n_final_failures = log->streaks[i].count;
	}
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
		bytes_done(&log.text);
	}
	for (size_t i = 0; i < drill->n_reads; i++) {
		struct tally *tally = find_tally(&setup->work[0], drill->reads[i].kind);

		if (tally)
			tally->is_operation = drill->reads[i].is_operation;
	}
	array_sort(
	    (void *)untested->items, untested->count, sizeof(*untested->items), compare_texts);
	return rc;
}

/* Returns true if the process went on trying, as opposed to failing while it exited. */
static bool kept_trying(const struct streak *streak)
{
	if (streak->count >= THREADS_MAX)
		return true;
	for (unsigned i = 0; i < streak->count; i++) {
		unsigned n_in_thread = 0;

		for (unsigned j = i; j < streak->count; j++)
			n_in_thread += streak->threads[j] == streak->threads[i];
		if (n_in_thread >= FAILURES_MIN)
			return true;
	}
	return false;
}

/*
 * The comparison with the baseline excludes calls that always fail, such as a test suite's last
 * negative tests, and faults that arrive after all of the work is done.
 */
static bool never_recovered(const struct setup *setup, const struct event_log *log,
    const struct streak *streak, const struct drill_run *run)
{
	for (size_t i = 0; i < ARRAY_LENGTH(setup->work); i++) {
		if (streak->count < setup->work[i].n_final_failures + FAILURES_MIN ||
		    log->work.n_completed >= setup->work[i].n_completed)
			return false;
	}
	return run->status == 0 || run->timed_out || kept_trying(streak);
}

/*
 * Returns true if the command completed nothing after the fault, although much work was left. This
 * is how a service behaves if the thread that talks to the HSM has died.
 */
static bool stopped_working(const struct setup *setup, const struct event_log *log)
{
	const unsigned n_completed = log->work.n_completed;

	return n_completed == log->n_completed_before_fault &&
	       n_completed + FAILURES_MIN < setup->work[0].n_completed &&
	       n_completed + FAILURES_MIN < setup->work[1].n_completed;
}

/* Looks for a cryptographic operation that the command skipped, whichever request failed. */
static struct drill_lapse find_skipped(const struct setup *setup, const struct work_done *work)
{
	for (size_t i = 0; i < setup->work[0].n_kinds; i++) {
		const struct tally *expected = &setup->work[0].completed[i];
		const unsigned n_completed = count_completed(work, expected->kind);

		/* A missing operation proves nothing if their number varies between runs. */
		if (expected->is_operation && n_completed < expected->count &&
		    expected->count == count_completed(&setup->work[1], expected->kind))
			return (struct drill_lapse){.reason = REASON_IGNORED_ERROR,
			    .skipped = expected->kind,
			    .n_completed = n_completed,
			    .n_expected = expected->count};
	}
	return (struct drill_lapse){.reason = REASON_NONE};
}

static struct drill_lapse find_lapse(
    const struct setup *setup, const struct event_log *log, const struct drill_trial *trial)
{
	const struct streak *streak = find_streak(log, log->faulted_process);
	const struct drill_change *change = trial->change;
	const bool *allows = setup->request->allows;

	if (streak && never_recovered(setup, log, streak, trial->runs)) {
		const bool lacks_login = change->is_operation &&
					 trial->fault == TRIAL_UNREACHABLE &&
					 strcmp(streak->error, NOT_LOGGED_IN) == 0;

		/* A user who doubts the guess about the login also doubts that these calls fail. */
		if (lacks_login || !allows[REASON_NO_RECOVERY])
			return (struct drill_lapse){.reason = REASON_NO_RECOVERY,
			    .program = pool_text(setup->pool, streak->program),
			    .error = pool_text(setup->pool, streak->error),
			    .n_failed = streak->count,
			    .lacks_login = lacks_login};
	}
	if (trial->runs[0].status != 0)
		return (struct drill_lapse){.reason = REASON_NONE};
	if (change->is_operation && allows[REASON_IGNORED_ERROR] && stopped_working(setup, log))
		return (struct drill_lapse){.reason = REASON_NO_RECOVERY};
	return find_skipped(setup, &log->work);
}

int lapses_check(
    const struct setup *setup, size_t number, struct drill_trial *trial, struct error *err)
{
	struct event_log log;
	int rc;

	/* A second run has less work to do than the baseline, so the two can't be compared. */
	if (!trial->change || trial->variant == VARIANT_RERUN)
		return 0;
	rc = read_log(setup, number, &log, err);
	if (rc == 0 && log.faulted_process != 0)
		trial->lapse = find_lapse(setup, &log, trial);
	if (setup->request->allows[trial->lapse.reason])
		trial->lapse.reason = REASON_NONE;
	bytes_done(&log.text);
	return rc;
}
