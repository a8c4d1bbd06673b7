/*
 * Collects the errors and warnings that the CloudHSM libraries report while a command runs, and
 * summarizes them. See also base/diagnostic.h.
 */
#ifndef LOCALHSM_LAB_RUN_DIAGNOSTICS_H
#define LOCALHSM_LAB_RUN_DIAGNOSTICS_H

#include "base/attributes.h"

struct error;
struct run_variables;
struct scratch;

/*
 * Creates the file to which the CloudHSM libraries write their errors and warnings, and stores its
 * path in an environment variable. Fails with ERR_RUN or ERR_MEMORY.
 *
 * Call this before run_hide_user_directories(), which saves a copy of the variable. The copy lets a
 * subprocess find the file even if its environment was cleared.
 */
MUST_CHECK int run_collect_diagnostics(
    const struct run_variables *variables, const struct scratch *scratch, struct error *err);

/* Prints "label: text" as a line. The text is untrusted, and must be escaped for the terminal. */
typedef void run_print_fn(void *context, const char *label, const char *text);

/*
 * Prints each distinct error and warning once, up to a limit. Prints nothing if there are none.
 * Fails with ERR_FILE_READ or ERR_MEMORY.
 */
MUST_CHECK int run_summarize_diagnostics(
    const struct scratch *scratch, run_print_fn *print, void *context, struct error *err);

#endif
