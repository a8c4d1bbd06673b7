/*
 * Caches password hashes to speed up 'localhsm drill', which tests a user's command by running it
 * many times. Every run repeats the same logins, and hashing a password with scrypt is slow.
 */
#ifndef LOCALHSM_CRYPTO_KNOWN_HASHES_H
#define LOCALHSM_CRYPTO_KNOWN_HASHES_H

#include "crypto/crypto.h"

#include <limits.h>

struct known_hash {
	char path[PATH_MAX]; /* path of the cache entry, or empty if caching is off */
};

/*
 * Looks up a password hash. If it is cached, fills 'verifier' and returns true. Always initializes
 * 'known' for a later call to known_hash_add().
 */
bool known_hash_find(struct known_hash *known, const struct secret *password,
    const unsigned char salt[16], uint64_t cost, unsigned char verifier[32]);
/* Like known_hash_find(), but uses the cache in the given directory. */
bool known_hash_find_in(struct known_hash *known, const char *directory,
    const struct secret *password, const unsigned char salt[16], uint64_t cost,
    unsigned char verifier[32]);
void known_hash_add(const struct known_hash *known, const unsigned char verifier[32]);

#endif
