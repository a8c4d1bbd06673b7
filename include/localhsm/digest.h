/* Computes hashes and HMACs locally, without involving an HSM. */
#ifndef LOCALHSM_DIGEST_H
#define LOCALHSM_DIGEST_H

#include "base/attributes.h"
#include "localhsm/key.h"

#include <stddef.h>

#define DIGEST_MAX 64 /* size of the longest digest, in bytes */

struct digest;
struct error;

/* Starts a hash computation. On success, the caller must free *digest with digest_free(). */
MUST_CHECK int digest_begin(enum hash_function hash, struct digest **digest, struct error *err);
MUST_CHECK int digest_add(struct digest *digest, const void *data, size_t len, struct error *err);
/* Writes the final digest to 'value'. Call this function only once for each digest. */
MUST_CHECK int digest_end(
    struct digest *digest, unsigned char value[DIGEST_MAX], struct error *err);
void digest_free(struct digest *digest); /* accepts NULL */
/* Hashes a complete message in a single call. */
MUST_CHECK int digest_whole(enum hash_function hash, const void *data, size_t len,
    unsigned char value[DIGEST_MAX], struct error *err);
/* Computes an HMAC (RFC 2104). The output buffer 'value' may be the same as 'key'. */
MUST_CHECK int digest_hmac(enum hash_function hash, const void *key, size_t key_len,
    const void *data, size_t len, unsigned char value[DIGEST_MAX], struct error *err);
size_t digest_length(enum hash_function hash);

#endif
