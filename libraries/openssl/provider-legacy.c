/*
 * This file lets applications sign with an HSM key through a legacy EC_KEY that is wrapped in an
 * EVP_PKEY.
 *
 * OpenSSL passes an EC_KEY to a provider only if the key uses the built-in EC_KEY_METHOD. Because
 * we replace that method (see ec-guard.c), legacy keys never reach our provider. We therefore
 * intercept ECDSA_sign() instead. The request goes to the HSM only if our provider is the one that
 * OpenSSL would select for ECDSA.
 */
#define OPENSSL_SUPPRESS_DEPRECATED /* OpenSSL 3 deprecates the EC_KEY functions. */

#include "libraries/openssl/provider.h"

#include "libraries/openssl/ec-guard.h"

#include <openssl/provider.h>

static ecdsa_sign_der_fn *sign_guarded;

static bool is_preferred_provider(void)
{
	const char *name = NULL;
	OSSL_PARAM requested[] = {
	    OSSL_PARAM_utf8_ptr(OSSL_PROV_PARAM_NAME, (void *)&name, 0), OSSL_PARAM_END};
	EVP_SIGNATURE *ecdsa = EVP_SIGNATURE_fetch(NULL, "ECDSA", NULL);
	bool is_ours = ecdsa &&
		       OSSL_PROVIDER_get_params(EVP_SIGNATURE_get0_provider(ecdsa), requested) &&
		       name == front_end.name;

	EVP_SIGNATURE_free(ecdsa);
	return is_ours;
}

static bool has_engine(UNUSED const EC_KEY *key)
{
#if OPENSSL_VERSION_MAJOR >= 4 /* OpenSSL 4 has no engines. */
	return false;
#else
	return EC_KEY_get0_engine(key) != NULL;
#endif
}

/*
 * Intercepts ECDSA_sign(), and signs in the HSM only for calls from the EVP API. We recognize those
 * calls because they pass the hash function's NID in 'type'. OpenSSL's default provider and most
 * direct callers pass 0.
 */
static int sign(int type, const unsigned char *hash, int len, unsigned char *der, unsigned *der_len,
    const BIGNUM *inverse, const BIGNUM *r, EC_KEY *key)
{
	const EVP_MD *digest = type == NID_undef ? NULL : EVP_get_digestbynid(type);
	struct error err = ERROR_INIT;
	enum hash_function function;
	ECDSA_SIG *signature = NULL;
	uint64_t number;
	int written;

	if (!digest || !der || has_engine(key) || !ec_is_reference(key, &number) ||
	    !is_preferred_provider())
		return sign_guarded(type, hash, len, der, der_len, inverse, r, key);
	if (hsm_result(request_find_hash(EVP_MD_get0_name(digest), &function, &err), &err))
		signature = ec_sign_in_hsm(key, number, hash, len);
	written = signature ? i2d_ECDSA_SIG(signature, &der) : 0;
	ECDSA_SIG_free(signature);
	*der_len = written > 0 ? (unsigned)written : 0;
	return written > 0;
}

void legacy_keys_accept(void)
{
	ec_guard_intercept(sign, &sign_guarded);
}
