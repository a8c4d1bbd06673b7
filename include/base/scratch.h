/*
 * Creates temporary directories that are cleaned up even if their process is killed. Each directory
 * contains a marker file, and is locked while it is in use. The kernel releases the lock when the
 * process dies. Creating a new directory removes any that are marked but unlocked.
 */
#ifndef LOCALHSM_BASE_SCRATCH_H
#define LOCALHSM_BASE_SCRATCH_H

#include "base/attributes.h"

#include <stdbool.h>

struct file_owner;

struct scratch_kind {
	const char *prefix; /* start of the directory name; six random characters follow */
	/*
	 * If true, cleanup also removes directories that other users abandoned. Set it only if the
	 * parent directory belongs to localhsm.
	 */
	bool of_any_user;
	/*
	 * Earlier releases created temporary directories without a marker file. Cleanup recognizes
	 * such a directory if its name matches the fnmatch(3) pattern 'unmarked_name' and it
	 * contains 'unmarked_file'. Either field may be NULL.
	 */
	const char *unmarked_name, *unmarked_file;
};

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

/* Removes the directories of the given kind in 'parent' that no running process has locked. */
void scratch_sweep(const struct scratch_kind *kind, const char *parent);

#endif
