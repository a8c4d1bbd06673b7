/*
 * To OpenSSL, the reference in an EC key file is a valid private number. If such a key bypasses the
 * engine or the provider, OpenSSL computes wrong signatures and secrets without an error. The guard
 * refuses these operations. It is the default EC_KEY_METHOD of the process, which both the default
 * provider and functions such as ECDSA_sign call.
 */
#ifndef LOCALHSM_LIBRARIES_OPENSSL_EC_GUARD_H
#define LOCALHSM_LIBRARIES_OPENSSL_EC_GUARD_H

#include "base/attributes.h"

#include <openssl/ec.h>
#include <stdbool.h>
#include <stdint.h>

/* Guards the keys that are loaded from now on. False: out of memory. */
MUST_CHECK bool ec_guard_install(void);
bool ec_is_reference(const EC_KEY *key, uint64_t *number);
/* For a reference. NULL, with the cause in OpenSSL's error queue. */
ECDSA_SIG *ec_sign_in_hsm(const EC_KEY *key, uint64_t number, const unsigned char *hash, int len);

typedef ECDSA_SIG *ecdsa_sign_fn(
    const unsigned char *hash, int len, const BIGNUM *inverse, const BIGNUM *r, EC_KEY *key);
/* A copy of the default method that signs with another function. NULL: out of memory. */
EC_KEY_METHOD *ec_method_with(ecdsa_sign_fn *replacement, ecdsa_sign_fn **replaced);

typedef int ecdsa_sign_der_fn(int type, const unsigned char *hash, int len, unsigned char *der,
    unsigned *der_len, const BIGNUM *inverse, const BIGNUM *r, EC_KEY *key);
/* Gives the calls of ECDSA_sign to another function before the installed guard sees them. */
void ec_guard_intercept(ecdsa_sign_der_fn *replacement, ecdsa_sign_der_fn **replaced);

#endif
