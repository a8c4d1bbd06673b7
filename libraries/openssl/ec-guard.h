/*
 * This header declares a guard that prevents OpenSSL from using an EC key reference as a private
 * key.
 *
 * An EC reference file stores the key reference in place of the private scalar, and OpenSSL
 * considers that a valid key. If such a key bypassed the engine or provider, OpenSSL would silently
 * compute wrong signatures and shared secrets. The guard makes these operations fail instead. It is
 * installed as the process's default EC_KEY_METHOD, which both the default provider and functions
 * such as ECDSA_sign() use.
 */
#ifndef LOCALHSM_LIBRARIES_OPENSSL_EC_GUARD_H
#define LOCALHSM_LIBRARIES_OPENSSL_EC_GUARD_H

#include "base/attributes.h"

#include <openssl/ec.h>
#include <stdint.h>

/*
 * Replaces OpenSSL's default EC method with one that refuses to use an HSM key's ID as a private
 * key. This affects only keys that are loaded afterward. Returns false if memory runs out.
 */
MUST_CHECK bool ec_guard_install(void);
/*
 * Returns true if 'key' is a reference to a key in the HSM rather than a real private key. If so,
 * stores the HSM key's ID in *number.
 */
bool ec_is_reference(const EC_KEY *key, uint64_t *number);
/*
 * Returns true if 'point' is the public key that belongs to the private key 'scalar'. Returns false
 * if memory runs out.
 */
bool ec_point_matches_scalar(const EC_GROUP *group, const EC_POINT *point, const BIGNUM *scalar);
/*
 * Signs a hash with the HSM key that 'number' refers to. On failure, returns NULL and adds the
 * cause to OpenSSL's error queue.
 */
ECDSA_SIG *ec_sign_in_hsm(const EC_KEY *key, uint64_t number, const unsigned char *hash, int len);

typedef ECDSA_SIG *ecdsa_sign_fn(
    const unsigned char *hash, int len, const BIGNUM *inverse, const BIGNUM *r, EC_KEY *key);
/*
 * Returns a copy of the default EC method that signs with 'replacement', or NULL if memory runs
 * out. The original signing function is stored in *replaced.
 */
EC_KEY_METHOD *ec_method_with(ecdsa_sign_fn *replacement, ecdsa_sign_fn **replaced);

typedef int ecdsa_sign_der_fn(int type, const unsigned char *hash, int len, unsigned char *der,
    unsigned *der_len, const BIGNUM *inverse, const BIGNUM *r, EC_KEY *key);
/*
 * Redirects ECDSA_sign() calls to 'replacement', and stores the previous signing function in
 * *replaced. Call ec_guard_install() first. 'replacement' receives all keys, including references
 * to HSM keys.
 */
void ec_guard_intercept(ecdsa_sign_der_fn *replacement, ecdsa_sign_der_fn **replaced);

#endif
