/*
 * A drill is a fault-injection test for a script. It runs the script without faults to get a
 * baseline, and then runs many trials from the same initial estate. Each trial injects a fault into
 * one request, or simulates the alternative to one guess about AWS, and compares the final state
 * with the baseline. The code calls a baseline run "clean", and a final state an "end".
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

/* From good to bad. */
enum drill_verdict {
	DRILL_SAME,      /* status 0, and the clean end */
	DRILL_RECOVERED, /* it failed, and the second run reached the clean end */
	DRILL_STUCK,     /* it failed twice, or a run did not end */
	DRILL_SILENT,    /* status 0 in either run, and another end */
	DRILL_LOST,      /* key material of the start and of the clean end is gone */
	DRILL_VERDICTS
};
const char *drill_verdict_name(enum drill_verdict verdict);

enum drill_difference_kind {
	END_LOST,         /* key material that is in no cluster and not in KMS */
	END_LOCKED_OUT,   /* nobody has a password with which to log in */
	END_MISSING,      /* only the clean end has it */
	END_DOUBLED,      /* the clean end has fewer of it */
	END_LEFT_OVER,    /* the clean end does not have it */
	END_INCONSISTENT, /* the HSMs disagree about it, and not so at the clean end */
	END_CHANGED,      /* both have it, with other properties */
	END_KINDS
};
const char *drill_difference_name(enum drill_difference_kind kind); /* "left-over" */

enum drill_thing {
	THING_OTHER,
	THING_KEY,
	THING_USER,
	THING_POLICY,
	THING_CLUSTER,
	THING_KMS,
	THING_FILE
};

/* What cannot be just a step on the way from the start to the clean end. */
enum drill_harm { HARM_NONE, HARM_DOUBLED, HARM_GONE };

/* How an end differs from the clean one. The texts may hold users' labels and names. */
struct drill_difference {
	enum drill_difference_kind kind;
	const char *subject; /* "the key data of alice in cluster-abc" */
	const char *detail;  /* continues the subject: "is on 2 of 3 HSMs" */
	enum drill_thing thing;
	enum drill_harm harm;
	unsigned holders, hsms; /* of what is left over on HSMs; otherwise 0 */
};
struct drill_differences {
	struct drill_difference *items; /* the worst kind first */
	size_t count;
};

#define DRILL_WRAP "key-wrap" /* the kind of read that takes a key out of the estate */
#define DRILL_DELETE "key-delete"

/* A change or a read that the clean run made. */
struct drill_change {
	const char *kind;    /* "user-create"; of the control plane and KMS "CreateHsm" */
	unsigned ordinal;    /* among the requests of that kind, from 1; refused ones count */
	bool is_call;        /* of the control plane or KMS: the faults of one HSM do not apply */
	const char *subject; /* a username or a label; "" if it is not known */
	const char *command; /* the command or call, without secrets; of a library its program */
	bool is_read;
	size_t place, n_of_kind; /* among the drill's changes or reads of that kind, from 0 */
};

/* One run of the command. */
struct drill_run {
	int status;         /* as a shell has it */
	bool timed_out;     /* by the limit on its time or on its output */
	const char *output; /* standard output and error together: the end, or all with only */
	bool has_waited;    /* it made no change for long, so the clock was advanced */
};

enum drill_variant {
	VARIANT_NONE,
	VARIANT_AT_ONCE, /* the second run comes before the service has caught up; a third waits */
	VARIANT_RERUN,   /* a clean run has come before the run with the fault */
};
#define DRILL_RUNS_MAX 3

struct drill_trial {
	/* For --only: "user-create:2:refuses", "guess:ADMIN_KEY_LIST", "login:1:throttled+rerun" */
	const char *name;
	/* A change or read of the drill and its fault, or NULL and TRIAL_NO_FAULT. */
	const struct drill_change *change;
	enum trial_fault fault;
	int guess; /* an enum guess_id that has its other answer, or -1 */
	enum drill_variant variant;
	enum drill_verdict
	    plain_weight; /* of the trial that it repeats; DRILL_SAME if that has not run */

	enum drill_verdict verdict;
	bool is_met;      /* false: this time the command did not come to that change */
	bool has_gone_on; /* the run with the fault made another change after it */
	bool has_deleted; /* one of its runs has asked to delete a key */
	bool has_lagged;  /* the service changed something between the first run and the second */
	const char *command; /* that met the fault, as in struct drill_change; NULL for a guess */
	struct drill_run runs[DRILL_RUNS_MAX];
	size_t n_runs; /* 0: it has not run */
	struct drill_differences differences;
	size_t n_wraps;           /* that its runs asked for, except the one with the fault */
	struct guess_set guesses; /* on which its runs relied */
};
/* Whether it repeats the trial of a fault, with a guess or as a variant. */
bool drill_is_repetition(const struct drill_trial *trial);
bool drill_is_harmed(const struct drill_trial *trial);
bool drill_is_endless(const struct drill_trial *trial);
/* The verdict, for --fail-on. A stuck trial that is harmed or endless weighs as DRILL_SILENT. */
enum drill_verdict drill_weight(const struct drill_trial *trial);

/* Users or clusters, as differences name them. */
struct drill_subjects {
	const char **items;
	size_t count;
};

struct drill {
	struct pool pool;
	const char *const *words; /* the command */
	size_t n_words;
	struct drill_change *changes, *reads; /* in the order of the clean run */
	size_t n_changes, n_reads;
	/* By change and then by fault, the same for the reads, the guesses, and the repetitions. */
	struct drill_trial *trials;
	size_t n_trials;
	/* Those that have no trial, because the default is a sample. */
	size_t n_skipped, n_skipped_reads;
	bool has_stopped;     /* at the first trial that failed */
	const char **varying; /* names that differ from run to run: "signer-<varies>" */
	size_t n_varying;
	struct drill_subjects
	    hidden; /* users whose password a clean run keeps where no search finds it */
	struct drill_subjects
	    closed;             /* clusters in which a clean run leaves no admin who can log in */
	unsigned limit_seconds; /* after which a run was ended */
	unsigned clean_milliseconds; /* of a clean run */
	bool has_mounts; /* each run had a mount namespace, with its copies over the user's files */
	bool has_landlock; /* Landlock protected the user's files instead */
	const char
	    *obstacle;  /* explains an error that the isolation caused in a baseline run, or NULL */
	bool has_input; /* the runs read the drill's standard input */
};
void drill_done(struct drill *drill);

struct drill_request {
	const char *const *words; /* the command */
	size_t n_words;
	const char *program; /* the path of localhsm */
	/* A directory that is the drill's own. Its subdirectory estate has the start, closed. */
	const char *workspace;
	const struct bytes *places; /* of the user: see base/sandbox.h */
	const struct ports *ports;
	unsigned jobs;
	bool tries_all;
	bool fails_fast; /* no trial begins after one has weighed fail_on */
	enum drill_verdict fail_on;
	char *const *environment; /* the command's, in which it may keep passwords */
	const char *only;         /* names of trials with commas between them, or NULL */
	unsigned limit_seconds;   /* of a run; 0: a multiple of the clean run's time */
	uint64_t copy_megabytes;  /* the most that the current directory may hold */
};
/*
 * Copies the files of a client host, without its logs, to the start in the workspace. Of one that
 * is_own to an estate it copies all, and of another only etc. ERR_RUN.
 */
MUST_CHECK int drill_copy_client(const char *client, bool is_own, const char *workspace,
    const struct ports *ports, struct error *err);
/*
 * Runs the drill in child processes, so the caller must have one thread. ERR_RUN if the command
 * cannot be drilled: explanation then gets lines for the user, if there are any. ERR_INTERRUPTED.
 * The caller calls drill_done, also on failure.
 */
MUST_CHECK int drill_run(const struct drill_request *request, struct drill *drill,
    struct bytes *explanation, struct error *err);

/* Output */

/* How the findings are repeated: the user's own command line around --only TRIAL. */
struct drill_view {
	const struct drill *drill;
	const char *before_only;    /* "localhsm drill --apply estate.json", quoted for a shell */
	const char *after_only;     /* "-- sh rotate.sh" */
	bool shows_output;          /* all output of each run: for --only */
	enum drill_verdict fail_on; /* DRILL_VERDICTS: it always passes */
};
/* Whether every trial weighs less than fail_on, and the trials have met their faults. */
bool drill_passes(const struct drill_view *view);
/* Writes the members that drill_reply declares into an open object. */
extern const struct reply_node drill_reply;
void drill_write_json(struct json_writer *out, const struct drill_view *view);
/* On a screen, the worst and the verdict come last. Marks out as failed if memory runs out. */
void drill_write_page(const struct drill_view *view, struct page_medium medium, struct bytes *out);
/* Each trial is a test. */
void drill_write_junit(const struct drill_view *view, struct bytes *out);

#endif
