/* This file implements the provider's key management. See provider-keymgmt(7). */
#include "libraries/openssl/provider.h"

#include "libraries/openssl/ec-guard.h"
#include "localhsm/crypto-context.h"

#include <stdlib.h>

#define PRIVATE OSSL_KEYMGMT_SELECT_PRIVATE_KEY

/*
 * Wraps a key from the default provider, and takes ownership of it. Returns NULL if 'wrapped' is
 * NULL or memory runs out.
 */
static struct provided_key *wrap(enum kind kind, void *wrapped)
{
	struct provided_key *key = wrapped ? malloc(sizeof(*key)) : NULL;

	if (key)
		*key = (struct provided_key){kind, wrapped};
	else if (wrapped)
		KEYMGMT(kind, free, FREE)(wrapped);
	return key;
}

static struct provided_key *new_key(enum kind kind)
{
	return wrap(kind, KEYMGMT(kind, new, NEW)(software.provider));
}

void provided_key_free(void *data)
{
	struct provided_key *key = data;

	if (key)
		KEYMGMT(key->kind, free, FREE)(key->software);
	free(key);
}

/*
 * Converts a selection of key components (OSSL_KEYMGMT_SELECT_* flags) for use with OpenSSL's
 * default provider. That provider has only the public part of an HSM key, so we select the public
 * key instead of the private key.
 */
static int software_selection(const struct provided_key *key, int selection)
{
	if (!key->is_in_hsm || !(selection & PRIVATE))
		return selection;
	return (selection & ~PRIVATE) | OSSL_KEYMGMT_SELECT_PUBLIC_KEY;
}

static int get_params(void *data, OSSL_PARAM *params)
{
	const struct provided_key *key = data;

	return KEYMGMT(key->kind, get_params, GET_PARAMS)(key->software, params);
}

static int set_params(void *data, const OSSL_PARAM *params)
{
	const struct provided_key *key = data;

	return KEYMGMT(key->kind, set_params, SET_PARAMS)(key->software, params);
}

/* Returns the named parameter as a new BIGNUM, or NULL if the parameter is missing. */
static BIGNUM *get_bignum(const OSSL_PARAM *params, const char *name)
{
	const OSSL_PARAM *param = OSSL_PARAM_locate_const(params, name);
	BIGNUM *number = NULL;

	return param && OSSL_PARAM_get_BN(param, &number) ? number : NULL;
}

/*
 * Returns true if the EC public point in 'params' matches the private scalar. A match shows that
 * the key is a real private key rather than a reference to a key in the HSM. Always returns false
 * if the key file had no public point. OpenSSL computes a missing point from the scalar, so a match
 * would prove nothing.
 */
static bool has_matching_point(const OSSL_PARAM *params, const BIGNUM *scalar)
{
	const OSSL_PARAM *encoded = OSSL_PARAM_locate_const(params, OSSL_PKEY_PARAM_PUB_KEY);
	const OSSL_PARAM *included =
	    OSSL_PARAM_locate_const(params, OSSL_PKEY_PARAM_EC_INCLUDE_PUBLIC);
	void *before = crypto_context_enter();
	EC_GROUP *group = EC_GROUP_new_from_params(params, software.library, NULL);
	EC_POINT *point = group ? EC_POINT_new(group) : NULL;
	const void *bytes = NULL;
	int is_included = 1;
	size_t len = 0;
	const bool matches = point && (!included || OSSL_PARAM_get_int(included, &is_included)) &&
			     is_included &&
			     OSSL_PARAM_get_octet_string_ptr(encoded, &bytes, &len) &&
			     EC_POINT_oct2point(group, point, bytes, len, NULL) &&
			     ec_point_matches_scalar(group, point, scalar);

	EC_POINT_free(point);
	EC_GROUP_free(group);
	crypto_context_leave(before);
	return matches;
}

static bool is_reference(enum kind kind, const OSSL_PARAM *params, uint64_t *number)
{
	BIGNUM *secret, *prime;
	bool matches;

	if (kind != KIND_RSA &&
	    (kind != KIND_EC || !OSSL_PARAM_locate_const(params, OSSL_PKEY_PARAM_PUB_KEY)))
		return false;
	secret =
	    get_bignum(params, kind == KIND_RSA ? OSSL_PKEY_PARAM_RSA_D : OSSL_PKEY_PARAM_PRIV_KEY);
	prime = get_bignum(params, OSSL_PKEY_PARAM_RSA_FACTOR1);
	matches = kind == KIND_RSA
		      ? reference_read_rsa(secret, prime, number)
		      : reference_read(secret, number) && !has_matching_point(params, secret);
	BN_clear_free(secret);
	BN_clear_free(prime);
	return matches;
}

static int record_public_key(struct provided_key *key, const OSSL_PARAM *params)
{
	/*
	 * For EC keys, use OSSL_PKEY_PARAM_ENCODED_PUBLIC_KEY. It always returns the uncompressed
	 * point, even if the key file contains a compressed point.
	 */
	const char *name =
	    key->kind == KIND_EC ? OSSL_PKEY_PARAM_ENCODED_PUBLIC_KEY : OSSL_PKEY_PARAM_PUB_KEY;
	unsigned char public_key[PUBLIC_KEY_MAX];
	OSSL_PARAM requested[] = {
	    OSSL_PARAM_octet_string(name, public_key, sizeof(public_key)), OSSL_PARAM_END};
	struct error err = ERROR_INIT;
	int rc;

	if (key->kind == KIND_RSA) {
		BIGNUM *modulus = get_bignum(params, OSSL_PKEY_PARAM_RSA_N);

		rc = reference_set_modulus(&key->reference, modulus, &err);
		BN_free(modulus);
	} else if (get_params(key, requested) && OSSL_PARAM_modified(requested)) {
		rc =
		    reference_set_public(&key->reference, public_key, requested->return_size, &err);
	} else {
		rc = error_raise(&err, ERR_KEY_NUMBERS, "the public key is missing");
	}
	return hsm_result(rc, &err);
}

/*
 * Imports a key into this provider. The key might come from a reference file that another provider
 * decoded, so we check whether it refers to a key in the HSM.
 */
static int import_key(void *data, int selection, const OSSL_PARAM *params)
{
	struct provided_key *key = data;
	OSSL_PARAM size[] = {
	    OSSL_PARAM_size_t(OSSL_PKEY_PARAM_MAX_SIZE, &key->signature_max), OSSL_PARAM_END};

	if ((selection & PRIVATE) && is_reference(key->kind, params, &key->reference.number))
		key->is_in_hsm = true;
	return KEYMGMT(key->kind, import, IMPORT)(
		   key->software, software_selection(key, selection), params) &&
	       (!key->is_in_hsm || (record_public_key(key, params) && get_params(key, size)));
}

static int import_all(const OSSL_PARAM *params, void *key)
{
	return import_key(key, OSSL_KEYMGMT_SELECT_ALL, params);
}

struct provided_key *provided_key_from(
    enum kind kind, const EVP_PKEY *source, const uint64_t *number)
{
	struct provided_key *key = new_key(kind);

	if (key && number) {
		key->is_in_hsm = true;
		key->reference.number = *number;
	}
	if (key &&
	    EVP_PKEY_export(
		source, number ? EVP_PKEY_PUBLIC_KEY : EVP_PKEY_KEYPAIR, import_all, key) &&
	    key->is_in_hsm)
		return key;
	provided_key_free(key);
	return NULL;
}

/*
 * Exports a key to another provider. A request for the private part of an HSM key fails silently.
 * OpenSSL then falls back to this provider for operations with that key.
 */
static int export_key(void *data, int selection, OSSL_CALLBACK *callback, void *context)
{
	const struct provided_key *key = data;

	if (key->is_in_hsm && (selection & PRIVATE))
		return 0;
	return KEYMGMT(key->kind, export, EXPORT)(key->software, selection, callback, context);
}

static void *copy(const void *data, int selection)
{
	const struct provided_key *key = data;
	struct provided_key *duplicate = wrap(key->kind,
	    KEYMGMT(key->kind, dup, DUP)(key->software, software_selection(key, selection)));

	if (duplicate && (selection & PRIVATE)) {
		duplicate->is_in_hsm = key->is_in_hsm;
		duplicate->reference = key->reference;
		duplicate->signature_max = key->signature_max;
	}
	return duplicate;
}

/*
 * Takes ownership of the key that our decoder created. We avoid copying the key, because OpenSSL
 * can't copy RSA keys while an engine is loaded.
 */
static void *load(const void *data, size_t size)
{
	const struct decoded *decoded = data;
	struct provided_key *key;

	if (size != sizeof(*decoded))
		return NULL;
	key = *decoded->key;
	*decoded->key = NULL;
	return key;
}

static int has(const void *data, int selection)
{
	const struct provided_key *key = data;

	return key &&
	       KEYMGMT(key->kind, has, HAS)(key->software, software_selection(key, selection));
}

static int validate(const void *data, int selection, int depth)
{
	const struct provided_key *key = data;

	return KEYMGMT(key->kind, validate, VALIDATE)(
	    key->software, software_selection(key, selection), depth);
}

static int match(const void *one, const void *other, int selection)
{
	const struct provided_key *a = one, *b = other;

	return KEYMGMT(a->kind, match, MATCH)(
	    a->software, b->software, software_selection(a, software_selection(b, selection)));
}

/*
 * Starts a key generation operation by delegating to OpenSSL's default provider. All keys,
 * including ephemeral ECDHE keys, are generated in software rather than in the HSM.
 */
static void *begin_generation(enum kind kind, int selection, const OSSL_PARAM *params)
{
	return operation_new(kind,
	    KEYMGMT(kind, gen_init, GEN_INIT)(software.provider, selection, params),
	    KEYMGMT(kind, gen_cleanup, GEN_CLEANUP));
}

static int set_template(void *data, void *model)
{
	const struct operation *operation = data;
	const struct provided_key *key = model;

	return KEYMGMT(operation->kind, gen_set_template, GEN_SET_TEMPLATE)(
	    operation->software, key ? key->software : NULL);
}

static int set_generation(void *data, const OSSL_PARAM *params)
{
	const struct operation *operation = data;

	return KEYMGMT(operation->kind, gen_set_params, GEN_SET_PARAMS)(
	    operation->software, params);
}

static void *generate(void *data, OSSL_CALLBACK *progress, void *context)
{
	const struct operation *operation = data;

	return wrap(operation->kind,
	    KEYMGMT(operation->kind, gen, GEN)(operation->software, progress, context));
}

static const OSSL_DISPATCH shared[] = {
    FUNCTION(KEYMGMT_FREE, provided_key_free),
    FUNCTION(KEYMGMT_GET_PARAMS, get_params),
    FUNCTION(KEYMGMT_SET_PARAMS, set_params),
    FUNCTION(KEYMGMT_IMPORT, import_key),
    FUNCTION(KEYMGMT_EXPORT, export_key),
    FUNCTION(KEYMGMT_DUP, copy),
    FUNCTION(KEYMGMT_LOAD, load),
    FUNCTION(KEYMGMT_HAS, has),
    FUNCTION(KEYMGMT_VALIDATE, validate),
    FUNCTION(KEYMGMT_MATCH, match),
    FUNCTION(KEYMGMT_GEN_SET_TEMPLATE, set_template),
    FUNCTION(KEYMGMT_GEN_SET_PARAMS, set_generation),
    FUNCTION(KEYMGMT_GEN, generate),
    FUNCTION(KEYMGMT_GEN_CLEANUP, operation_free),
    UNWRAPPED(KEYMGMT_IMPORT_TYPES),
    UNWRAPPED(KEYMGMT_EXPORT_TYPES),
    UNWRAPPED(KEYMGMT_QUERY_OPERATION_NAME),
    {0},
};

#define FUNCTIONS_OF(kind, ...)                                                                    \
	static void *new_##kind(void *provider UNUSED)                                             \
	{                                                                                          \
		return new_key(kind);                                                              \
	}                                                                                          \
	static void *begin_##kind(void *provider UNUSED, int selection, const OSSL_PARAM *params)  \
	{                                                                                          \
		return begin_generation(kind, selection, params);                                  \
	}                                                                                          \
	static const OSSL_PARAM *gettable_##kind(void *provider UNUSED)                            \
	{                                                                                          \
		return KEYMGMT(kind, gettable_params, GETTABLE_PARAMS)(software.provider);         \
	}                                                                                          \
	static const OSSL_PARAM *settable_##kind(void *provider UNUSED)                            \
	{                                                                                          \
		return KEYMGMT(kind, settable_params, SETTABLE_PARAMS)(software.provider);         \
	}                                                                                          \
	static const OSSL_PARAM *options_##kind(void *data, void *provider UNUSED)                 \
	{                                                                                          \
		return KEYMGMT(kind, gen_settable_params, GEN_SETTABLE_PARAMS)(                    \
		    operation_software(data), software.provider);                                  \
	}                                                                                          \
	static const OSSL_DISPATCH functions_##kind[] = {                                          \
	    FUNCTION(KEYMGMT_NEW, new_##kind),                                                     \
	    FUNCTION(KEYMGMT_GEN_INIT, begin_##kind),                                              \
	    FUNCTION(KEYMGMT_GETTABLE_PARAMS, gettable_##kind),                                    \
	    FUNCTION(KEYMGMT_SETTABLE_PARAMS, settable_##kind),                                    \
	    FUNCTION(KEYMGMT_GEN_SETTABLE_PARAMS, options_##kind),                                 \
	    {0},                                                                                   \
	};
EACH_KIND(FUNCTIONS_OF)

const struct wrappers key_wrappers = {shared, {EACH_KIND(TABLE_OF)}};
