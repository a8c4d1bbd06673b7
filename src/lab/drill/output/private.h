/*
 * Declares the functions that are shared by the output formats of 'localhsm drill'.
 *
 * This code runs after drill_run() has finished, and never changes the results. causes.c infers why
 * each trial failed, and groups the trials that have the same cause. advice.c maps each cause to a
 * fix. page.c, json.c, and junit.c then write the report.
 */
#ifndef LOCALHSM_LAB_DRILL_OUTPUT_PRIVATE_H
#define LOCALHSM_LAB_DRILL_OUTPUT_PRIVATE_H

#include "base/plural.h"
#include "lab/document/page.h"
#include "lab/drill.h"

/* summary.c */

#define DRILL_PRIVATE                                                                              \
	"Each trial used private copies of your estate, client configuration, and "                \
	"working directory, and of files in your home directory and your script's directory."
#define DRILL_SHARED                                                                               \
	"The drill isn't a sandbox. Temporary directories, devices, and the paths of "             \
	"--use-original are shared by all trials, and changes to them are not undone."
#define DRILL_WAITS_UNTESTED                                                                       \
	"The waits weren't tested, because the command timed out when asynchronous operations "    \
	"took time. If the command only needs more time, increase --timeout. Otherwise, check "    \
	"that each loop reads the state again."
#define DRILL_MISSING_ADVICE                                                                       \
	"The drill doesn't compare the effects of every change, so check whether the command "     \
	"skipped a required step. If the step is optional, ignore this warning."
#define DRILL_NOT_COMPARED                                                                         \
	"The drill didn't check the command's output, or the contents of the files that the "      \
	"command wrote. It also didn't check session keys, tags, grants, key policies, backup "    \
	"settings, the Availability Zones of HSMs, CloudHSM Classic resources, or the key "        \
	"material of new keys."

/* Returns the number of trials that had the specified result. */
size_t drill_count(const struct drill *drill, enum drill_verdict verdict);
/*
 * Returns the number of requests that we planned to inject a fault into, but couldn't. This happens
 * if the tested command sent a request in the baseline run, but not in the later trials. Read-only
 * requests of the same type count as one request.
 */
size_t drill_count_untested(const struct drill *drill);
/* Returns the number of trials in which an application stayed down only for lack of a login. */
size_t drill_count_lacking_login(const struct drill *drill);
/* Returns the first trial for which drill_misses_change() is true, or NULL. */
const struct drill_trial *drill_find_missing_change(const struct drill *drill);
/* Returns true if the summary has a warning, for example that a result depends on a guess. */
bool drill_has_warnings(const struct drill_view *view);
/* Appends a one-line summary of the overall result. */
void drill_append_summary(const struct drill_view *view, struct bytes *out);
void drill_append_command(const struct drill *drill, struct bytes *out);
/* Appends the command line that reruns just this trial. */
void drill_append_repeat(
    const struct drill_view *view, const struct drill_trial *trial, struct bytes *out);
/*
 * A caveat is a note in the report about something that couldn't be tested. These functions return
 * the number of caveats, and append the text of one caveat.
 */
size_t drill_count_caveats(const struct drill *drill);
void drill_append_caveat(const struct drill *drill, size_t index, struct bytes *out);
/* Returns a sentence that says how the user's original files were protected. */
const char *drill_protection(const struct drill *drill);

/* Appends a sentence that lists the types of request that weren't tested. */
void drill_append_untested(const struct drill *drill, struct bytes *out);

/* scenario.c */

#define SCENARIO_LIMITS                                                                            \
	"The drill tested only this request, and sent one at a time. It isn't a sandbox."

#define PICTURE_MAX 38
struct picture {
	char text[PICTURE_MAX + 1];
};
/* Returns one character for each of the scenario's marks, and shortens long runs. */
struct picture scenario_picture(const struct drill_scenario *scenario);
/* Appends a few words that say how the scenario ended. */
void scenario_append_result(const struct drill_trial *trial, struct bytes *out);
void scenario_append_summary(const struct drill_view *view, struct bytes *out);
const char *scenario_title(const struct drill_trial *trial);
void scenario_put_facts(struct page *page, const struct drill_trial *trial);
/* Returns true if every request succeeded even while no HSM answered. */
bool scenario_hides_failures(const struct drill *drill);
/* Returns true if one process repeated a rejected password until its user was locked out. */
bool scenario_retries_password(const struct drill_trial *trial);
/* Returns the first trial in which a user was locked out, or NULL. */
const struct drill_trial *scenario_find_lockout(const struct drill *drill);

/* service-page.c */

/* Writes the part of a service's report that is between the banners. */
void drill_put_service(struct page *page, const struct drill_view *view);

/* causes.c */
enum problem_kind {
	/* The title of each problem up to PROBLEM_NOT_INJECTED is an inference, not an outcome. */
	PROBLEM_LAG,
	PROBLEM_READ,
	PROBLEM_NOT_COPIED,
	PROBLEM_IGNORED,
	PROBLEM_SKIPPED,
	PROBLEM_GAP,
	PROBLEM_EXIT_STATUS,
	PROBLEM_WORDING,
	PROBLEM_ORDER,
	PROBLEM_TOKEN_LABEL,
	PROBLEM_KMS_CONSISTENCY,
	PROBLEM_NOT_INJECTED,
	PROBLEM_UNKNOWN, /* The trial's requests and final state show no cause. */
	/* Without any fault, the command fails under a guess that has no specific problem type. */
	PROBLEM_GUESS,
	PROBLEM_NO_LOGIN, /* A process never recovered, because it didn't log in again. */
	/* A process never recovered, but only when the library logged in again by itself. */
	PROBLEM_LOGIN_SURVIVES,
	PROBLEM_NO_RECOVERY,
	/* These five problems occur only in scenarios. */
	PROBLEM_LOAD,
	PROBLEM_INTERRUPTED,
	PROBLEM_CLOSING_PORT,
	PROBLEM_START_IN_OUTAGE,
	PROBLEM_REPLACE,
	PROBLEM_MISSING_WAIT,
	PROBLEM_TIMEOUT,
	PROBLEM_PASSWORD,
	PROBLEM_OUTPUT,
	PROBLEM_DELETED,
	PROBLEM_DUPLICATE,
	PROBLEM_SINGLE_COPY,
	PROBLEM_COVERAGE,
	PROBLEM_LEFT_OVER,
	PROBLEM_SECOND_RUN,
	PROBLEM_NO_RETRY,
	PROBLEM_IGNORED_ERROR, /* The trial's reason is REASON_IGNORED_ERROR. */
};
/* Infers why a trial failed. The result is meaningless if the trial passed on the first attempt. */
enum problem_kind drill_cause(const struct drill_trial *trial);
/* Returns a title that states the outcome of a failed trial. */
const char *drill_headline(const struct drill_trial *trial);
/* Returns the inferred reason for that outcome, or NULL if none is needed or known. */
const char *drill_likely_cause(const struct drill_trial *trial);
/* Returns the first step that is blamed for the trial's damage, or NULL. */
const struct drill_step *drill_find_blamed(const struct drill_trial *trial);
/* Returns the first difference that is a duplicate, or NULL. */
const struct drill_difference *drill_find_duplicate(const struct drill_trial *trial);
/* Returns true if the HSMs disagree about such a resource. RESOURCE_OTHER matches every type. */
bool drill_has_inconsistency(const struct drill_trial *trial, enum drill_resource resource);
/* Returns true if the trial reversed a guess, and had a worse result because of that. */
bool drill_depends_on_guess(const struct drill_trial *trial);
/* Returns the guess that a problem's report names, or -1 if there is none. */
int drill_named_guess(const struct drill_trial *lead);
/* Returns true if the two trials are one problem, with the same cause, guess, and fix. */
bool drill_is_in_finding(
    const struct drill_view *view, const struct drill_trial *lead, const struct drill_trial *trial);

/* More than the number of distinct problems. */
#define PROBLEMS_MAX 512
/*
 * The problems that a drill found, in the order in which every format numbers them. Problems that
 * depend on a guess come last. Otherwise, worse problems come first. Each problem is represented by
 * its worst trial, or by the earliest one in a tie.
 */
struct problems {
	const struct drill_view *view;
	const struct drill_trial *leads[PROBLEMS_MAX];
	size_t count;
};
struct problems drill_find_problems(const struct drill_view *view);
/* Returns the number of the trial's problem, counting from 1, or 0 if the trial has no problem. */
size_t drill_problem_number(const struct problems *problems, const struct drill_trial *trial);

/* advice.c */
struct drill_advice {
	const char *cause;       /* The name of the failure's cause in JSON output. */
	const char *title;       /* NULL if the report only describes the outcome. */
	const char *sentence;    /* The recommended fix. */
	const char *sample;      /* Shell code that shows the fix, or NULL. */
	bool has_library_advice; /* True if the fix depends on the application's library. */
};
/* Returns the static description of why a trial failed, and of the recommended fix. */
const struct drill_advice *drill_advice(const struct drill_trial *trial);
/* Appends the recommended fix, including the advice for the library that the process loaded. */
void drill_append_fix(const struct drill_trial *trial, struct bytes *out);
/* Returns a code sample of the fix, or "" if none suits the trial. */
const char *drill_example(const struct drill_trial *trial);

/* grid.c */
/* Returns the word that the report shows as a trial's result, such as "recovered" or "hang". */
const char *drill_result_name(const struct drill_trial *trial);
/* Prints the result of every trial, followed by the legends. */
void drill_put_grid(struct page *page, const struct problems *problems);

/* steps.c */
void drill_put_steps(struct page *page, const struct drill_trial *trial);

/* findings.c */
void drill_say_fix(struct page *page, const struct drill_trial *trial);
/* Lists the types of which the trial made fewer changes than the baseline. */
void drill_say_missing(struct page *page, const struct drill_trial *trial);
void drill_put_fault(struct page *page, const struct drill_trial *trial);
/*
 * Describes a trial in plain text. Appends a one-line summary to 'cause', and the details to
 * 'facts'.
 */
void drill_append_finding(const struct problems *problems, const struct drill_trial *trial,
    struct bytes *cause, struct bytes *facts);
void drill_put_finding(struct page *page, const struct problems *problems, size_t number);
void drill_put_findings(struct page *page, const struct problems *problems);
/* In Markdown or HTML, adds a link to the problem with this number. */
void drill_say_link(struct page *page, const struct problems *problems, size_t number);
/*
 * Describes a trial, whether it passed or failed. Includes all of a script's saved output, but only
 * the last lines of a service's output.
 */
void drill_put_trial(
    struct page *page, const struct drill_view *view, const struct drill_trial *trial);

#endif
