/*
 * This file implements the OpenSSL engine's EC_KEY_METHOD. It is based on the method in ec-guard.c,
 * and inherits that method's check that rejects ECDH with HSM keys.
 */
#include "libraries/openssl/engine.h"

#include "libraries/openssl/ec-guard.h"

static ecdsa_sign_fn *sign_in_software;

static ECDSA_SIG *sign(
    const unsigned char *hash, int len, const BIGNUM *inverse, const BIGNUM *r, EC_KEY *key)
{
	uint64_t number;

	return ec_is_reference(key, &number) ? ec_sign_in_hsm(key, number, hash, len)
					     : sign_in_software(hash, len, inverse, r, key);
}

EC_KEY_METHOD *engine_ec_method(void)
{
	return ec_method_with(sign, &sign_in_software);
}
