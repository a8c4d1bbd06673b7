/*
 * This file implements the provider's signature operations. Verification is always delegated to the
 * default provider. See provider-signature(7).
 */
#include "libraries/openssl/provider.h"

/*
 * These function IDs were added in OpenSSL 3.4. Older headers don't declare the function types, so
 * we use the types of older functions that have the same parameters.
 */
#ifndef OSSL_FUNC_SIGNATURE_SIGN_MESSAGE_INIT
#define OSSL_FUNC_SIGNATURE_QUERY_KEY_TYPES 26
#define OSSL_FUNC_SIGNATURE_SIGN_MESSAGE_INIT 27
#define OSSL_FUNC_SIGNATURE_SIGN_MESSAGE_UPDATE 28
#define OSSL_FUNC_SIGNATURE_SIGN_MESSAGE_FINAL 29
#define OSSL_FUNC_SIGNATURE_VERIFY_MESSAGE_INIT 30
#define OSSL_FUNC_SIGNATURE_VERIFY_MESSAGE_UPDATE 31
#define OSSL_FUNC_SIGNATURE_VERIFY_MESSAGE_FINAL 32
#endif

/* Forwards a call to the default provider's implementation of the operation. */
#define FORWARD(operation, name, NAME, ...)                                                        \
	SIGNATURE(kind_of(operation), name, NAME)(operation_software(operation), __VA_ARGS__)

static enum kind kind_of(const struct operation *operation)
{
	return operation->kind;
}

static bool is_in_hsm(const struct operation *operation)
{
	return operation->is_in_hsm;
}

static bool signs_hashes(const struct operation *operation)
{
	return operation->kind == KIND_RSA || operation->kind == KIND_EC;
}

static int accepts(const struct operation *operation, const OSSL_PARAM *params)
{
	struct error err = ERROR_INIT;

	return !operation->is_in_hsm || hsm_result(request_check(params, &err), &err);
}

static int get_params(void *operation, OSSL_PARAM *params)
{
	return FORWARD(operation, get_ctx_params, GET_CTX_PARAMS, params);
}

static int set_params(void *operation, const OSSL_PARAM *params)
{
	return accepts(operation, params) &&
	       FORWARD(operation, set_ctx_params, SET_CTX_PARAMS, params);
}

static int begin_hash(struct operation *operation)
{
	char name[HASH_NAME_SIZE] = "";
	OSSL_PARAM requested[] = {
	    OSSL_PARAM_utf8_string(OSSL_SIGNATURE_PARAM_DIGEST, name, sizeof(name)),
	    OSSL_PARAM_END};
	EVP_MD *function =
	    get_params(operation, requested) ? EVP_MD_fetch(software.library, name, NULL) : NULL;
	int ok;

	operation->hash = EVP_MD_CTX_new();
	ok = function && operation->hash && EVP_DigestInit_ex2(operation->hash, function, NULL);
	EVP_MD_free(function);
	return ok;
}

static int add_data(struct operation *operation, const unsigned char *in, size_t len)
{
	if (operation->hash)
		return EVP_DigestUpdate(operation->hash, in, len);
	bytes_append(&operation->message, in, len);
	return !bytes_failed(&operation->message);
}

static int sign_in_hsm(const struct operation *operation, unsigned char *out, size_t *out_len,
    size_t out_size, const unsigned char *in, size_t len)
{
	struct error err = ERROR_INIT;

	/* If 'out' is NULL, the caller is only asking for the maximum signature size. */
	*out_len = out ? out_size : operation->signature_max;
	return !out || hsm_result(request_signature(operation, in, len, out, out_len, &err), &err);
}

static int sign_added_data(
    const struct operation *operation, unsigned char *out, size_t *out_len, size_t out_size)
{
	unsigned char hash[EVP_MAX_MD_SIZE];
	unsigned len = 0;

	if (!operation->hash || !out)
		return sign_in_hsm(operation, out, out_len, out_size, operation->message.data,
		    operation->message.len);
	return EVP_DigestFinal_ex(operation->hash, hash, &len) &&
	       sign_in_hsm(operation, out, out_len, out_size, hash, len);
}

static int sign_init(void *operation, void *key, const OSSL_PARAM *params)
{
	void *wrapped = operation_begin(operation, key);
	struct error err = ERROR_INIT;

	if (is_in_hsm(operation) && !signs_hashes(operation))
		return hsm_result(hsm_unsupported(&err, "signing a hash with this key",
				      "Pass the whole message instead of its hash."),
		    &err);
	return accepts(operation, params) &&
	       FORWARD(operation, sign_init, SIGN_INIT, wrapped, params);
}

static int sign(void *operation, unsigned char *out, size_t *out_len, size_t out_size,
    const unsigned char *in, size_t len)
{
	if (is_in_hsm(operation))
		return sign_in_hsm(operation, out, out_len, out_size, in, len);
	return FORWARD(operation, sign, SIGN, out, out_len, out_size, in, len);
}

static int digest_sign_init(void *operation, const char *hash, void *key, const OSSL_PARAM *params)
{
	void *wrapped = operation_begin(operation, key);

	return accepts(operation, params) &&
	       FORWARD(operation, digest_sign_init, DIGEST_SIGN_INIT, hash, wrapped, params) &&
	       (!is_in_hsm(operation) || !signs_hashes(operation) || begin_hash(operation));
}

static int digest_sign_update(void *operation, const unsigned char *in, size_t len)
{
	if (is_in_hsm(operation))
		return add_data(operation, in, len);
	return FORWARD(operation, digest_sign_update, DIGEST_SIGN_UPDATE, in, len);
}

static int digest_sign_final(void *operation, unsigned char *out, size_t *out_len, size_t out_size)
{
	if (is_in_hsm(operation))
		return sign_added_data(operation, out, out_len, out_size);
	return FORWARD(operation, digest_sign_final, DIGEST_SIGN_FINAL, out, out_len, out_size);
}

static int digest_sign(void *operation, unsigned char *out, size_t *out_len, size_t out_size,
    const unsigned char *in, size_t len)
{
	if (!is_in_hsm(operation))
		return FORWARD(
		    operation, digest_sign, DIGEST_SIGN, out, out_len, out_size, in, len);
	if (signs_hashes(operation) && out)
		return add_data(operation, in, len) &&
		       sign_added_data(operation, out, out_len, out_size);
	return sign_in_hsm(operation, out, out_len, out_size, in, len);
}

static int sign_message_init(void *operation, void *key, const OSSL_PARAM *params)
{
	void *wrapped = operation_begin(operation, key);

	return accepts(operation, params) &&
	       FORWARD(operation, sign_init, SIGN_MESSAGE_INIT, wrapped, params);
}

static int sign_message_update(void *operation, const unsigned char *in, size_t len)
{
	if (is_in_hsm(operation))
		return add_data(operation, in, len);
	return FORWARD(operation, digest_sign_update, SIGN_MESSAGE_UPDATE, in, len);
}

static int sign_message_final(void *operation, unsigned char *out, size_t *out_len, size_t out_size)
{
	if (is_in_hsm(operation))
		return sign_added_data(operation, out, out_len, out_size);
	return FORWARD(operation, digest_sign_final, SIGN_MESSAGE_FINAL, out, out_len, out_size);
}

static int verify_init(void *operation, void *key, const OSSL_PARAM *params)
{
	return FORWARD(
	    operation, verify_init, VERIFY_INIT, operation_begin(operation, key), params);
}

static int verify(void *operation, const unsigned char *signature, size_t signature_len,
    const unsigned char *in, size_t len)
{
	return FORWARD(operation, verify, VERIFY, signature, signature_len, in, len);
}

static int verify_recover_init(void *operation, void *key, const OSSL_PARAM *params)
{
	return FORWARD(operation, verify_recover_init, VERIFY_RECOVER_INIT,
	    operation_begin(operation, key), params);
}

static int verify_recover(void *operation, unsigned char *out, size_t *out_len, size_t out_size,
    const unsigned char *in, size_t len)
{
	return FORWARD(operation, verify_recover, VERIFY_RECOVER, out, out_len, out_size, in, len);
}

static int digest_verify_init(
    void *operation, const char *hash, void *key, const OSSL_PARAM *params)
{
	return FORWARD(operation, digest_verify_init, DIGEST_VERIFY_INIT, hash,
	    operation_begin(operation, key), params);
}

static int digest_verify_update(void *operation, const unsigned char *in, size_t len)
{
	return FORWARD(operation, digest_verify_update, DIGEST_VERIFY_UPDATE, in, len);
}

static int digest_verify_final(void *operation, const unsigned char *signature, size_t len)
{
	return FORWARD(operation, digest_verify_final, DIGEST_VERIFY_FINAL, signature, len);
}

static int digest_verify(void *operation, const unsigned char *signature, size_t signature_len,
    const unsigned char *in, size_t len)
{
	return FORWARD(operation, digest_verify, DIGEST_VERIFY, signature, signature_len, in, len);
}

static int verify_message_init(void *operation, void *key, const OSSL_PARAM *params)
{
	return FORWARD(
	    operation, verify_init, VERIFY_MESSAGE_INIT, operation_begin(operation, key), params);
}

static int verify_message_update(void *operation, const unsigned char *in, size_t len)
{
	return FORWARD(operation, digest_verify_update, VERIFY_MESSAGE_UPDATE, in, len);
}

static int verify_message_final(void *operation)
{
	const OSSL_DISPATCH *row =
	    &software.signature[kind_of(operation)][OSSL_FUNC_SIGNATURE_VERIFY_MESSAGE_FINAL];

	return ((int (*)(void *))row->function)(operation_software(operation));
}

static void *copy(void *operation)
{
	return operation_copy(operation,
	    SIGNATURE(kind_of(operation), dupctx, DUPCTX)(operation_software(operation)));
}

static const OSSL_DISPATCH shared[] = {
    FUNCTION(SIGNATURE_DUPCTX, copy),
    FUNCTION(SIGNATURE_FREECTX, operation_free),
    FUNCTION(SIGNATURE_GET_CTX_PARAMS, get_params),
    FUNCTION(SIGNATURE_SET_CTX_PARAMS, set_params),
    FUNCTION(SIGNATURE_SIGN_INIT, sign_init),
    FUNCTION(SIGNATURE_SIGN, sign),
    FUNCTION(SIGNATURE_SIGN_MESSAGE_INIT, sign_message_init),
    FUNCTION(SIGNATURE_SIGN_MESSAGE_UPDATE, sign_message_update),
    FUNCTION(SIGNATURE_SIGN_MESSAGE_FINAL, sign_message_final),
    FUNCTION(SIGNATURE_VERIFY_INIT, verify_init),
    FUNCTION(SIGNATURE_VERIFY, verify),
    FUNCTION(SIGNATURE_VERIFY_MESSAGE_INIT, verify_message_init),
    FUNCTION(SIGNATURE_VERIFY_MESSAGE_UPDATE, verify_message_update),
    FUNCTION(SIGNATURE_VERIFY_MESSAGE_FINAL, verify_message_final),
    FUNCTION(SIGNATURE_DIGEST_SIGN_INIT, digest_sign_init),
    FUNCTION(SIGNATURE_DIGEST_SIGN_UPDATE, digest_sign_update),
    FUNCTION(SIGNATURE_DIGEST_SIGN_FINAL, digest_sign_final),
    FUNCTION(SIGNATURE_DIGEST_SIGN, digest_sign),
    FUNCTION(SIGNATURE_DIGEST_VERIFY_INIT, digest_verify_init),
    FUNCTION(SIGNATURE_DIGEST_VERIFY_UPDATE, digest_verify_update),
    FUNCTION(SIGNATURE_DIGEST_VERIFY_FINAL, digest_verify_final),
    FUNCTION(SIGNATURE_DIGEST_VERIFY, digest_verify),
    FUNCTION(SIGNATURE_VERIFY_RECOVER_INIT, verify_recover_init),
    FUNCTION(SIGNATURE_VERIFY_RECOVER, verify_recover),
    UNWRAPPED(SIGNATURE_QUERY_KEY_TYPES),
    {0},
};

/*
 * Defines the signature dispatch table for one key type. We don't pass the application's property
 * query to the default provider, because the query is meant for the application's library context
 * and not for ours.
 */
#define FUNCTIONS_OF(kind, ...)                                                                    \
	static void *new_##kind(void *provider UNUSED, const char *query UNUSED)                   \
	{                                                                                          \
		return operation_new(kind,                                                         \
		    SIGNATURE(kind, newctx, NEWCTX)(software.provider, NULL),                      \
		    SIGNATURE(kind, freectx, FREECTX));                                            \
	}                                                                                          \
	static const OSSL_PARAM *gettable_##kind(void *operation, void *provider UNUSED)           \
	{                                                                                          \
		return SIGNATURE(kind, gettable_ctx_params, GETTABLE_CTX_PARAMS)(                  \
		    operation_software(operation), software.provider);                             \
	}                                                                                          \
	static const OSSL_PARAM *settable_##kind(void *operation, void *provider UNUSED)           \
	{                                                                                          \
		return SIGNATURE(kind, settable_ctx_params, SETTABLE_CTX_PARAMS)(                  \
		    operation_software(operation), software.provider);                             \
	}                                                                                          \
	static const OSSL_DISPATCH functions_##kind[] = {                                          \
	    FUNCTION(SIGNATURE_NEWCTX, new_##kind),                                                \
	    FUNCTION(SIGNATURE_GETTABLE_CTX_PARAMS, gettable_##kind),                              \
	    FUNCTION(SIGNATURE_SETTABLE_CTX_PARAMS, settable_##kind),                              \
	    {0},                                                                                   \
	};
EACH_KIND(FUNCTIONS_OF)

const struct wrappers signature_wrappers = {shared, {EACH_KIND(TABLE_OF)}};
