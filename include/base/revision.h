/* A state of an estate, to compare with a later one. Every commit of any process changes it. */
#ifndef LOCALHSM_BASE_REVISION_H
#define LOCALHSM_BASE_REVISION_H

#include <stdbool.h>
#include <string.h>

#define REVISION_SIZE 48

struct revision {
	bool is_known;
	unsigned char opaque[REVISION_SIZE]; /* the store's driver fills it */
};

/* An unknown revision is equal to none. */
static inline bool revision_equal(const struct revision *a, const struct revision *b)
{
	return a->is_known && b->is_known && memcmp(a->opaque, b->opaque, sizeof(a->opaque)) == 0;
}

#endif
