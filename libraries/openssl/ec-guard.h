/*
 * To OpenSSL, the reference in an EC key file is a valid private number. If such a key bypasses the
 * engine or the provider, OpenSSL computes wrong signatures and secrets without an error. The guard
 * refuses these operations. It is the default EC_KEY_METHOD of the process, which both the default
 * provider and functions such as ECDSA_sign call.
 */
#ifndef LOCALHSM_EC_GUARD_H
#define LOCALHSM_EC_GUARD_H

#include "attributes.h"

#include <openssl/ec.h>
#include <stdbool.h>
#include <stdint.h>

/* Guards the keys that are loaded from now on. False: out of memory. */
MUST_CHECK bool ec_guard_install(void);
bool ec_is_reference(const EC_KEY *key, uint64_t *number);

typedef ECDSA_SIG *ecdsa_sign_fn(
    const unsigned char *hash, int len, const BIGNUM *inverse, const BIGNUM *r, EC_KEY *key);
/* A copy of the default method that signs with another function. NULL: out of memory. */
EC_KEY_METHOD *ec_method_with(ecdsa_sign_fn *replacement, ecdsa_sign_fn **replaced);

#endif
