/* The variables that list places, such as PATH. */
#ifndef LOCALHSM_LAB_RUN_SEARCH_PATH_H
#define LOCALHSM_LAB_RUN_SEARCH_PATH_H

#include "lab/run.h"

/* The directory in the workspace that comes first on PATH. aws-wrapper.sh knows the name. */
#define PROGRAMS_DIRECTORY "bin"

/* Puts item at the front of the list that a variable holds. otherwise: the list if it is unset. */
MUST_CHECK int search_path_prepend(const struct run_variables *variables, const char *name,
    const char *item, char separator, const char *otherwise, struct error *err);

#endif
