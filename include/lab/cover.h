/* The directories of the user for which those of a sandbox (base/sandbox.h) stand in. */
#ifndef LOCALHSM_LAB_COVER_H
#define LOCALHSM_LAB_COVER_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>

struct bytes;
struct pool;

struct cover {
	const char *real;       /* without links */
	const char *substitute; /* relative to the sandbox */
};
struct covers {
	struct cover *items;
	size_t count;
};

/*
 * Finds the estates of a list of places, and the configurations and logs of its client hosts. It
 * leaves out what does not exist, and what contains the current directory or one of needed.
 */
void covers_find(struct pool *pool, const struct bytes *places, const char *const *needed,
    size_t n_needed, struct covers *covers);

/* These return false with errno set. */

/* Gives the calling thread mounts of its own. It needs CAP_SYS_ADMIN in its user namespace. */
MUST_CHECK bool covers_unshare(void);
/* After covers_unshare. It makes the substitutes that the sandbox lacks. */
MUST_CHECK bool covers_mount(const struct covers *covers, const char *sandbox);

#endif
