/* Provides chunked access to large data, so that the data never has to be in memory all at once. */
#ifndef LOCALHSM_BASE_SOURCE_H
#define LOCALHSM_BASE_SOURCE_H

#include "base/attributes.h"

#include <stddef.h>
#include <stdint.h>

struct error;

struct source {
	uint64_t len;
	/* Reads 'len' bytes at offset 'at' into 'data'. The range must lie within the source. */
	int (*read)(void *context, uint64_t at, void *data, size_t len, struct error *err);
	void *context;
};

/*
 * Reads 'len' bytes starting at offset 'at', and passes them to 'consume' in chunks. Stops at the
 * first error.
 */
MUST_CHECK int source_pass(const struct source *source, uint64_t at, uint64_t len,
    int (*consume)(void *context, const void *data, size_t len, struct error *err), void *context,
    struct error *err);

#endif
