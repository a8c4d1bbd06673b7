/*
 * Manages the temporary directory that the 'run', 'drill', 'parity', and 'plan --inventory'
 * commands use.
 */
#ifndef LOCALHSM_LAB_WORKSPACE_H
#define LOCALHSM_LAB_WORKSPACE_H

#include "base/attributes.h"
#include "base/scratch.h"

#include <limits.h>
#include <sys/types.h>

struct bytes;
struct error;

/*
 * Creates a private temporary directory on a file system that allows executables, preferably in
 * $TMPDIR. The resulting path is absolute. 'variable' must behave like getenv(). Fails with
 * ERR_RUN.
 */
MUST_CHECK int workspace_make(
    struct scratch *scratch, char *(*variable)(const char *name), struct error *err);
/*
 * Like workspace_make(), but prefers a parent that every user can enter, because the caller will
 * open the directory to other users. On some systems, $TMPDIR is private to each user.
 */
MUST_CHECK int workspace_make_public(
    struct scratch *scratch, char *(*variable)(const char *name), struct error *err);
/* Deletes the temporary directories that this user's killed commands left behind. */
void workspace_sweep(char *(*variable)(const char *name));
/* Deletes the temporary directory and its contents, if it was created. Fails with ERR_RUN. */
MUST_CHECK int workspace_remove(struct scratch *scratch, struct error *err);

/* Returns the path of 'name' in the temporary directory. The result is stored in 'buffer'. */
const char *workspace_path(const struct scratch *scratch, const char *name, char buffer[PATH_MAX]);
/* Creates a subdirectory of the temporary directory. Fails with ERR_RUN. */
MUST_CHECK int workspace_add_directory(
    const struct scratch *scratch, const char *name, struct error *err);
/*
 * Writes 'text' to a new file in the temporary directory, and then frees 'text'. Fails with ERR_RUN
 * or ERR_MEMORY.
 */
MUST_CHECK int workspace_write(const struct scratch *scratch, const char *name, struct bytes *text,
    mode_t mode, struct error *err);
/*
 * Sets 'err' to say that the file 'name' couldn't be created, and returns ERR_RUN. The reason is
 * taken from errno.
 */
int workspace_raise_write_error(const struct scratch *scratch, const char *name, struct error *err);

#endif
