/* Declares the internal functions that write a snapshot, and that restart its clock. */
#ifndef LOCALHSM_ESTATE_SNAPSHOT_PRIVATE_H
#define LOCALHSM_ESTATE_SNAPSHOT_PRIVATE_H

#include "base/attributes.h"

#include <stdint.h>

struct error;
struct file_owner;
struct secret;
struct source;
struct store;

struct snapshot_parts {
	const struct secret *key;          /* The estate's encryption key. */
	const struct source *image;        /* The database. */
	const struct secret *signing_keys; /* The result of signing_keys_pack(). */
	int64_t saved_at;                  /* The time from store_monotonic_now(). */
};
/* Writes a snapshot file. 'home' is the estate's directory. */
MUST_CHECK int snapshot_write_parts(const char *home, const char *path, bool replace,
    const struct file_owner *owner, const struct snapshot_parts *parts, struct error *err);

/*
 * Restarts the monotonic clock of a snapshot that is being loaded, so that nothing has aged.
 * 'saved_at' is 0 if the file doesn't record when it was saved.
 */
MUST_CHECK int snapshot_resume_clock(struct store *store, int64_t saved_at, struct error *err);

#endif
