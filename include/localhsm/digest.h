/* Hashes of messages that come in pieces. They are no matter of an HSM: applications make them
 * themselves. */
#ifndef LOCALHSM_DIGEST_H
#define LOCALHSM_DIGEST_H

#include "base/attributes.h"
#include "localhsm/key.h"

#include <stddef.h>

#define DIGEST_MAX 64 /* bytes */

struct digest;
struct error;

MUST_CHECK int digest_begin(enum hash_function hash, struct digest **digest, struct error *err);
MUST_CHECK int digest_add(struct digest *digest, const void *data, size_t len, struct error *err);
/* Once, at the end. */
MUST_CHECK int digest_end(
    struct digest *digest, unsigned char value[DIGEST_MAX], struct error *err);
void digest_free(struct digest *digest); /* takes NULL */
/* All steps at once. */
MUST_CHECK int digest_whole(enum hash_function hash, const void *data, size_t len,
    unsigned char value[DIGEST_MAX], struct error *err);
/* HMAC (RFC 2104). value may be the key. */
MUST_CHECK int digest_hmac(enum hash_function hash, const void *key, size_t key_len,
    const void *data, size_t len, unsigned char value[DIGEST_MAX], struct error *err);
size_t digest_length(enum hash_function hash);

#endif
