/*
 * An EC reference file stores an HSM key's ID in place of the private scalar. This file prevents
 * OpenSSL from using that ID as if it were the private key. See ec-guard.h.
 */
#define OPENSSL_SUPPRESS_DEPRECATED /* OpenSSL 3 deprecates the EC_KEY functions. */

#include "libraries/openssl/ec-guard.h"

#include "libraries/openssl/hsm.h"

#include <assert.h>
#include <pthread.h>

static EC_KEY_METHOD *guard;
static ecdsa_sign_fn *sign_unguarded;
static int (*compute_key_unguarded)(
    unsigned char **secret, size_t *len, const EC_POINT *peer, const EC_KEY *key);

bool ec_point_matches_scalar(const EC_GROUP *group, const EC_POINT *point, const BIGNUM *scalar)
{
	EC_POINT *negated = EC_POINT_dup(point, group), *difference = EC_POINT_new(group);
	/*
	 * Check that the public point Q equals d*G, where d is the private scalar. We test whether
	 * d*G - Q is the point at infinity, because for a small d, OpenSSL computes that faster
	 * than d*G alone.
	 */
	const bool matches =
	    negated && difference && EC_POINT_invert(group, negated, NULL) &&
	    EC_POINT_mul(group, difference, scalar, negated, BN_value_one(), NULL) &&
	    EC_POINT_is_at_infinity(group, difference);

	EC_POINT_free(difference);
	EC_POINT_free(negated);
	return matches;
}

/*
 * Returns true if the key's public point matches its private scalar.
 *
 * Always returns false if the key file had no public point. OpenSSL computes a missing point from
 * the scalar, so that point would always match.
 */
static bool has_matching_public_key(const EC_KEY *key)
{
	const EC_POINT *point = EC_KEY_get0_public_key(key);

	return point && !(EC_KEY_get_enc_flags(key) & EC_PKEY_NO_PUBKEY) &&
	       ec_point_matches_scalar(EC_KEY_get0_group(key), point, EC_KEY_get0_private_key(key));
}

/*
 * A reference to an HSM key stores a 64-bit key ID in place of the private scalar. However, some
 * real keys, such as test vectors, also have small scalars. To tell them apart, we check the public
 * point, which matches the scalar only in a real key.
 */
bool ec_is_reference(const EC_KEY *key, uint64_t *number)
{
	return reference_read(EC_KEY_get0_private_key(key), number) &&
	       !has_matching_public_key(key);
}

ECDSA_SIG *ec_sign_in_hsm(const EC_KEY *key, uint64_t number, const unsigned char *hash, int len)
{
	struct error err = ERROR_INIT;
	struct reference reference = {.number = number};
	ECDSA_SIG *signature = NULL;
	unsigned char *point = NULL;
	size_t point_len;
	int rc;

	point_len = EC_KEY_key2buf(key, POINT_CONVERSION_UNCOMPRESSED, &point, NULL);
	rc = point_len > 0 ? reference_set_public(&reference, point, point_len, &err)
			   : error_raise(&err, ERR_KEY_NUMBERS, "the public point is missing");
	OPENSSL_free(point);
	if (rc == 0)
		rc = hsm_sign_ecdsa(&reference, hash, (size_t)len, &signature, &err);
	return hsm_result(rc, &err) ? signature : NULL;
}

static ECDSA_SIG *sign(
    const unsigned char *hash, int len, const BIGNUM *inverse, const BIGNUM *r, EC_KEY *key)
{
	struct error err = ERROR_INIT;
	uint64_t number;

	if (!ec_is_reference(key, &number))
		return sign_unguarded(hash, len, inverse, r, key);
	hsm_result(front_end.explain_bypass(&err), &err);
	return NULL;
}

static int compute_key(unsigned char **secret, size_t *len, const EC_POINT *peer, const EC_KEY *key)
{
	struct error err = ERROR_INIT;
	uint64_t number;

	if (!ec_is_reference(key, &number))
		return compute_key_unguarded(secret, len, peer, key);
	return hsm_result(hsm_unsupported(&err, "ECDH", "Use the PKCS #11 library."), &err);
}

EC_KEY_METHOD *ec_method_with(ecdsa_sign_fn *replacement, ecdsa_sign_fn **replaced)
{
	EC_KEY_METHOD *method = EC_KEY_METHOD_new(EC_KEY_get_default_method());
	ecdsa_sign_der_fn *sign_as_der;
	int (*set_up)(EC_KEY *, BN_CTX *, BIGNUM **, BIGNUM **);

	if (!method)
		return NULL;
	EC_KEY_METHOD_get_sign(method, &sign_as_der, &set_up, replaced);
	EC_KEY_METHOD_set_sign(method, sign_as_der, set_up, replacement);
	return method;
}

static void install(void)
{
	guard = ec_method_with(sign, &sign_unguarded);
	if (!guard)
		return;
	EC_KEY_METHOD_get_compute_key(guard, &compute_key_unguarded);
	EC_KEY_METHOD_set_compute_key(guard, compute_key);
	EC_KEY_set_default_method(guard);
}

bool ec_guard_install(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, install);
	return guard != NULL;
}

void ec_guard_intercept(ecdsa_sign_der_fn *replacement, ecdsa_sign_der_fn **replaced)
{
	int (*set_up)(EC_KEY *, BN_CTX *, BIGNUM **, BIGNUM **);

	assert(guard);
	EC_KEY_METHOD_get_sign(guard, replaced, &set_up, NULL);
	EC_KEY_METHOD_set_sign(guard, replacement, set_up, sign);
}
