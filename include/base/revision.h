/*
 * A revision identifies a version of the stored data, so that a process can detect changes.
 * Database commits change the revision. The exception is a commit by another process that only
 * updates logins or logs.
 */
#ifndef LOCALHSM_BASE_REVISION_H
#define LOCALHSM_BASE_REVISION_H

#include <stdbool.h>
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
