/*
 * A revision identifies a version of the database's contents, so that a process can tell whether
 * its cached data is stale. Most commits change the revision. A commit by another process doesn't
 * change it if the commit only updates logins or logs.
 */
#ifndef LOCALHSM_BASE_REVISION_H
#define LOCALHSM_BASE_REVISION_H

#include <stdint.h>

struct revision {
	bool is_known;
	uint64_t number; /* opaque value that the database driver chooses */
};

/* Returns true if both revisions are known and have the same number. */
static inline bool revision_equal(const struct revision *a, const struct revision *b)
{
	return a->is_known && b->is_known && a->number == b->number;
}

#endif
