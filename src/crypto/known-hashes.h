/* The hashes of passwords that the runs of a drill share, because each repeats the same logins. */
#ifndef LOCALHSM_CRYPTO_KNOWN_HASHES_H
#define LOCALHSM_CRYPTO_KNOWN_HASHES_H

#include "crypto/crypto.h"

#include <limits.h>

struct known_hash {
	char path[PATH_MAX]; /* "" outside of a drill */
};

/* Sets known in any case, and verifier if it returns true. */
bool known_hash_find(struct known_hash *known, const struct secret *password,
    const unsigned char salt[16], uint64_t cost, unsigned char verifier[32]);
/* The same with the hashes of a directory, and not those of the drill. */
bool known_hash_find_in(struct known_hash *known, const char *directory,
    const struct secret *password, const unsigned char salt[16], uint64_t cost,
    unsigned char verifier[32]);
void known_hash_add(const struct known_hash *known, const unsigned char verifier[32]);

#endif
