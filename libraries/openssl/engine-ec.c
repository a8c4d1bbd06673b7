/*
 * This file implements the OpenSSL engine's EC_KEY_METHOD. It is based on the method in ec-guard.c,
 * and inherits that method's check that rejects ECDH with HSM keys.
 */
#include "libraries/openssl/engine.h"

#include "libraries/openssl/ec-guard.h"

static ecdsa_sign_fn *sign_in_software;
static int (*generate_in_software)(EC_KEY *key);

static ECDSA_SIG *sign(
    const unsigned char *hash, int len, const BIGNUM *inverse, const BIGNUM *r, EC_KEY *key)
{
	uint64_t number;

	return ec_is_reference(key, &number) ? ec_sign_in_hsm(key, number, hash, len)
					     : sign_in_software(hash, len, inverse, r, key);
}

static int generate(EC_KEY *key)
{
	return engine_may_generate_in_software() && generate_in_software(key);
}

EC_KEY_METHOD *engine_ec_method(void)
{
	EC_KEY_METHOD *method = ec_method_with(sign, &sign_in_software);

	if (method) {
		EC_KEY_METHOD_get_keygen(method, &generate_in_software);
		EC_KEY_METHOD_set_keygen(method, generate);
	}
	return method;
}
