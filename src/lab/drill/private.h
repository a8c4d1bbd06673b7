/* Declares the functions that the drill's source files share. For an overview, see run.c. */
#ifndef LOCALHSM_LAB_DRILL_PRIVATE_H
#define LOCALHSM_LAB_DRILL_PRIVATE_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/guess-set.h"
#include "lab/drill.h"
#include "lab/drill/state.h"

#include <limits.h>

/*
 * Baseline runs use the directory numbers below this value, and trials use the rest. Two baseline
 * runs always happen, and more are added if a name might contain a timestamp.
 */
#define BASELINE_RUNS_MAX 4

/* Records how the command handled passwords in the baseline runs. */
struct baseline_passwords {
	struct password_notes runs[2];
	struct drill_trial first;
	/* See the fields with the same names in struct drill. */
	struct drill_names untraced_users, locked_clusters;
};

/* Contains the settings and baseline results that all trials share. */
struct setup {
	const struct drill_request *request;
	struct pool *pool; /* The memory pool of the struct drill that is being filled in. */
	struct isolation *isolation;
	unsigned limit_ms; /* The time limit for each run of the command. */
	/* Advance the simulated clock if a run changes nothing for this long. 0 disables this. */
	unsigned idle_ms;
	struct drill_state *start, *baseline;
	struct guess_set guesses; /* The assumptions about AWS that the baseline run relied on. */
	struct baseline_passwords passwords;
	size_t n_baseline_runs;
	/* True while the command is rerun with strict mode off, to diagnose a failure. */
	bool is_lenient;
	struct drill_names outputs; /* The output files that every baseline run writes. */
	/*
	 * The number of wrap requests in the baseline run, and the number of wrapped keys that it
	 * saved to files.
	 */
	size_t n_wraps, n_saved;
	/* True if the baseline run deletes a key, but never unwraps or imports one. */
	bool only_exports;
	/*
	 * A pipe that tells a worker process to stop. The parent closes the write end to signal
	 * this.
	 */
	int stop;
};

/*
 * Returns the path of 'name' in the directory of trial 'number'. The result is stored in 'path'.
 * Pass an empty name to get the directory itself.
 */
const char *trial_path(
    const struct setup *setup, size_t number, const char *name, char path[PATH_MAX]);

/* isolation.c */

/* Copies the user's files, and chooses how to protect the originals. Fails with ERR_RUN. */
MUST_CHECK int isolation_begin(struct setup *setup, struct error *err);
/*
 * Moves the TMPDIR of later runs to another private mount, so that the command can rename files
 * into that mount. *has_moved is false once every mount has been tried.
 */
MUST_CHECK int isolation_move_temporary(
    const struct setup *setup, bool *has_moved, struct error *err);
/*
 * Records in 'drill' how the user's files were protected, and releases the resources. Call this
 * even if isolation_begin() failed.
 */
void isolation_end(struct setup *setup, struct drill *drill);

/* landlock.c */

/*
 * Allows later runs to create files in directories such as /tmp. Landlock then no longer protects
 * the user's files below those directories, so the files are checked after each run instead. Sets
 * '*has_changed' to false if those directories were already allowed. Fails with ERR_RUN.
 */
MUST_CHECK int landlock_allow_public(
    const struct setup *setup, bool *has_changed, struct error *err);

/* copy.c */

/*
 * Creates a trial's directory, with private copies of the simulated account, the client
 * configuration, and the user's files. Fails with ERR_RUN.
 */
MUST_CHECK int copy_for_trial(const struct setup *setup, size_t number, struct error *err);

/* process.c */

int64_t milliseconds_now(void);
/*
 * Runs the tested command once under 'localhsm run', and then kills any processes that it left
 * behind. 'target' names the fault to inject, and 'guess' names the assumption about AWS to change.
 * Either may be NULL. Fails with ERR_RUN or ERR_INTERRUPTED.
 */
MUST_CHECK int process_run(const struct setup *setup, size_t number, const char *target,
    const char *guess, struct drill_run *run, struct error *err);

/* run.c */

/*
 * Runs the pending trials in parallel worker processes. Their directories are numbered from
 * 'first', and 'what' labels the progress display. All workers are stopped if one reports an error,
 * or if a trial's result reaches 'stop_on'. Pass DRILL_VERDICTS to continue after any result.
 */
MUST_CHECK int run_workers(struct setup *setup, struct drill_trial *trials, size_t count,
    size_t first, const char *what, enum drill_verdict stop_on, struct error *err);

/* baseline.c */

/* Runs the command twice without faults, and records the results as the baseline. */
MUST_CHECK int baseline_run(
    struct setup *setup, struct drill *drill, struct bytes *explanation, struct error *err);
/*
 * Performs an extra baseline run to detect names that change slowly, such as names that contain the
 * current minute. Sets '*baseline_changed' if trials that differed from the baseline must be rerun.
 */
MUST_CHECK int baseline_run_again(
    struct setup *setup, struct drill *drill, bool *baseline_changed, struct error *err);

/* choose.c */

/*
 * Adds the first round of trials, or only the trials that --only names. Fails with ERR_RUN if a
 * name is unknown.
 */
MUST_CHECK int choose_trials(const struct setup *setup, struct drill *drill, struct error *err);
/*
 * Returns true if the command ignored a failed read request in some trial. Such a command might
 * create duplicates when it is run a second time.
 */
bool choose_wants_rerun(const struct setup *setup, const struct drill *drill);
/*
 * Adds the second round of trials, based on the results of the first. Set 'may_rerun' only if
 * running the command twice gives the same result as running it once.
 */
void choose_repetitions(const struct setup *setup, struct drill *drill, bool may_rerun);

/* traces.c */

#define TRACE_MAX 64 /* This limit exceeds the maximum password length. */

/*
 * Reads the password or wrapped key fingerprints that a trial recorded. 'file' is TRIAL_PASSWORDS
 * or TRIAL_WRAPS. The records are allocated from 'setup->pool'.
 */
MUST_CHECK int traces_read(const struct setup *setup, size_t number, const char *file,
    struct password_notes *notes, struct error *err);
/*
 * Returns true if the password or wrapped key appears in the trial's files or temporary directory.
 */
bool trace_is_in_files(const struct setup *setup, size_t number, const struct trial_password *note);
/* Returns true if the password appears in the command's environment, arguments, or output. */
bool trace_is_in_command(
    const struct setup *setup, const struct drill_trial *trial, const struct trial_password *note);
/* Returns true if the password appeared in the user's files before any run. */
bool trace_was_in_original_files(const struct setup *setup, const struct trial_password *note);

/* exports.c */

/* Records how many keys the command exports. Call this after the first baseline run. */
MUST_CHECK int exports_learn(struct setup *setup, const struct drill *drill, struct error *err);
/*
 * Reports a lost key if the trial deleted keys, but exported fewer of them than the baseline run.
 */
MUST_CHECK int exports_check(const struct setup *setup, size_t number,
    const struct drill_state *state, struct drill_trial *trial, struct error *err);

/* outputs.c */

/*
 * Lists the non-empty files that the first baseline run wrote in the working directory. Fails with
 * ERR_RUN.
 */
MUST_CHECK int outputs_learn(struct setup *setup, struct error *err);
/*
 * Removes from the list of expected output files any that baseline run 'number' didn't write.
 * Returns true if the list changed.
 */
bool outputs_narrow(struct setup *setup, size_t number);
/* Returns true if the name of an output file contains a digit, and so might contain a timestamp. */
bool outputs_have_numbered_name(const struct setup *setup);
/* If the trial reported success, appends a difference for each missing or empty output file. */
MUST_CHECK int outputs_check(
    const struct setup *setup, size_t number, struct drill_trial *trial, struct error *err);

/* obstacles.c */

/* Describes the errors in a run's output that the drill's sandbox caused. */
struct obstacles {
	/* An explanation of the first error, in complete sentences, or NULL. */
	const char *explanation;
	/* True if the command couldn't create a file in a directory such as /tmp. */
	bool needs_public_directory;
	/* True if a rename or hard link failed because it crossed a mount point. */
	bool crosses_mounts;
};
struct obstacles obstacles_find(const struct setup *setup, size_t number);
/*
 * Returns troubleshooting advice for a failure that the sandbox might have caused, if no specific
 * error was recognized.
 */
const char *obstacles_suggest(const struct setup *setup);
/* Returns the first line of untrusted text, shortened and escaped for use in a message. */
const char *obstacles_quote(struct pool *pool, const char *line);

/* passwords.c */

/*
 * Records how the baseline runs handle passwords. Call this after the second baseline run, and
 * again whenever the name patterns change.
 */
MUST_CHECK int passwords_learn(struct setup *setup, struct error *err);
/*
 * Adds a difference for each password that the trial lost. 'last_run' is the offset in
 * TRIAL_PASSWORDS at which the records of the last run begin.
 */
MUST_CHECK int passwords_check(const struct setup *setup, size_t number, size_t last_run,
    const struct drill_state *state, struct drill_trial *trial, struct error *err);

/* trial.c */

MUST_CHECK int trial_open_estate(
    const struct setup *setup, size_t number, struct estate **estate, struct error *err);
MUST_CHECK int trial_read_state(const struct setup *setup, size_t number, struct estate *estate,
    struct drill_state **state, struct error *err);
/* Advances the trial's simulated clock, and runs the background operations that become due. */
MUST_CHECK int trial_catch_up(
    const struct setup *setup, size_t number, unsigned minutes, struct error *err);
/*
 * Executes a trial in a worker process, and saves the result to a file. A trial without a name is a
 * baseline run.
 */
void trial_work(const struct setup *setup, size_t number, struct drill_trial *trial);
/* Loads the result that trial_work() saved. If the worker failed, raises the worker's error. */
MUST_CHECK int trial_load(
    const struct setup *setup, size_t number, struct drill_trial *trial, struct error *err);

/* changes.c */

/* Reads the requests that a baseline run sent, and the assumptions about AWS that it relied on. */
MUST_CHECK int changes_read(const struct setup *setup, size_t number, struct estate *estate,
    struct drill *drill, struct guess_set *guesses, struct error *err);
/*
 * Reads a trial's request log to find out whether the fault was injected and what the command did
 * afterward, and stores the results in 'trial'. 'run_end' is the size that the log had after the
 * first run.
 */
MUST_CHECK int changes_find_fault(const struct setup *setup, size_t number, struct estate *estate,
    size_t run_end, struct drill_trial *trial, struct error *err);

#endif
