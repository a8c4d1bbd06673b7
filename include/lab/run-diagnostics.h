/*
 * Collects the diagnostics that the libraries, the programs, and the API endpoint report while a
 * command runs, and summarizes them. See also base/diagnostic.h.
 */
#ifndef LOCALHSM_LAB_RUN_DIAGNOSTICS_H
#define LOCALHSM_LAB_RUN_DIAGNOSTICS_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/diagnostic.h"

#include <stdbool.h>
#include <stddef.h>

struct error;
struct run_variables;
struct scratch;

/*
 * Creates a file for the diagnostics, and stores the
 * file's path in an environment variable. Returns ERR_RUN or ERR_MEMORY on failure.
 *
 * Call this before run_hide_user_directories(). That function saves the variable's value, so that a
 * subprocess can find the file even if its environment has been cleared.
 */
MUST_CHECK int run_collect_diagnostics(
    const struct run_variables *variables, const struct scratch *scratch, struct error *err);

/* Prints "label: text" as a line. The text is untrusted, and must be escaped for the terminal. */
typedef void run_print_fn(void *context, const char *label, const char *text);

struct run_summary {
	/* If false, only the errors and notes that are mistakes are shown. Tests cause the rest. */
	bool has_failed;
	bool is_canceled;      /* True after Ctrl-C, which no routine note can explain. */
	bool fails_on_warning; /* If true, suppressed warnings are mentioned. */
	bool fails_on_error;   /* If true, every error is shown, even if the command succeeded. */
	bool is_turned_off[RISK_COUNT];
	struct bytes pending; /* One line for each operation that is still in progress. */
	const char *expired;  /* One line for each expired item of the snapshot, or NULL. */
	/* An operation that finished at once although it is asynchronous on AWS, or NULL. */
	const char *untested_operation;
	struct bytes wrong_region; /* The text from wrong_region_explain(), which can be empty. */
	run_print_fn *print;
	void *context;
	size_t n_warnings; /* Output: the number of distinct warnings. */
	bool is_truncated; /* Output: true if some diagnostics couldn't be recorded. */
	/* Output: true if 'fails_on_error' is set and the simulator returned an error. */
	bool has_fatal_errors;
};

/*
 * Prints each distinct diagnostic once, up to a limit. Prints nothing if there are none. Fails with
 * ERR_FILE_READ or ERR_MEMORY.
 */
MUST_CHECK int run_summarize_diagnostics(
    const struct scratch *scratch, struct run_summary *request, struct error *err);

/*
 * Under a drill, the summary is saved in the trial's directory instead of being printed, so that it
 * doesn't displace the command's own last lines. This function appends the saved lines to 'out'.
 * It appends nothing if there was nothing to report, or if 'localhsm run' was killed.
 */
void run_append_summary(const char *trial, struct bytes *out);
/* Like run_append_summary(), but appends only the note about a wrong Region. */
void run_append_wrong_region(const char *trial, struct bytes *out);
/* A trial's summary writes one line to this file for each DIAGNOSTIC_MISMATCH. */
#define MISMATCHES_FILE "mismatches"
/* Passes each line of the MISMATCHES_FILE in 'directory' to 'warn'. */
void run_relay_mismatches(
    const char *directory, void (*warn)(void *context, const char *text), void *context);

#endif
