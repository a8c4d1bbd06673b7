/*
 * Collects the diagnostics that the libraries, the programs, and the API endpoint report while a
 * command runs, and summarizes them. See also base/diagnostic.h.
 */
#ifndef LOCALHSM_LAB_RUN_DIAGNOSTICS_H
#define LOCALHSM_LAB_RUN_DIAGNOSTICS_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/diagnostic.h"
#include "localhsm/waits.h"

#include <stddef.h>

struct error;
struct run_variables;
struct scratch;

/*
 * Creates a file for the diagnostics, and stores the file's path in an environment variable. Under
 * a drill, the file is in the trial's directory, where it outlasts 'localhsm run'. Returns ERR_RUN
 * or ERR_MEMORY on failure.
 *
 * Call this before run_hide_user_directories(). That function saves the variable's value, so that a
 * subprocess can find the file even if its environment has been cleared.
 */
MUST_CHECK int run_collect_diagnostics(
    const struct run_variables *variables, const struct scratch *scratch, struct error *err);

/* Prints "label: text" as a line. The text is untrusted, and must be escaped for the terminal. */
typedef void run_print_fn(void *context, const char *label, const char *text);

/* The values of --fail-on. Each value also fails on everything that the values before it do. */
enum run_threshold { RUN_FAIL_NEVER, RUN_FAIL_ON_MISTAKE, RUN_FAIL_ON_WARNING, RUN_FAIL_ON_ANY };

struct run_summary {
	/* If false, only the errors and notes that are mistakes are shown. Tests cause the rest. */
	bool has_failed;
	bool is_canceled; /* True after Ctrl-C, which no routine note can explain. */
	enum run_threshold fail_on;
	/* The command's process ID. If that process is a piped session, its errors are mistakes. */
	pid_t command;
	bool is_turned_off[RISK_COUNT];
	struct pending_operations pending;
	struct bytes wrong_region; /* The text from wrong_region_explain(), which can be empty. */
	run_print_fn *print;
	void *context;
	bool is_truncated; /* Output: true if a diagnostic that could fail the run might be lost. */
	/* Output: true if 'fail_on' makes the run fail even if the command succeeded. */
	bool reaches_threshold;
	bool has_other_version; /* Output: true if the command loaded a library of another version.
				 */
};

/*
 * Prints each distinct diagnostic in the file from run_collect_diagnostics() once, up to a limit.
 * Prints nothing if there are none. Fails with ERR_FILE_READ or ERR_MEMORY.
 */
MUST_CHECK int run_summarize_diagnostics(struct run_summary *request, struct error *err);

/*
 * Under a drill, the summary is saved in the trial's directory instead of being printed, so that it
 * doesn't displace the command's own last lines. This function appends the saved lines to 'out'.
 * It appends nothing if there was nothing to report, or if 'localhsm run' was killed.
 */
void run_append_summary(const char *trial, struct bytes *out);
/* Like run_append_summary(), but appends only the note about a wrong Region. */
void run_append_wrong_region(const char *trial, struct bytes *out);
/*
 * Fails with ERR_RUN if any 'localhsm run' in this trial's directory, even one that was killed,
 * loaded a library of another version. The message names both versions.
 */
MUST_CHECK int run_check_versions(const char *trial, struct error *err);

#endif
