/* Generates key material for all supported key types. */
#include "crypto/crypto.h"

#include "base/error.h"
#include "crypto/private.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/dsa.h>
#include <openssl/params.h>
#include <stdio.h>

#define GROUP_NAME_MAX 64
#define DSA_ORDER_BITS 256

/* Generates a key pair with OpenSSL. 'params' may be NULL. Returns NULL on failure. */
static EVP_PKEY *generate(const char *algorithm, const OSSL_PARAM *params)
{
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, algorithm, NULL);
	EVP_PKEY *key = NULL;

	if (context && EVP_PKEY_keygen_init(context) == 1 &&
	    (!params || EVP_PKEY_CTX_set_params(context, params) == 1))
		EVP_PKEY_generate(context, &key);
	EVP_PKEY_CTX_free(context);
	return key;
}

static bool is_rsa_spec(uint64_t modulus_bits, uint64_t exponent)
{
	return modulus_bits >= RSA_BITS_MIN && modulus_bits <= RSA_BITS_MAX && exponent % 2 != 0;
}

static EVP_PKEY *generate_rsa(uint64_t modulus_bits, uint64_t exponent)
{
	size_t bits = (size_t)modulus_bits;
	OSSL_PARAM params[] = {
	    OSSL_PARAM_construct_size_t(OSSL_PKEY_PARAM_RSA_BITS, &bits),
	    OSSL_PARAM_construct_uint64(OSSL_PKEY_PARAM_RSA_E, &exponent),
	    OSSL_PARAM_construct_end(),
	};

	return is_rsa_spec(modulus_bits, exponent) ? generate("RSA", params) : NULL;
}

bool crypto_find_primes(BN_CTX *context, int bits, BIGNUM *const *primes, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		do {
			if (!BN_generate_prime_ex2(primes[i], bits, 0, NULL, NULL, NULL, context))
				return false;
		} while (BN_mod_word(primes[i], RSA_EXPONENT_DEFAULT) == 1);
	}
	return true;
}

static EVP_PKEY *generate_ec(enum key_curve curve)
{
	const char *group = crypto_curve_group(curve);
	char name[GROUP_NAME_MAX] = "";
	OSSL_PARAM params[] = {
	    OSSL_PARAM_construct_utf8_string(OSSL_PKEY_PARAM_GROUP_NAME, name, 0),
	    OSSL_PARAM_construct_end(),
	};

	if (curve == CURVE_ED25519)
		return generate("ED25519", NULL);
	if (!group)
		return NULL;
	/* Copy the group name, because OSSL_PARAM requires a writable string. */
	params[0].data_size = (size_t)snprintf(name, sizeof(name), "%s", group);
	return generate("EC", params);
}

static EVP_PKEY *generate_dsa_domain(void)
{
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, "DSA", NULL);
	EVP_PKEY *domain = NULL;

	if (context && EVP_PKEY_paramgen_init(context) == 1 &&
	    EVP_PKEY_CTX_set_dsa_paramgen_bits(context, DSA_BITS) == 1 &&
	    EVP_PKEY_CTX_set_dsa_paramgen_q_bits(context, DSA_ORDER_BITS) == 1)
		EVP_PKEY_generate(context, &domain);
	EVP_PKEY_CTX_free(context);
	return domain;
}

static EVP_PKEY *generate_dsa(void)
{
	EVP_PKEY *domain = generate_dsa_domain(), *key = NULL;
	EVP_PKEY_CTX *context = domain ? EVP_PKEY_CTX_new_from_pkey(NULL, domain, NULL) : NULL;

	if (context && EVP_PKEY_keygen_init(context) == 1)
		EVP_PKEY_generate(context, &key);
	EVP_PKEY_CTX_free(context);
	EVP_PKEY_free(domain);
	return key;
}

static int generate_secret(const struct key_spec *spec, struct secret *material, struct error *err)
{
	int rc;

	if (secret_resize(material, (size_t)spec->size) != 0)
		return error_raise(err, ERR_MEMORY);
	rc = crypto_random(material->data, material->len, err);
	if (rc == 0 && spec->type == KEY_DES3)
		crypto_set_des_parity(material);
	return rc;
}

/*
 * Encodes a generated key pair into 'material' and 'spki', and frees the pair. If 'pair' is NULL,
 * fails with the error message in 'action'.
 */
static int store_pair(EVP_PKEY *pair, const char *action, struct secret *material,
    struct bytes *spki, struct error *err)
{
	int rc = pair ? crypto_store_private(pair, material, err) : crypto_fail(err, action);

	if (rc == 0)
		rc = crypto_store_public(pair, spki, err);
	EVP_PKEY_free(pair);
	return rc;
}

static int generate_material(
    const struct key_spec *spec, struct secret *material, struct bytes *spki, struct error *err)
{
	switch (spec->type) {
	case KEY_RSA:
		return store_pair(generate_rsa(spec->size, spec->public_exponent),
		    "could not generate the RSA key pair", material, spki, err);
	case KEY_EC:
		return store_pair(generate_ec(spec->curve), "could not generate the EC key pair",
		    material, spki, err);
	case KEY_DSA:
		return store_pair(
		    generate_dsa(), "could not generate the DSA key pair", material, spki, err);
	case KEY_ML_DSA:
		if (!crypto_has_ml_dsa())
			return crypto_library_fail(err, ML_DSA_NAME, ML_DSA_SINCE);
		return store_pair(generate(mldsa_algorithm_name(spec->mldsa_algorithm), NULL),
		    "could not generate the ML-DSA key pair", material, spki, err);
	case KEY_AES:
	case KEY_DES3:
	case KEY_GENERIC_SECRET:
		break;
	}
	return generate_secret(spec, material, err);
}

int crypto_generate(
    const struct key_spec *spec, struct secret *material, struct bytes *spki, struct error *err)
{
	struct secret generated = SECRET_INIT;
	int rc;

	crypto_start();
	rc = generate_material(spec, &generated, spki, err);
	if (rc == 0)
		secret_move(material, &generated);
	secret_done(&generated);
	return rc;
}

int crypto_generate_dummy(
    const struct key_spec *spec, struct secret *material, struct bytes *spki, struct error *err)
{
	/*
	 * Dummy keys are supported only for RSA with common parameters. In all other cases,
	 * generate a real key.
	 */
	if (spec->type != KEY_RSA || !is_rsa_spec(spec->size, spec->public_exponent) ||
	    spec->public_exponent < RSA_EXPONENT_DEFAULT)
		return crypto_generate(spec, material, spki, err);
	crypto_start();
	return store_pair(crypto_dummy_rsa_key((int)spec->size, spec->public_exponent),
	    "could not generate the RSA key pair", material, spki, err);
}
