/*
 * Hides the user's localhsm directories from a sandboxed command by mounting temporary directories
 * over them. See also base/sandbox.h.
 */
#ifndef LOCALHSM_LAB_COVER_H
#define LOCALHSM_LAB_COVER_H

#include "base/attributes.h"

#include <stddef.h>

struct bytes;
struct pool;

struct cover {
	const char *real; /* The directory to hide, with symbolic links resolved. */
	/*
	 * The temporary directory to mount over 'real'. The path is relative to the sandbox
	 * directory.
	 */
	const char *substitute;
};
struct covers {
	struct cover *items;
	size_t count;
};

/*
 * Finds the directories to hide from a sandboxed command. 'places' lists the directories of the
 * user's estates and CloudHSM clients. For an estate, the whole directory is hidden. For a client,
 * only the configuration and log directories are hidden.
 *
 * A directory isn't hidden if it doesn't exist, or if it contains the current directory or one of
 * the paths in 'needed'.
 */
void covers_find(struct pool *pool, const struct bytes *places, const char *const *needed,
    size_t n_needed, struct covers *covers);

/*
 * Moves the calling thread into a new mount namespace. This requires CAP_SYS_ADMIN in the current
 * user namespace. On failure, returns false and sets errno.
 */
MUST_CHECK bool covers_unshare(void);
/*
 * Mounts a sandbox directory over each directory in 'covers'. The sandbox directories are created
 * if necessary. Call covers_unshare() first. On failure, returns false and sets errno.
 */
MUST_CHECK bool covers_mount(const struct covers *covers, const char *sandbox);

#endif
