/* Derives secret keys with ECDH or with a counter-mode key derivation function. */
#include "crypto/crypto.h"

#include "base/error.h"
#include "crypto/private.h"
#include "crypto/use.h"

#include <openssl/core_names.h>
#include <openssl/kdf.h>
#include <openssl/params.h>
#include <stdio.h>
#include <string.h>

/*
 * Returns true if the public point is on its curve. That check is sufficient because all supported
 * curves have prime order. OpenSSL's full check would take as long as the key agreement itself.
 */
static bool is_on_curve(EVP_PKEY *key)
{
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_pkey(NULL, key, NULL);
	bool is_valid = context && EVP_PKEY_public_check_quick(context) == 1;

	EVP_PKEY_CTX_free(context);
	return is_valid;
}

/*
 * Loads the peer's public point on the same curve as 'key'. Returns NULL if the point is invalid.
 */
static EVP_PKEY *load_peer(const EVP_PKEY *key, const struct derive_parameters *parameters)
{
	const struct key_number given = {parameters->point, parameters->point_len};
	struct key_number point = key_bare_point(crypto_curve_of(key), given);
	EVP_PKEY *peer = EVP_PKEY_new();

	if (peer && EVP_PKEY_copy_parameters(peer, key) == 1 &&
	    EVP_PKEY_set1_encoded_public_key(peer, point.data, point.len) == 1 && is_on_curve(peer))
		return peer;
	EVP_PKEY_free(peer);
	return NULL;
}

static int compute_shared_secret(const struct secret *material,
    const struct derive_parameters *parameters, struct secret *shared, struct error *err)
{
	EVP_PKEY *key = crypto_open_private(material), *peer = NULL;
	EVP_PKEY_CTX *context = key ? EVP_PKEY_CTX_new_from_pkey(NULL, key, NULL) : NULL;
	size_t len = 0;
	int rc = 0;

	if (!context)
		rc = crypto_fail(err, "could not compute the ECDH shared secret");
	else
		peer = load_peer(key, parameters);
	if (rc == 0 && (!peer || EVP_PKEY_derive_init(context) != 1 ||
			   EVP_PKEY_derive_set_peer_ex(context, peer, 0) != 1 ||
			   EVP_PKEY_derive(context, NULL, &len) != 1))
		rc = crypto_ran_out_of_memory()
			 ? error_raise(err, ERR_MEMORY)
			 : error_raise(err, ERR_DERIVE,
			       "the peer's public point is not on the key's curve");
	if (rc == 0 && secret_resize(shared, len) != 0)
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0 && EVP_PKEY_derive(context, shared->data, &len) != 1)
		rc = crypto_fail(err, "could not compute the ECDH shared secret");
	EVP_PKEY_free(peer);
	EVP_PKEY_CTX_free(context);
	EVP_PKEY_free(key);
	return rc;
}

static int run_x963(const struct secret *shared, const struct derive_parameters *parameters,
    struct secret *out, struct error *err)
{
	EVP_KDF *function = EVP_KDF_fetch(NULL, "X963KDF", NULL);
	EVP_KDF_CTX *context = function ? EVP_KDF_CTX_new(function) : NULL;
	OSSL_PARAM params[4], *next = params;
	char hash[32];
	void *info;
	bool ok;

	(void)snprintf(
	    hash, sizeof(hash), "%s", EVP_MD_get0_name(crypto_digest_of(parameters->hash)));
	/* Use memcpy() to drop the const qualifier. OpenSSL only reads the data. */
	memcpy(&info, &parameters->shared_info, sizeof(info));
	*next++ = OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, hash, 0);
	*next++ =
	    OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_SECRET, shared->data, shared->len);
	if (parameters->shared_info_len > 0)
		*next++ = OSSL_PARAM_construct_octet_string(
		    OSSL_KDF_PARAM_INFO, info, parameters->shared_info_len);
	*next = OSSL_PARAM_construct_end();
	ok = context && EVP_KDF_derive(context, out->data, out->len, params) == 1;
	EVP_KDF_CTX_free(context);
	EVP_KDF_free(function);
	return ok ? 0 : crypto_fail(err, "could not run the key derivation function");
}

/*
 * Derives a key with ECDH. Without a key derivation function, the key is the last bytes of the
 * shared secret, as PKCS #11 specifies.
 */
static int derive_ecdh(const struct secret *material, const struct derive_parameters *parameters,
    struct secret *out, struct error *err)
{
	struct secret shared = SECRET_INIT;
	int rc = compute_shared_secret(material, parameters, &shared, err);

	if (rc == 0 && parameters->has_kdf)
		rc = run_x963(&shared, parameters, out, err);
	else if (rc == 0 && out->len > shared.len)
		rc = error_raise(
		    err, ERR_DERIVE, "the shared secret is shorter than the requested key");
	else if (rc == 0)
		memcpy(out->data, shared.data + shared.len - out->len, out->len);
	secret_done(&shared);
	return rc;
}

static void append_counter(struct bytes *input, uint32_t counter, unsigned bits)
{
	for (unsigned shift = bits; shift > 0; shift -= 8)
		bytes_append_u8(input, (uint8_t)(counter >> (shift - 8)));
}

static int derive_counter(const struct secret *material, const struct derive_parameters *parameters,
    struct secret *out, struct error *err)
{
	const struct cipher_parameters prf = {.hash = parameters->hash};
	const struct bytes none = BYTES_INIT;
	struct bytes input = BYTES_INIT, block = BYTES_INIT;
	struct key_use *use = NULL;
	struct cipher *cipher = NULL;
	size_t done = 0;
	int rc = crypto_use_cipher(parameters->prf, KEY_TO_SIGN, material, &none, &use, err);

	if (rc == 0)
		rc = cipher_begin(use, &prf, &cipher, err);
	for (uint32_t counter = 1; rc == 0 && done < out->len; counter++) {
		size_t chunk_len;

		bytes_clear(&input);
		bytes_clear(&block);
		bytes_append(&input, parameters->before, parameters->before_len);
		append_counter(&input, counter, parameters->counter_bits);
		bytes_append(&input, parameters->after, parameters->after_len);
		rc = bytes_failed(&input)
			 ? error_raise(err, ERR_MEMORY)
			 : cipher_whole(cipher, input.data, input.len, &block, err);
		if (rc != 0)
			break;
		chunk_len = block.len < out->len - done ? block.len : out->len - done;
		memcpy(out->data + done, block.data, chunk_len);
		done += chunk_len;
	}
	bytes_wipe(&block);
	bytes_done(&input);
	cipher_free(cipher);
	key_use_free(use);
	return rc;
}

int crypto_derive(const struct secret *material, const struct derive_parameters *parameters,
    size_t length, struct secret *out, struct error *err)
{
	int rc;

	crypto_start();
	if (secret_resize(out, length) != 0)
		return error_raise(err, ERR_MEMORY);
	rc = parameters->mechanism == DERIVE_ECDH ? derive_ecdh(material, parameters, out, err)
						  : derive_counter(material, parameters, out, err);
	if (rc != 0)
		secret_done(out);
	return rc;
}
