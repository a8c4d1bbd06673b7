/*
 * This file implements the provider's RSA encryption and decryption. See provider-asym_cipher(7).
 */
#include "libraries/openssl/provider.h"

static void *new_cipher(void *provider UNUSED)
{
	return operation_new(KIND_RSA, ASYM_CIPHER(newctx, NEWCTX)(software.provider),
	    ASYM_CIPHER(freectx, FREECTX));
}

static void *copy(void *operation)
{
	return operation_copy(
	    operation, ASYM_CIPHER(dupctx, DUPCTX)(operation_software(operation)));
}

static int encrypt_init(void *operation, void *key, const OSSL_PARAM *params)
{
	return ASYM_CIPHER(encrypt_init, ENCRYPT_INIT)(
	    operation_software(operation), operation_begin(operation, key), params);
}

static int encrypt(void *operation, unsigned char *out, size_t *out_len, size_t out_size,
    const unsigned char *in, size_t len)
{
	return ASYM_CIPHER(encrypt, ENCRYPT)(
	    operation_software(operation), out, out_len, out_size, in, len);
}

static int decrypt_init(void *operation, void *key, const OSSL_PARAM *params)
{
	return ASYM_CIPHER(decrypt_init, DECRYPT_INIT)(
	    operation_software(operation), operation_begin(operation, key), params);
}

static int decrypt(void *data, unsigned char *out, size_t *out_len, size_t out_size,
    const unsigned char *in, size_t len)
{
	const struct operation *operation = data;
	struct error err = ERROR_INIT;

	if (!operation->is_in_hsm || !out)
		return ASYM_CIPHER(decrypt, DECRYPT)(
		    operation->software, out, out_len, out_size, in, len);
	*out_len = out_size;
	return hsm_result(request_decryption(operation, in, len, out, out_len, &err), &err);
}

static int get_params(void *operation, OSSL_PARAM *params)
{
	return ASYM_CIPHER(get_ctx_params, GET_CTX_PARAMS)(operation_software(operation), params);
}

static int set_params(void *operation, const OSSL_PARAM *params)
{
	return ASYM_CIPHER(set_ctx_params, SET_CTX_PARAMS)(operation_software(operation), params);
}

static const OSSL_PARAM *gettable(void *operation, void *provider UNUSED)
{
	return ASYM_CIPHER(gettable_ctx_params, GETTABLE_CTX_PARAMS)(
	    operation_software(operation), software.provider);
}

static const OSSL_PARAM *settable(void *operation, void *provider UNUSED)
{
	return ASYM_CIPHER(settable_ctx_params, SETTABLE_CTX_PARAMS)(
	    operation_software(operation), software.provider);
}

static const OSSL_DISPATCH functions[] = {
    FUNCTION(ASYM_CIPHER_NEWCTX, new_cipher),
    FUNCTION(ASYM_CIPHER_DUPCTX, copy),
    FUNCTION(ASYM_CIPHER_FREECTX, operation_free),
    FUNCTION(ASYM_CIPHER_ENCRYPT_INIT, encrypt_init),
    FUNCTION(ASYM_CIPHER_ENCRYPT, encrypt),
    FUNCTION(ASYM_CIPHER_DECRYPT_INIT, decrypt_init),
    FUNCTION(ASYM_CIPHER_DECRYPT, decrypt),
    FUNCTION(ASYM_CIPHER_GET_CTX_PARAMS, get_params),
    FUNCTION(ASYM_CIPHER_SET_CTX_PARAMS, set_params),
    FUNCTION(ASYM_CIPHER_GETTABLE_CTX_PARAMS, gettable),
    FUNCTION(ASYM_CIPHER_SETTABLE_CTX_PARAMS, settable),
    {0},
};

const struct wrappers cipher_wrappers = {.by_kind = {[KIND_RSA] = functions}};
