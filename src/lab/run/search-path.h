/* Edits environment variables that contain lists, such as PATH. */
#ifndef LOCALHSM_LAB_RUN_SEARCH_PATH_H
#define LOCALHSM_LAB_RUN_SEARCH_PATH_H

#include "lab/run.h"

/*
 * The subdirectory of our temporary directory that is prepended to PATH. This name is also
 * hard-coded in aws-wrapper.sh.
 */
#define PROGRAMS_DIRECTORY "bin"

/*
 * Prepends 'item' to the list in the environment variable 'name'. If the variable is unset,
 * 'otherwise' is used as its current value.
 */
MUST_CHECK int search_path_prepend(const struct run_variables *variables, const char *name,
    const char *item, char separator, const char *otherwise, struct error *err);

#endif
