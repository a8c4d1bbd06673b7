/*
 * Creates temporary directories that are cleaned up even if the process that created them is
 * killed. Each directory contains a marker file, and is locked while it is in use. The kernel
 * releases the lock when the process dies, so a directory that has a marker but no lock is
 * abandoned. Abandoned directories are removed when a new one is created.
 */
#ifndef LOCALHSM_BASE_SCRATCH_H
#define LOCALHSM_BASE_SCRATCH_H

#include "base/attributes.h"

struct file_owner;

struct scratch_kind {
	const char *prefix; /* start of the directory name; six random characters follow */
	/*
	 * If true, scratch_sweep() also removes abandoned temporary directories that belong to
	 * other users. Set this flag only if the parent directory belongs to localhsm.
	 */
	bool of_any_user;
};

/* The temporary directories of commands such as 'localhsm run' and 'localhsm drill'. */
extern const struct scratch_kind scratch_workspaces;

/* A temporary directory. All fields are zero until the directory is created. */
struct scratch {
	char *path;
	struct descriptor *directory; /* open descriptor that holds the lock */
};

/*
 * Removes abandoned directories from 'parent', and creates a new one with the permissions that
 * directory_make() uses. On failure, returns false and sets errno.
 */
MUST_CHECK bool scratch_make(struct scratch *scratch, const struct scratch_kind *kind,
    const char *parent, const struct file_owner *owner);
/*
 * Removes the directory and its contents, without following symbolic links or entering mount
 * points. If anything remains, returns false and sets errno, and a later scratch_sweep() tries
 * again.
 */
bool scratch_remove(const struct scratch *scratch);
/* Unlocks the directory and frees the path. */
void scratch_done(struct scratch *scratch);

/*
 * Removes abandoned temporary directories of the given kind from 'parent'. A directory is abandoned
 * if no running process has locked it.
 */
void scratch_sweep(const struct scratch_kind *kind, const char *parent);

/*
 * Returns true if the existing file 'path' is inside a temporary directory of the given kind, and
 * will therefore be removed. Symbolic links in 'path' are resolved first.
 */
bool scratch_contains(const struct scratch_kind *kind, const char *path);

#endif
