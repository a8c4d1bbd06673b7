/* Long contents, read in pieces so that they are never in memory as a whole. */
#ifndef LOCALHSM_BASE_SOURCE_H
#define LOCALHSM_BASE_SOURCE_H

#include "base/attributes.h"

#include <stddef.h>
#include <stdint.h>

struct error;

struct source {
	uint64_t len;
	/* Fills data with the len bytes from at on; they are there. */
	int (*read)(void *context, uint64_t at, void *data, size_t len, struct error *err);
	void *context;
};

/* Gives take the len bytes from at on, in order and in pieces. Ends when take fails. */
MUST_CHECK int source_pass(const struct source *source, uint64_t at, uint64_t len,
    int (*consume)(void *context, const void *data, size_t len, struct error *err), void *context,
    struct error *err);

#endif
