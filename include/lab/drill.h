/*
 * The drill: runs a command many times from one estate, with a fault at one of its changes or with
 * a guess answered the other way, and compares each end with that of a run without either.
 */
#ifndef LOCALHSM_LAB_DRILL_H
#define LOCALHSM_LAB_DRILL_H

#include "base/attributes.h"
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
	DRILL_STUCK,     /* it failed twice */
	DRILL_SILENT,    /* status 0 in either run, and another end */
	DRILL_LOST,      /* key material of the start and of the clean end is gone */
	DRILL_VERDICTS
};
const char *drill_verdict_name(enum drill_verdict verdict);

enum drill_difference_kind {
	END_LOST,         /* key material that is in no cluster and not in KMS */
	END_MISSING,      /* only the clean end has it */
	END_DOUBLED,      /* the clean end has fewer of it */
	END_LEFT_OVER,    /* the clean end does not have it */
	END_INCONSISTENT, /* the HSMs disagree about it, and not so at the clean end */
	END_CHANGED,      /* both have it, with other properties */
	END_KINDS
};
const char *drill_difference_name(enum drill_difference_kind kind); /* "left-over" */

/* How an end differs from the clean one. The texts may hold users' labels and names. */
struct drill_difference {
	enum drill_difference_kind kind;
	const char *subject; /* "the key data of alice in cluster-abc" */
	const char *detail;  /* continues the subject: "is on 2 of 3 HSMs" */
};
struct drill_differences {
	struct drill_difference *items; /* the worst kind first */
	size_t count;
};

/* A change that the clean run made. */
struct drill_change {
	const char *kind;    /* "user-create"; of the control plane and KMS "CreateHsm" */
	unsigned ordinal;    /* among the requests of that kind, from 1; refused ones count */
	bool is_call;        /* of the control plane or KMS: the faults of one HSM do not apply */
	const char *subject; /* a username or a label; "" if it is not known */
	const char *command; /* the command or call, without secrets; of a library its program */
};

/* One run of the command. */
struct drill_run {
	int status;         /* as a shell has it */
	bool timed_out;     /* by the limit on its time or on its output */
	const char *output; /* standard output and error together: the end, or all with only */
	bool has_waited;    /* it made no change for long, so the clock was advanced */
};

struct drill_trial {
	const char *name; /* for --only: "user-create:2:refuses", "guess:ADMIN_KEY_LIST" */
	/* Either a change of the drill and its fault, or NULL, TRIAL_NO_FAULT and a guess. */
	const struct drill_change *change;
	enum trial_fault fault;
	int guess; /* an enum guess_id, or -1 */

	enum drill_verdict verdict;
	bool is_met;         /* false: this time the command did not come to that change */
	const char *command; /* that met the fault, as in struct drill_change; NULL for a guess */
	struct drill_run runs[2];
	size_t n_runs;
	struct drill_differences differences;
};

struct drill {
	struct pool pool;
	const char *const *words; /* the command */
	size_t n_words;
	struct drill_change *changes; /* in the order of the clean run */
	size_t n_changes;
	struct drill_trial *trials; /* by change, then by fault; the guesses come last */
	size_t n_trials;
	size_t n_skipped;       /* changes that have no trial, because the default is a sample */
	unsigned limit_seconds; /* after which a run was ended */
	unsigned clean_milliseconds; /* of a clean run */
	bool has_mounts; /* each run had a mount namespace, with its copies over the user's files */
	bool has_input;  /* the runs read the drill's standard input */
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
	const char *only;        /* the name of a trial, or NULL */
	unsigned limit_seconds;  /* of a run; 0: a multiple of the clean run's time */
	uint64_t copy_megabytes; /* the most that the current directory may hold */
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
/* Whether every verdict is better than fail_on. */
bool drill_passes(const struct drill_view *view);
/* Writes the members that drill_reply declares into an open object. */
extern const struct reply_node drill_reply;
void drill_write_json(struct json_writer *out, const struct drill_view *view);
/* On a screen, the worst and the verdict come last. Marks out as failed if memory runs out. */
void drill_write_page(const struct drill_view *view, struct page_medium medium, struct bytes *out);
/* Each trial is a test. */
void drill_write_junit(const struct drill_view *view, struct bytes *out);

#endif
