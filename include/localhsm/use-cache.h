/*
 * This header declares a cache of open keys, because applications use the same few keys repeatedly.
 * The owner must clear the cache whenever the database changes, so that the HSM checks permissions
 * again.
 */
#ifndef LOCALHSM_USE_CACHE_H
#define LOCALHSM_USE_CACHE_H

#include "base/attributes.h"
#include "localhsm/cipher.h"
#include "localhsm/use.h"

#include <stddef.h>
#include <stdint.h>

/* Identifies a key and the operation that it is opened for. */
struct key_wanted {
	uint64_t handle;
	enum key_purpose purpose;
	/* The cipher, or CIPHER_MECHANISMS to sign or verify with the parameters in 'sign'. */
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
	} places[USE_CACHE_MAX];
	size_t next;
};

/*
 * Opens a key, or returns it from the cache. Release *use with key_use_free(). The checks and
 * errors are those of key_sign() and key_verify(), and a key that requires quorum approval is
 * rejected. A key that differs between HSMs isn't cached.
 */
MUST_CHECK int use_cache_open(struct use_cache *cache, struct connection *connection,
    const struct key_wanted *wanted, struct key_use **use, struct error *err);
void use_cache_clear(struct use_cache *cache);

#endif
