/* Inside the drill: directories of trials, their processes, and the changes that they made. */
#ifndef LOCALHSM_LAB_DRILL_PRIVATE_H
#define LOCALHSM_LAB_DRILL_PRIVATE_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/guess-set.h"
#include "lab/drill.h"
#include "lab/drill/end.h"

#include <limits.h>

/* What all trials share. */
struct setup {
	const struct drill_request *request;
	struct pool *pool; /* the drill's */
	struct isolation *isolation;
	unsigned limit_ms; /* of a run */
	unsigned
	    waiting_ms; /* a run without a change for so long waits for the service; 0: never */
	struct drill_end *start, *clean;
	int stop; /* in a worker: a pipe whose other end is closed when the drill ends */
};

/* A file in the directory of the trial of this number; name may be "". Returns path. */
const char *trial_path(
    const struct setup *setup, size_t number, const char *name, char path[PATH_MAX]);

/* isolation.c */

/* Copies the current directory, and finds out what protects it. ERR_RUN. */
MUST_CHECK int isolation_begin(struct setup *setup, struct error *err);
/* Tells the drill which protection it had. Call it in any case. */
void isolation_end(struct setup *setup, struct drill *drill);

/* copy.c */

/* Makes the directory of a trial: its own estate, client host and working directory. ERR_RUN. */
MUST_CHECK int copy_for_trial(const struct setup *setup, size_t number, struct error *err);

/* process.c */

int64_t milliseconds_now(void);
/*
 * Runs the command under localhsm run, and ends all processes that it has started. target and guess
 * may be NULL. ERR_RUN, ERR_INTERRUPTED.
 */
MUST_CHECK int process_run(const struct setup *setup, size_t number, const char *target,
    const char *guess, struct drill_run *run, struct error *err);

/* trial.c */

MUST_CHECK int trial_open_estate(
    const struct setup *setup, size_t number, struct estate **estate, struct error *err);
/* Advances the clock of the trial's estate, and runs what the service has to do meanwhile. */
MUST_CHECK int trial_catch_up(
    const struct setup *setup, size_t number, unsigned minutes, struct error *err);
/* In a worker: carries out the trial, and saves the result. A clean run has no name. */
void trial_work(const struct setup *setup, size_t number, struct drill_trial *trial);
/* Reads that result, or raises the worker's error. */
MUST_CHECK int trial_load(
    const struct setup *setup, size_t number, struct drill_trial *trial, struct error *err);

/* changes.c */

/* The changes that a clean run made, and the guesses on which it relied. */
MUST_CHECK int changes_read(const struct setup *setup, size_t number, struct estate *estate,
    struct drill *drill, struct guess_set *guesses, struct error *err);
/* Sets is_met and command of a trial with a fault. */
MUST_CHECK int changes_find_fault(const struct setup *setup, size_t number, struct estate *estate,
    struct drill_trial *trial, struct error *err);

#endif
