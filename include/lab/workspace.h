/* The temporary directory of run, drill, parity and plan --lists, and its files. */
#ifndef LOCALHSM_LAB_WORKSPACE_H
#define LOCALHSM_LAB_WORKSPACE_H

#include "base/attributes.h"
#include "base/scratch.h"

#include <limits.h>
#include <sys/types.h>

struct bytes;
struct error;

/*
 * Makes a private directory from which programs can run, in $TMPDIR if possible. Its path is
 * absolute. variable is as getenv. ERR_RUN.
 */
MUST_CHECK int workspace_make(
    struct scratch *scratch, char *(*variable)(const char *name), struct error *err);
/* Removes it with all that is in it, if it was made. ERR_RUN. */
MUST_CHECK int workspace_remove(struct scratch *scratch, struct error *err);

/* Writes the path of a name in the directory to buffer, and returns that. */
const char *workspace_path(const struct scratch *scratch, const char *name, char buffer[PATH_MAX]);
/* Makes a directory in it. ERR_RUN. */
MUST_CHECK int workspace_add_directory(
    const struct scratch *scratch, const char *name, struct error *err);
/* Writes a new file, and frees text. ERR_RUN, ERR_MEMORY. */
MUST_CHECK int workspace_write(const struct scratch *scratch, const char *name, struct bytes *text,
    mode_t mode, struct error *err);
/* Raises ERR_RUN for a name that could not be made, with errno. */
int workspace_refuse(const struct scratch *scratch, const char *name, struct error *err);

#endif
