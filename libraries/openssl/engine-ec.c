/* The engine's method for EC keys. */
#include "engine.h"

#include "hsm.h"

static ECDSA_SIG *(*sign_in_software)(
    const unsigned char *hash, int len, const BIGNUM *inverse, const BIGNUM *r, EC_KEY *key);
static int (*agree_in_software)(
    unsigned char **secret, size_t *len, const EC_POINT *peer, const EC_KEY *key);

static ECDSA_SIG *sign(
    const unsigned char *hash, int len, const BIGNUM *inverse, const BIGNUM *r, EC_KEY *key)
{
	struct error err = ERROR_INIT;
	struct reference reference;
	ECDSA_SIG *signature = NULL;
	unsigned char *point = NULL;
	size_t point_len;
	int rc;

	if (!reference_read(EC_KEY_get0_private_key(key), &reference.number))
		return sign_in_software(hash, len, inverse, r, key);
	point_len = EC_KEY_key2buf(key, POINT_CONVERSION_UNCOMPRESSED, &point, NULL);
	rc = point_len > 0 ? reference_set_public(&reference, point, point_len, &err)
			   : error_raise(&err, ERR_KEY_NUMBERS, "the public point is missing");
	OPENSSL_free(point);
	if (rc == 0)
		rc = hsm_sign_ecdsa(&reference, hash, (size_t)len, &signature, &err);
	return hsm_result(rc, &err) ? signature : NULL;
}

/* OpenSSL would take a reference for the private number, and compute a wrong secret. */
static int agree(unsigned char **secret, size_t *len, const EC_POINT *peer, const EC_KEY *key)
{
	struct error err = ERROR_INIT;
	uint64_t number;

	if (!reference_read(EC_KEY_get0_private_key(key), &number))
		return agree_in_software(secret, len, peer, key);
	return hsm_result(hsm_unsupported(&err, "ECDH", "the PKCS #11 library"), &err);
}

EC_KEY_METHOD *engine_ec_method(void)
{
	EC_KEY_METHOD *method = EC_KEY_METHOD_new(EC_KEY_OpenSSL());
	int (*sign_as_der)(int, const unsigned char *, int, unsigned char *, unsigned *,
	    const BIGNUM *, const BIGNUM *, EC_KEY *);
	int (*set_up)(EC_KEY *, BN_CTX *, BIGNUM **, BIGNUM **);

	if (!method)
		return NULL;
	EC_KEY_METHOD_get_sign(method, &sign_as_der, &set_up, &sign_in_software);
	EC_KEY_METHOD_set_sign(method, sign_as_der, set_up, sign);
	EC_KEY_METHOD_get_compute_key(method, &agree_in_software);
	EC_KEY_METHOD_set_compute_key(method, agree);
	return method;
}
