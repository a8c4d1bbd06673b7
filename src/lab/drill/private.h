/* Inside the drill: directories of trials, their processes, and the changes that they made. */
#ifndef LOCALHSM_LAB_DRILL_PRIVATE_H
#define LOCALHSM_LAB_DRILL_PRIVATE_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/guess-set.h"
#include "lab/drill.h"
#include "lab/drill/end.h"

#include <limits.h>

/* Clean runs have the first numbers: two before the trials, and the others if a name may vary. */
#define CLEAN_RUNS_MAX 4

/* What the clean runs show of the way in which the command keeps passwords. */
struct clean_passwords {
	struct password_notes runs[2];
	struct drill_trial first;
	struct drill_subjects hidden, closed; /* as in struct drill */
};

/* What all trials share. */
struct setup {
	const struct drill_request *request;
	struct pool *pool; /* the drill's */
	struct isolation *isolation;
	unsigned limit_ms; /* of a run */
	unsigned
	    waiting_ms; /* a run without a change for so long waits for the service; 0: never */
	struct drill_end *start, *clean;
	struct guess_set guesses; /* on which the clean run relied */
	struct clean_passwords passwords;
	size_t n_clean_runs;
	bool is_lenient; /* strict mode is off, to find out whether it causes a failure */
	struct drill_subjects outputs; /* the files that every baseline run fills */
	/* Of the clean run: its wraps, and the keys that its files hold wrapped at the end. */
	size_t n_wraps, n_saved;
	bool only_exports; /* it deletes a key, and unwraps or imports none */
	int stop;          /* in a worker: a pipe whose other end is closed when the drill ends */
};

/* A file in the directory of the trial of this number; name may be "". Returns path. */
const char *trial_path(
    const struct setup *setup, size_t number, const char *name, char path[PATH_MAX]);

/* isolation.c */

/* Prepares the private files, and chooses how to protect the originals. ERR_RUN. */
MUST_CHECK int isolation_begin(struct setup *setup, struct error *err);
/*
 * Moves the TMPDIR of later runs to another private mount, so that the command can rename files
 * into that mount. *has_moved is false once every mount has been tried.
 */
MUST_CHECK int isolation_move_temporary(
    const struct setup *setup, bool *has_moved, struct error *err);
/* Tells the drill which protection it had. Call it in any case. */
void isolation_end(struct setup *setup, struct drill *drill);

/* landlock.c */

/*
 * Lets later runs create files in directories such as /tmp. Landlock then no longer protects the
 * user's files below those directories, so they are checked after each run instead.
 * *has_changed is false if those directories were already allowed. ERR_RUN.
 */
MUST_CHECK int landlock_allow_public(
    const struct setup *setup, bool *has_changed, struct error *err);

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

/* run.c */

/*
 * Runs the trials that have not run yet, numbered from first. what is for the progress. A failure
 * of one ends the others, and so does a trial that weighs stop_on, unless that is DRILL_VERDICTS.
 */
MUST_CHECK int run_workers(struct setup *setup, struct drill_trial *trials, size_t count,
    size_t first, const char *what, enum drill_verdict stop_on, struct error *err);

/* clean.c */

/* Runs the command twice without a fault, and notes what trials are compared with. */
MUST_CHECK int clean_run(
    struct setup *setup, struct drill *drill, struct bytes *explanation, struct error *err);
/* Runs it again if a name may hold the minute or the day. *has_learnt: earlier ends are in doubt.
 */
MUST_CHECK int clean_run_later(
    struct setup *setup, struct drill *drill, bool *has_learnt, struct error *err);

/* choose.c */

/* The trials with one fault or one guess, or the one that the request names. ERR_RUN. */
MUST_CHECK int choose_trials(const struct setup *setup, struct drill *drill, struct error *err);
/* Whether the command went on after a failed read, which may do harm when all is there already. */
bool choose_wants_rerun(const struct setup *setup, const struct drill *drill);
/* Adds the repetitions that the results call for. may_rerun: a second clean run changes nothing. */
void choose_repetitions(const struct setup *setup, struct drill *drill, bool may_rerun);

/* traces.c */

#define TRACE_MAX 64 /* more than the longest password */

/* file is TRIAL_PASSWORDS or TRIAL_WRAPS. The notes are in the drill's pool. */
MUST_CHECK int traces_read(const struct setup *setup, size_t number, const char *file,
    struct password_notes *notes, struct error *err);
/* Searches the trial's private files and its TMPDIR. */
bool trace_is_in_files(const struct setup *setup, size_t number, const struct trial_password *note);
/* In the command's variables or words, or in the trial's output. */
bool trace_is_in_texts(
    const struct setup *setup, const struct drill_trial *trial, const struct trial_password *note);
/* Searches the files that were copied for the trials, as they were before any run. */
bool trace_was_in_directory(const struct setup *setup, const struct trial_password *note);

/* exports.c */

/* After the first clean run. */
MUST_CHECK int exports_learn(struct setup *setup, const struct drill *drill, struct error *err);
/* Adds a difference if the trial has deleted a key that a clean run saves first. */
MUST_CHECK int exports_check(const struct setup *setup, size_t number, const struct drill_end *end,
    struct drill_trial *trial, struct error *err);

/* outputs.c */

/* Lists the files in the working directory that the first baseline run filled. ERR_RUN. */
MUST_CHECK int outputs_learn(struct setup *setup, struct error *err);
/* Drops the files that another baseline run didn't fill. Returns true if there were any. */
bool outputs_narrow(struct setup *setup, size_t number);
/* Returns true if the name of an output file contains a digit, and so might contain a time. */
bool outputs_have_numbered_name(const struct setup *setup);
/* If the trial reported success, appends a difference for each missing or empty output file. */
MUST_CHECK int outputs_check(
    const struct setup *setup, size_t number, struct drill_trial *trial, struct error *err);

/* obstacles.c */

/* The errors in a run's output that the isolation caused. */
struct obstacles {
	const char *explanation;     /* complete sentences about the first error, or NULL */
	bool needs_public_directory; /* the run couldn't create a file in a directory like /tmp */
	bool crosses_mounts;         /* a rename or hard link between two mounts failed */
};
struct obstacles obstacles_find(const struct setup *setup, size_t number);
/* Describes how the isolation could make a command fail without a recognizable error. */
const char *obstacles_suggest(const struct setup *setup);
/* Returns the first line of untrusted text, shortened and escaped for use in a message. */
const char *obstacles_quote(struct pool *pool, const char *line);

/* passwords.c */

/* After the two clean runs, and again when the clean end has other names. */
MUST_CHECK int passwords_learn(struct setup *setup, struct error *err);
/* Adds a difference for each password that is gone. last_run: where its notes begin, in bytes. */
MUST_CHECK int passwords_check(const struct setup *setup, size_t number, size_t last_run,
    const struct drill_end *end, struct drill_trial *trial, struct error *err);

/* trial.c */

MUST_CHECK int trial_open_estate(
    const struct setup *setup, size_t number, struct estate **estate, struct error *err);
MUST_CHECK int trial_read_end(const struct setup *setup, size_t number, struct estate *estate,
    struct drill_end **end, struct error *err);
/* Advances the clock of the trial's estate, and runs what the service has to do meanwhile. */
MUST_CHECK int trial_catch_up(
    const struct setup *setup, size_t number, unsigned minutes, struct error *err);
/* In a worker: carries out the trial, and saves the result. A clean run has no name. */
void trial_work(const struct setup *setup, size_t number, struct drill_trial *trial);
/* Reads that result, or raises the worker's error. */
MUST_CHECK int trial_load(
    const struct setup *setup, size_t number, struct drill_trial *trial, struct error *err);

/* changes.c */

/* The changes and reads that a clean run made, and the guesses on which it relied. */
MUST_CHECK int changes_read(const struct setup *setup, size_t number, struct estate *estate,
    struct drill *drill, struct guess_set *guesses, struct error *err);
/*
 * Sets is_met, has_gone_on, has_deleted, n_wraps, command and guesses of a trial with a fault.
 * run_end: the size of TRIAL_CHANGES after the run that had the fault.
 */
MUST_CHECK int changes_find_fault(const struct setup *setup, size_t number, struct estate *estate,
    size_t run_end, struct drill_trial *trial, struct error *err);

#endif
