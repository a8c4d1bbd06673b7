/*
 * A drill is a fault-injection test for a script. It runs the script without faults to get a
 * baseline, and then runs many test cases, called trials. Every trial starts from the same copy of
 * the simulated AWS account. A trial injects a fault into one request, or changes one of localhsm's
 * assumptions about AWS, and then compares the final state with the baseline.
 *
 * Call drill_run(), pass the result to one of the drill_write functions, and then call
 * drill_done().
 */
#ifndef LOCALHSM_LAB_DRILL_H
#define LOCALHSM_LAB_DRILL_H

#include "base/attributes.h"
#include "base/guess-set.h"
#include "base/pool.h"
#include "base/reply-node.h"
#include "base/trial.h"
#include "lab/document.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bytes;
struct error;
struct json_writer;
struct ports;

/* The possible results of a fault-injection trial, ordered from best to worst. */
enum drill_verdict {
	DRILL_SAME,      /* The command succeeded, and the final state matches the baseline. */
	DRILL_RECOVERED, /* The command failed, but a rerun produced the correct state. */
	DRILL_STUCK,     /* The command failed again when it was rerun, or it timed out. */
	DRILL_SILENT,    /* The command reported success, but the final state is wrong. */
	DRILL_LOST,      /* The command destroyed a key that the baseline run keeps. */
	DRILL_VERDICTS
};
const char *drill_verdict_name(enum drill_verdict verdict);

enum drill_difference_kind {
	DIFF_LOST,         /* The key material no longer exists in any cluster or in KMS. */
	DIFF_LOCKED_OUT,   /* The command lost a password that is needed to log in. */
	DIFF_MISSING,      /* The resource exists only after the baseline run. */
	DIFF_DUPLICATED,   /* There are more copies of the resource than in the baseline. */
	DIFF_LEFT_OVER,    /* The resource exists after the trial, but not in the baseline. */
	DIFF_INCONSISTENT, /* The resource differs between HSMs, unlike in the baseline. */
	DIFF_CHANGED,      /* The resource has different properties than in the baseline. */
	DIFF_KINDS
};
/* Returns the name that JSON output uses for this type of difference, such as "left-over". */
const char *drill_difference_name(enum drill_difference_kind kind);

enum drill_resource {
	RESOURCE_OTHER,
	RESOURCE_KEY,
	RESOURCE_USER,
	RESOURCE_POLICY,
	RESOURCE_CLUSTER,
	RESOURCE_KMS,
	RESOURCE_FILE
};

/*
 * Classifies a difference as damage if unfinished work can't explain it. A resource was either
 * duplicated, or was deleted or made unusable.
 */
enum drill_damage { DAMAGE_NONE, DAMAGE_DUPLICATE, DAMAGE_LOSS };

/*
 * Describes one difference between a trial's final state and the baseline. The strings can contain
 * user-supplied labels and names, so escape them before printing.
 */
struct drill_difference {
	enum drill_difference_kind kind;
	const char *subject; /* Names the affected resource, such as a key or a user. */
	/* Completes the sentence that 'subject' starts, for example with "is missing". */
	const char *detail;
	enum drill_resource resource;
	enum drill_damage damage;
	/*
	 * For a leftover resource, 'holders' is the number of HSMs that store it, and 'hsms' is the
	 * number of HSMs in the cluster. Both are 0 for other differences.
	 */
	unsigned holders, hsms;
};
struct drill_differences {
	struct drill_difference *items; /* The most serious differences come first. */
	size_t count;
};

#define DRILL_WRAP "key-wrap" /* The request type for exporting a key. */
#define DRILL_DELETE "key-delete"

/* Describes one request that the command sent during the baseline run. */
struct drill_change {
	const char *kind; /* The request type, such as "user-create" or "CreateHsm". */
	/*
	 * The request's number among all requests of its type, starting at 1. Rejected requests are
	 * counted too.
	 */
	unsigned ordinal;
	bool is_call; /* True if the request is an AWS API call rather than a request to an HSM. */
	const char *subject; /* The affected username or key label, or "" if it is unknown. */
	/*
	 * The command line or API call that sent the request, with secrets removed. If a library
	 * sent the request, this names the calling program.
	 */
	const char *command;
	bool is_read;
	/*
	 * 'index_in_kind' is the zero-based position among the listed requests of the same type,
	 * and 'n_of_kind' is the number of those requests.
	 */
	size_t index_in_kind, n_of_kind;
};

/* Records the outcome of running the tested command once. */
struct drill_run {
	int status;     /* The exit status, as a shell would report it. */
	bool timed_out; /* True if the run exceeded the time limit or the output size limit. */
	/*
	 * The last part of the combined standard output and standard error. Much more is kept with
	 * --only.
	 */
	const char *output;
	/* True if the simulated clock was advanced because the command appeared to be waiting. */
	bool advanced_clock;
};

enum drill_variant {
	VARIANT_NONE,
	/*
	 * Reruns the failed command immediately, before background operations finish. If the rerun
	 * fails too, a third run follows after those operations have finished.
	 */
	VARIANT_AT_ONCE,
	/* Runs the command once without faults, and then injects the fault into a second run. */
	VARIANT_RERUN,
};
#define DRILL_RUNS_MAX 3

struct drill_trial {
	/*
	 * The name that selects this trial with --only, such as "user-create:2:refuses",
	 * "guess:ADMIN_KEY_LIST", or "login:1:throttled+rerun".
	 */
	const char *name;
	/*
	 * The targeted request and the fault to inject. If the trial injects no fault, these fields
	 * are NULL and TRIAL_NO_FAULT.
	 */
	const struct drill_change *change;
	enum trial_fault fault;
	/*
	 * The assumption about AWS (an enum guess_id) that this trial treats as wrong, or -1 for
	 * none.
	 */
	int guess;
	/* Selects the conditions under which an earlier trial is repeated, if any. */
	enum drill_variant variant;
	/* The result of the trial that is being repeated, or DRILL_SAME if that trial didn't run.
	 */
	enum drill_verdict original_severity;

	enum drill_verdict verdict;
	bool was_injected; /* False if the command never sent the targeted request. */
	/* True if the command made another change after the fault, in the same run. */
	bool continued_after_fault;
	bool deleted_key; /* True if the command tried to delete a key in any run of this trial. */
	/* True if background operations changed the state between the first and second runs. */
	bool had_pending_work;
	/* The command line that received the fault, or NULL if the trial injects no fault. */
	const char *command;
	struct drill_run runs[DRILL_RUNS_MAX];
	size_t n_runs; /* The number of runs, which is 0 until the trial has been executed. */
	struct drill_differences differences;
	/* The number of key wrap requests, excluding the request that received the fault. */
	size_t n_wraps;
	struct guess_set guesses; /* The assumptions about AWS that the trial's runs relied on. */
};
/* Returns true if the trial repeats an earlier trial's fault under different conditions. */
bool drill_is_repetition(const struct drill_trial *trial);
bool drill_has_damage(const struct drill_trial *trial);
bool drill_has_timeout(const struct drill_trial *trial);
/*
 * Returns the result to compare with --fail-on. A DRILL_STUCK result is raised to DRILL_SILENT if
 * the trial caused damage or timed out.
 */
enum drill_verdict drill_severity(const struct drill_trial *trial);

/* A list of names, such as the names of users, clusters, or files. */
struct drill_names {
	const char **items;
	size_t count;
};

struct drill {
	struct pool pool;
	const char *const *argv; /* The tested command and its arguments. */
	size_t argc;
	/*
	 * The write requests and read requests of the baseline run, in the order in which they were
	 * sent.
	 */
	struct drill_change *changes, *reads;
	size_t n_changes, n_reads;
	/*
	 * The trials are ordered as follows: faults in write requests, faults in read requests,
	 * changed assumptions about AWS, and repeated trials.
	 */
	struct drill_trial *trials;
	size_t n_trials;
	/*
	 * The numbers of write and read requests that weren't tested, because only a sample is
	 * tested by default.
	 */
	size_t n_skipped, n_skipped_reads;
	bool has_stopped; /* True if --fail-fast stopped the drill early. */
	/* Patterns for the names that change from run to run, such as "signer-<varies>". */
	const char **varying;
	size_t n_varying;
	/* The users whose passwords couldn't be found even in the baseline run's files and output.
	 */
	struct drill_names untraced_users;
	/* The clusters in which no admin can log in, even after the baseline run. */
	struct drill_names locked_clusters;
	unsigned limit_seconds;         /* The time limit for each run of the command. */
	unsigned baseline_milliseconds; /* The duration of the first baseline run. */
	/* True if each run had a mount namespace, in which private copies hid the user's files. */
	bool has_mounts;
	bool has_landlock; /* True if Landlock protected the user's files. */
	/* Explains an error that the drill's sandbox caused in a baseline run. It may be NULL. */
	const char *obstacle;
	bool has_input; /* True if the command read from the drill's standard input. */
};
void drill_done(struct drill *drill);

struct drill_request {
	const char *const *argv; /* The command to test and its arguments. */
	size_t argc;
	const char *program; /* The path of the localhsm executable. */
	/*
	 * The drill's temporary directory. Its "estate" subdirectory must contain the initial
	 * simulated account, and that account's database must be closed.
	 */
	const char *workspace;
	/*
	 * The user's own localhsm directories, which the command must not access. See
	 * base/sandbox.h.
	 */
	const struct bytes *places;
	const struct ports *ports;
	unsigned jobs;
	bool tries_all;
	/* If true, no new trials start after a trial's result reaches 'fail_on'. */
	bool fails_fast;
	enum drill_verdict fail_on;
	/* The command's environment variables, which are searched for passwords. */
	char *const *environment;
	/* A comma-separated list of the trials to run, or NULL to run the default trials. */
	const char *only;
	/*
	 * The time limit for each run. If it is 0, the limit is derived from the duration of the
	 * baseline run.
	 */
	unsigned limit_seconds;
	uint64_t copy_megabytes; /* The maximum size of the working directory. */
};
/*
 * Copies the user's client directory, without its logs, into the workspace. If 'is_own' is true,
 * the directory belongs to localhsm and is copied whole. Otherwise, only its "etc" subdirectory is
 * copied. Fails with ERR_RUN.
 */
MUST_CHECK int drill_copy_client(const char *client, bool is_own, const char *workspace,
    const struct ports *ports, struct error *err);
/*
 * Runs the baseline and all trials. This function forks, so the process must be single-threaded.
 * Call drill_done() afterward, even if this function fails.
 *
 * Fails with ERR_RUN if the command can't be tested, and may then append details for the user to
 * 'explanation'. Fails with ERR_INTERRUPTED if a signal stops the drill.
 */
MUST_CHECK int drill_run(const struct drill_request *request, struct drill *drill,
    struct bytes *explanation, struct error *err);

/*
 * Contains the results of a drill and the options for printing them. To reproduce a trial, the
 * report prints 'before_only', "--only TRIAL", and 'after_only' as one command line.
 */
struct drill_view {
	const struct drill *drill;
	/* For example, "localhsm drill --apply estate.json", quoted for a shell. */
	const char *before_only;
	const char *after_only; /* For example, "-- sh rotate.sh". */
	/* True if the report includes each run's output, as it does with --only. */
	bool shows_output;
	/* The result at which the drill fails. DRILL_VERDICTS means that it never fails. */
	enum drill_verdict fail_on;
};
/*
 * Returns true if every trial's result is better than 'fail_on', and every selected request was
 * actually tested.
 */
bool drill_passes(const struct drill_view *view);
/*
 * 'drill_reply' declares the JSON fields, and drill_write_json() writes them into an open object.
 */
extern const struct reply_node drill_reply;
void drill_write_json(struct json_writer *out, const struct drill_view *view);
/*
 * Writes the report as text, Markdown, or HTML. On a terminal, the worst problem and the summary
 * come last so that they stay visible. Marks 'out' as failed if memory runs out.
 */
void drill_write_page(const struct drill_view *view, struct page_medium medium, struct bytes *out);
/* Writes the report as JUnit XML, with one test case for each trial. */
void drill_write_junit(const struct drill_view *view, struct bytes *out);

#endif
