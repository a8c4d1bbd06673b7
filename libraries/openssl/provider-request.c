/*
 * This file builds the HSM request for a signing or decryption operation. It reads the operation's
 * parameters, such as the padding mode, from OpenSSL's default provider.
 */
#include "libraries/openssl/provider.h"

#include "base/secret.h"

#include <openssl/rand.h>
#include <openssl/rsa.h>
#include <string.h>
#include <strings.h>

#define PREMASTER_LEN 48 /* Length of a TLS premaster secret (RFC 5246, section 7.4.7.1). */

/*
 * Returns true if the HSM doesn't support a signature parameter's value. The parameter names are
 * string literals, because OpenSSL 3.0 has no macros for them.
 */
static bool is_unsupported(const OSSL_PARAM *param)
{
	static const struct {
		const char *name;
		int usual;
	} numbers[] = {{"nonce-type", 0}, {"deterministic", 0}, {"mu", 0}, {"message-encoding", 1}};
	const char *text = NULL;
	int number = 0;

	for (size_t i = 0; i < ARRAY_LENGTH(numbers); i++) {
		if (strcmp(param->key, numbers[i].name) == 0)
			return !OSSL_PARAM_get_int(param, &number) || number != numbers[i].usual;
	}
	if (strcmp(param->key, "instance") == 0)
		return !OSSL_PARAM_get_utf8_string_ptr(param, &text) ||
		       strcasecmp(text, "Ed25519") != 0;
	return strcmp(param->key, "context-string") == 0 && param->data_size > 0;
}

int request_check(const OSSL_PARAM *params, struct error *err)
{
	for (; params && params->key; params++) {
		if (is_unsupported(params))
			return hsm_unsupported(
			    err, params->key, "Leave this parameter at its default value.");
	}
	return 0;
}

int request_find_hash(const char *name, enum hash_function *hash, struct error *err)
{
	static const int numbers[HASH_FUNCTIONS] = {
	    NID_sha1, NID_sha224, NID_sha256, NID_sha384, NID_sha512};
	EVP_MD *function = EVP_MD_fetch(software.library, name, NULL);
	int number = function ? EVP_MD_get_type(function) : NID_undef;

	EVP_MD_free(function);
	for (size_t i = 0; i < HASH_FUNCTIONS; i++) {
		if (numbers[i] == number) {
			*hash = (enum hash_function)i;
			return 0;
		}
	}
	return hsm_unsupported(err, name, "Use SHA-1, SHA-224, SHA-256, SHA-384, or SHA-512.");
}

/* The OpenSSL parameters of an operation. Fields that don't apply to the operation are 0. */
struct settings {
	int padding, salt;
	char hash[HASH_NAME_SIZE], mgf[HASH_NAME_SIZE];
	/*
	 * The TLS version that the client offered, and an alternative version that is also
	 * accepted.
	 */
	unsigned tls_versions[2];
	bool has_label;
};

/*
 * Reads the parameters of a signature or cipher operation. One function can read both, because
 * OpenSSL uses the same parameter names for them.
 */
static int read_settings(const struct operation *operation, int (*get)(void *, OSSL_PARAM *),
    struct settings *settings, struct error *err)
{
	void *label = NULL;
	OSSL_PARAM requested[] = {
	    OSSL_PARAM_octet_ptr(OSSL_ASYM_CIPHER_PARAM_OAEP_LABEL, &label, 0),
	    OSSL_PARAM_int(OSSL_PKEY_PARAM_PAD_MODE, &settings->padding),
	    OSSL_PARAM_int(OSSL_SIGNATURE_PARAM_PSS_SALTLEN, &settings->salt),
	    OSSL_PARAM_utf8_string(OSSL_PKEY_PARAM_DIGEST, settings->hash, HASH_NAME_SIZE),
	    OSSL_PARAM_utf8_string(OSSL_PKEY_PARAM_MGF1_DIGEST, settings->mgf, HASH_NAME_SIZE),
	    OSSL_PARAM_uint(OSSL_ASYM_CIPHER_PARAM_TLS_CLIENT_VERSION, &settings->tls_versions[0]),
	    OSSL_PARAM_uint(
		OSSL_ASYM_CIPHER_PARAM_TLS_NEGOTIATED_VERSION, &settings->tls_versions[1]),
	    OSSL_PARAM_END,
	};

	if (!get(operation->software, requested))
		return error_raise(
		    err, ERR_LAB, "OpenSSL did not provide the parameters of the operation");
	settings->has_label = OSSL_PARAM_modified(requested) && requested->return_size > 0;
	return 0;
}

static int choose_pss(const struct settings *settings, size_t modulus_len,
    struct sign_parameters *sign, struct error *err)
{
	size_t hash_len = digest_length(sign->hash);
	int rc = request_find_hash(settings->mgf, &sign->mgf, err);

	if (rc == 0 && sign->mgf != sign->hash)
		return hsm_unsupported(err, "PSS with two hash functions",
		    "Use the same hash function for the message and for MGF1.");
	sign->mechanism = SIGN_RSA_PKCS_PSS;
	if (settings->salt == RSA_PSS_SALTLEN_MAX || settings->salt == RSA_PSS_SALTLEN_AUTO)
		sign->salt_length = modulus_len - hash_len - 2;
	else
		sign->salt_length = settings->salt < 0 ? hash_len : (size_t)settings->salt;
	return rc;
}

static int choose_rsa(const struct settings *settings, size_t modulus_len,
    struct key_wanted *wanted, struct error *err)
{
	wanted->sign.mechanism = SIGN_RSA_PKCS;
	wanted->sign.data_type = settings->hash[0] != '\0' ? SIGN_DATA_HASH : SIGN_DATA_ANY;
	if (settings->padding == RSA_PKCS1_PSS_PADDING)
		return choose_pss(settings, modulus_len, &wanted->sign, err);
	if (settings->padding == RSA_NO_PADDING)
		wanted->cipher = CIPHER_RSA_RAW;
	else if (settings->padding != RSA_PKCS1_PADDING)
		return hsm_unsupported(err, "this padding", "Use PKCS #1 v1.5 or PSS padding.");
	return 0;
}

static int sign_ecdsa(const struct reference *key, const struct request *request,
    unsigned char *out, size_t *out_len, struct error *err)
{
	ECDSA_SIG *signature = NULL;
	int rc = hsm_sign_ecdsa(key, request->data, request->len, &signature, err);

	if (rc == 0 && (size_t)i2d_ECDSA_SIG(signature, NULL) > *out_len)
		rc = error_raise(err, ERR_DATA_LENGTH, "the buffer is too small for the result");
	if (rc == 0)
		*out_len = (size_t)i2d_ECDSA_SIG(signature, &out);
	ECDSA_SIG_free(signature);
	return rc;
}

int request_signature(const struct operation *operation, const unsigned char *data, size_t len,
    unsigned char *out, size_t *out_len, struct error *err)
{
	struct request request = {.wanted = {.purpose = KEY_TO_SIGN, .cipher = CIPHER_MECHANISMS},
	    .data = data,
	    .len = len};
	const struct reference *key = &operation->reference;
	struct settings settings = {0};
	enum kind kind = operation->kind;
	int rc = read_settings(
	    operation, SIGNATURE(kind, get_ctx_params, GET_CTX_PARAMS), &settings, err);

	if (rc == 0 && settings.hash[0] != '\0')
		rc = request_find_hash(settings.hash, &request.wanted.sign.hash, err);
	if (rc != 0)
		return rc;
	if (kind == KIND_EC && settings.hash[0] != '\0' &&
	    len != digest_length(request.wanted.sign.hash))
		return error_raisef(err, ERR_DATA_LENGTH,
		    "the data has %zu bytes, but a binary %s hash has %zu", len, settings.hash,
		    digest_length(request.wanted.sign.hash));
	if (kind == KIND_EC)
		return sign_ecdsa(key, &request, out, out_len, err);
	if (kind == KIND_RSA)
		rc = choose_rsa(&settings, key->public_len, &request.wanted, err);
	else
		request.wanted.sign.mechanism = kind == KIND_ED25519 ? SIGN_ED25519 : SIGN_ML_DSA;
	return rc == 0 ? hsm_request(key, &request, out, out_len, err) : rc;
}

/*
 * Copies the TLS premaster secret to 'out' if the block's padding and version are valid. To avoid a
 * timing leak, this function doesn't branch on the block's contents.
 */
static void extract_premaster(
    const unsigned char *block, size_t len, const unsigned versions[2], unsigned char *out)
{
	const unsigned char *secret = block + len - PREMASTER_LEN;
	unsigned version = (unsigned)secret[0] << 8 | secret[1];
	unsigned other = versions[1] != 0 ? versions[1] : versions[0];
	unsigned wrong = block[0] | (block[1] ^ 2U) | secret[-1];
	unsigned mask;

	wrong |= (unsigned)(version != versions[0]) & (unsigned)(version != other);
	for (const unsigned char *padding = block + 2; padding < secret - 1; padding++)
		wrong |= (unsigned)(*padding == 0);
	mask = 0U - (unsigned)(wrong == 0);
	for (size_t i = 0; i < PREMASTER_LEN; i++)
		out[i] = (unsigned char)((secret[i] & mask) | (out[i] & ~mask));
}

/*
 * Decrypts a TLS premaster secret. As RFC 5246, section 7.4.7.1 requires, a malformed block
 * produces a random secret instead of an error.
 */
static int decrypt_premaster(const struct reference *key, const struct request *request,
    const unsigned versions[2], unsigned char *out, size_t *out_len, struct error *err)
{
	unsigned char block[PUBLIC_KEY_MAX];
	size_t len = sizeof(block);
	int rc;

	if (*out_len < PREMASTER_LEN)
		return error_raise(err, ERR_DATA_LENGTH, "the buffer is too small for the result");
	if (RAND_priv_bytes_ex(software.library, out, PREMASTER_LEN, 0) != 1)
		return error_raise(err, ERR_DECRYPTION);
	rc = hsm_request(key, request, block, &len, err);
	if (rc == 0) {
		extract_premaster(block, len, versions, out);
		*out_len = PREMASTER_LEN;
	}
	secret_wipe(block, len);
	return rc;
}

static int choose_oaep(const struct settings *settings, struct request *request, struct error *err)
{
	int rc = request_find_hash(settings->hash, &request->cipher.hash, err);

	request->wanted.cipher = CIPHER_RSA_OAEP;
	if (rc == 0 && settings->has_label)
		rc = hsm_unsupported(err, "OAEP with a label", "Use an empty label.");
	return rc == 0 ? request_find_hash(settings->mgf, &request->cipher.mgf, err) : rc;
}

int request_decryption(const struct operation *operation, const unsigned char *data, size_t len,
    unsigned char *out, size_t *out_len, struct error *err)
{
	struct request request = {.wanted = {.purpose = KEY_TO_DECRYPT, .cipher = CIPHER_RSA_RAW},
	    .data = data,
	    .len = len};
	const struct reference *key = &operation->reference;
	struct settings settings = {0};
	int rc =
	    read_settings(operation, ASYM_CIPHER(get_ctx_params, GET_CTX_PARAMS), &settings, err);

	if (rc != 0)
		return rc;
	if (settings.padding == RSA_PKCS1_WITH_TLS_PADDING)
		return decrypt_premaster(key, &request, settings.tls_versions, out, out_len, err);
	if (settings.padding == RSA_PKCS1_OAEP_PADDING)
		rc = choose_oaep(&settings, &request, err);
	else if (settings.padding == RSA_PKCS1_PADDING)
		request.wanted.cipher = CIPHER_RSA_PKCS;
	else if (settings.padding != RSA_NO_PADDING)
		rc = hsm_unsupported(err, "this padding", "Use OAEP or PKCS #1 v1.5 padding.");
	return rc == 0 ? hsm_request(key, &request, out, out_len, err) : rc;
}
