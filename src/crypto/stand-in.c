/* Creates dummy RSA keys, which are fast to generate but can't be used for cryptography. */
#include "crypto/private.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/param_build.h>

/*
 * Picks a random odd number to use in place of a prime, because finding a real prime is slow. The
 * resulting modulus has the right length, but it usually fails public key validation.
 */
static bool choose_factor(BIGNUM *factor, int bits)
{
	return BN_rand(factor, bits, BN_RAND_TOP_TWO, BN_RAND_BOTTOM_ODD) == 1;
}

static OSSL_PARAM *make_numbers(BN_CTX *context, int bits, uint64_t exponent)
{
	static const char *const secrets[] = {OSSL_PKEY_PARAM_RSA_D, OSSL_PKEY_PARAM_RSA_FACTOR1,
	    OSSL_PKEY_PARAM_RSA_FACTOR2, OSSL_PKEY_PARAM_RSA_EXPONENT1,
	    OSSL_PKEY_PARAM_RSA_EXPONENT2, OSSL_PKEY_PARAM_RSA_COEFFICIENT1};
	BIGNUM *p = BN_CTX_get(context), *q = BN_CTX_get(context), *n = BN_CTX_get(context);
	OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
	OSSL_PARAM *params;
	bool is_made = builder && n && choose_factor(p, bits / 2) &&
		       choose_factor(q, bits - bits / 2) && BN_mul(n, p, q, context) &&
		       OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_N, n) &&
		       OSSL_PARAM_BLD_push_uint64(builder, OSSL_PKEY_PARAM_RSA_E, exponent);

	for (size_t i = 0; is_made && i < ARRAY_LENGTH(secrets); i++)
		is_made = OSSL_PARAM_BLD_push_BN(builder, secrets[i], p);
	params = is_made ? OSSL_PARAM_BLD_to_param(builder) : NULL;
	OSSL_PARAM_BLD_free(builder);
	return params;
}

EVP_PKEY *crypto_dummy_rsa_key(int bits, uint64_t exponent)
{
	EVP_PKEY_CTX *key_context = EVP_PKEY_CTX_new_from_name(NULL, "RSA", NULL);
	BN_CTX *context = BN_CTX_new();
	OSSL_PARAM *params = NULL;
	EVP_PKEY *key = NULL;

	if (context) {
		BN_CTX_start(context);
		params = make_numbers(context, bits, exponent);
		BN_CTX_end(context);
	}
	if (params && key_context && EVP_PKEY_fromdata_init(key_context) == 1)
		EVP_PKEY_fromdata(key_context, &key, EVP_PKEY_KEYPAIR, params);
	OSSL_PARAM_free(params);
	BN_CTX_free(context);
	EVP_PKEY_CTX_free(key_context);
	return key;
}
