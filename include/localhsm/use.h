/*
 * A struct key_use represents a key that has been prepared for repeated use. The key lookup and the
 * permission checks happen only once. After that, any number of threads can use the key
 * concurrently, without locking the client.
 */
#ifndef LOCALHSM_USE_H
#define LOCALHSM_USE_H

#include "base/attributes.h"
#include "localhsm/key.h"

#include <stddef.h>
#include <stdint.h>

struct key_use;

enum key_purpose { KEY_TO_SIGN, KEY_TO_VERIFY, KEY_TO_ENCRYPT, KEY_TO_DECRYPT, KEY_TO_DERIVE };

/* Increments the reference count and returns 'use'. Release each reference with key_use_free(). */
struct key_use *key_use_share(struct key_use *use);
void key_use_free(struct key_use *use); /* Accepts NULL. */

/* Returns the length of the key's signatures in bytes, or the length of a secret key. */
size_t key_use_length(const struct key_use *use);
/* Signs the data, and appends the result to 'signature'. Returns the same errors as key_sign(). */
MUST_CHECK int key_use_sign(const struct key_use *use, const void *data, size_t len,
    struct bytes *signature, struct error *err);
MUST_CHECK int key_use_verify(const struct key_use *use, const void *data, size_t len,
    const void *signature, size_t signature_len, struct error *err);

#endif
