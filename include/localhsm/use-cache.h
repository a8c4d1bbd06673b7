/*
 * Caches keys that are ready for use, because applications use the same few keys repeatedly.
 * Permissions are checked only when a key is added, so the caller must clear the cache whenever the
 * database changes.
 */
#ifndef LOCALHSM_USE_CACHE_H
#define LOCALHSM_USE_CACHE_H

#include "base/attributes.h"
#include "localhsm/cipher.h"
#include "localhsm/use.h"

#include <stddef.h>
#include <stdint.h>

/* Identifies a key and the operation that the caller wants to perform with it. */
struct key_wanted {
	uint64_t handle;
	enum key_purpose purpose;
	/*
	 * The cipher mechanism to use. For a signature operation, set this field to the placeholder
	 * CIPHER_MECHANISMS, and specify the algorithm in 'sign'.
	 */
	enum cipher_mechanism cipher;
	struct sign_parameters sign;
};

#define USE_CACHE_MAX 64

/* A zero-initialized cache is empty and ready to use. */
struct use_cache {
	struct cached_use {
		struct key_use *use; /* NULL if the slot is free. */
		const struct connection *connection;
		struct key_wanted wanted;
	} slots[USE_CACHE_MAX];
	size_t next;
};

/*
 * Looks up a key and prepares it for use, or returns it from the cache. Release *use with
 * key_use_free().
 *
 * This function makes the same checks and returns the same errors as key_sign() and key_verify().
 * It also rejects keys that require quorum approval. A key isn't cached if its copies differ
 * between HSMs.
 */
MUST_CHECK int use_cache_open(struct use_cache *cache, struct connection *connection,
    const struct key_wanted *wanted, struct key_use **use, struct error *err);
void use_cache_clear(struct use_cache *cache);

#endif
