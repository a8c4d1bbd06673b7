/* The engine's method for EC keys. It inherits the refusal of ECDH from the guard. */
#include "engine.h"

#include "ec-guard.h"
#include "hsm.h"

static ecdsa_sign_fn *sign_in_software;

static ECDSA_SIG *sign(
    const unsigned char *hash, int len, const BIGNUM *inverse, const BIGNUM *r, EC_KEY *key)
{
	struct error err = ERROR_INIT;
	struct reference reference;
	ECDSA_SIG *signature = NULL;
	unsigned char *point = NULL;
	size_t point_len;
	int rc;

	if (!ec_is_reference(key, &reference.number))
		return sign_in_software(hash, len, inverse, r, key);
	point_len = EC_KEY_key2buf(key, POINT_CONVERSION_UNCOMPRESSED, &point, NULL);
	rc = point_len > 0 ? reference_set_public(&reference, point, point_len, &err)
			   : error_raise(&err, ERR_KEY_NUMBERS, "the public point is missing");
	OPENSSL_free(point);
	if (rc == 0)
		rc = hsm_sign_ecdsa(&reference, hash, (size_t)len, &signature, &err);
	return hsm_result(rc, &err) ? signature : NULL;
}

EC_KEY_METHOD *engine_ec_method(void)
{
	return ec_method_with(sign, &sign_in_software);
}
