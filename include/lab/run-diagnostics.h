/* Collects the libraries' diagnostics (base/diagnostic.h) during a run, and summarizes them. */
#ifndef LOCALHSM_LAB_RUN_DIAGNOSTICS_H
#define LOCALHSM_LAB_RUN_DIAGNOSTICS_H

#include "base/attributes.h"

struct error;
struct run_variables;
struct scratch;

/*
 * Creates the file in the workspace, and names it in the environment. Call it before
 * run_hide_places, so that processes that lose the variable still find the file. ERR_RUN,
 * ERR_MEMORY.
 */
MUST_CHECK int run_collect_diagnostics(
    const struct run_variables *variables, const struct scratch *scratch, struct error *err);

/* Prints "label: text" as a line. The text is untrusted, and must be escaped for the terminal. */
typedef void run_print_fn(void *context, const char *label, const char *text);

/*
 * Prints each distinct error and warning once, up to a limit. Prints nothing if there are none.
 * ERR_FILE_READ, ERR_MEMORY.
 */
MUST_CHECK int run_summarize_diagnostics(
    const struct scratch *scratch, run_print_fn *print, void *context, struct error *err);

#endif
