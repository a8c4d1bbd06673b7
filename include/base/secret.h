/*
 * Provides the buffer type that stores keys and passwords in memory. Its contents are wiped when it
 * is freed, shrunk, or reallocated, and are compared in constant time.
 */
#ifndef LOCALHSM_BASE_SECRET_H
#define LOCALHSM_BASE_SECRET_H

#include "base/attributes.h"

#include <stddef.h>

struct secret {
	unsigned char *data; /* NUL-terminated so that it can be used as a string; NULL if empty */
	size_t len;
	size_t capacity;
};

#define SECRET_INIT {NULL, 0, 0}

void secret_init(struct secret *secret);

/* Wipes and frees the contents, and leaves the secret empty and reusable. Accepts NULL. */
void secret_done(struct secret *secret);

/* These functions return 0 or ERR_MEMORY. On failure, the secret is unchanged. */
MUST_CHECK int secret_set(struct secret *secret, const void *data, size_t len);
MUST_CHECK int secret_set_text(struct secret *secret, const char *text);
MUST_CHECK int secret_append(struct secret *secret, const void *data, size_t len);
/* Changes the secret's length. Added bytes are zero, and removed bytes are wiped. */
MUST_CHECK int secret_resize(struct secret *secret, size_t len);
MUST_CHECK int secret_copy(struct secret *to, const struct secret *from);

/* Wipes 'to', moves the contents of 'from' into it, and leaves 'from' empty. */
void secret_move(struct secret *to, struct secret *from);

/* These functions compare in constant time. Only the lengths can affect the timing. */
bool secret_equal(const struct secret *a, const struct secret *b);
bool secret_bytes_equal(const void *a, const void *b, size_t len);

/* Returns the contents as a string that the secret owns, or "" if the secret is empty. */
const char *secret_text(const struct secret *secret);

/* Zeroes memory in a way that the compiler can't optimize away. */
void secret_wipe(void *data, size_t len);

#endif
