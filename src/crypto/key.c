/* Encodings of key material. */
#include "crypto/crypto.h"

#include "base/error.h"
#include "crypto/private.h"

#include <limits.h>
#include <openssl/core_names.h>
#include <openssl/params.h>
#include <openssl/x509.h>

EVP_PKEY *crypto_load_public(const void *spki, size_t len)
{
	const unsigned char *start = spki, *at = start;
	EVP_PKEY *key;

	crypto_start();
	if (len == 0 || len > INT_MAX)
		return NULL;
	key = d2i_PUBKEY(NULL, &at, (long)len);
	if (key && at != start + len) {
		EVP_PKEY_free(key);
		return NULL;
	}
	return key;
}

EVP_PKEY *crypto_load_public_parts(
    const void *algorithm, size_t algorithm_len, const void *public_key, size_t public_key_len)
{
	struct bytes content = BYTES_INIT, spki = BYTES_INIT;
	EVP_PKEY *key = NULL;

	crypto_append_der(&content, DER_SEQUENCE, algorithm, algorithm_len);
	crypto_append_der_header(&content, DER_BIT_STRING, 1 + public_key_len);
	bytes_append_u8(&content, 0); /* bits at the end that are none */
	bytes_append(&content, public_key, public_key_len);
	crypto_append_der(&spki, DER_SEQUENCE, content.data, content.len);
	if (!bytes_failed(&content) && !bytes_failed(&spki))
		key = crypto_load_public(spki.data, spki.len);
	bytes_done(&spki);
	bytes_done(&content);
	return key;
}

int crypto_store_public(EVP_PKEY *key, struct bytes *spki, struct error *err)
{
	unsigned char *der = NULL;
	int len = i2d_PUBKEY(key, &der);

	if (len <= 0)
		return crypto_fail(err, "could not encode the public key");
	bytes_append(spki, der, (size_t)len);
	OPENSSL_free(der);
	return bytes_failed(spki) ? error_raise(err, ERR_MEMORY) : 0;
}

bool crypto_make_canonical(EVP_PKEY *key)
{
	int with_point = 1;
	char format[] = OSSL_PKEY_EC_POINT_CONVERSION_FORMAT_UNCOMPRESSED;
	OSSL_PARAM params[] = {
	    OSSL_PARAM_construct_utf8_string(OSSL_PKEY_PARAM_EC_POINT_CONVERSION_FORMAT, format, 0),
	    OSSL_PARAM_construct_int(OSSL_PKEY_PARAM_EC_INCLUDE_PUBLIC, &with_point),
	    OSSL_PARAM_construct_end(),
	};

	return !EVP_PKEY_is_a(key, "EC") || EVP_PKEY_set_params(key, params) == 1;
}

int crypto_store_private(EVP_PKEY *key, struct secret *material, struct error *err)
{
	PKCS8_PRIV_KEY_INFO *info = crypto_make_canonical(key) ? EVP_PKEY2PKCS8(key) : NULL;
	int len = info ? i2d_PKCS8_PRIV_KEY_INFO(info, NULL) : 0;
	struct secret encoded = SECRET_INIT;
	unsigned char *at;
	int rc;

	if (len <= 0) {
		rc = crypto_fail(err, "could not encode the private key");
		goto out;
	}
	rc = secret_resize(&encoded, (size_t)len);
	if (rc != 0) {
		error_raise(err, ERR_MEMORY);
		goto out;
	}
	at = encoded.data;
	if (i2d_PKCS8_PRIV_KEY_INFO(info, &at) == len)
		secret_move(material, &encoded);
	else
		rc = crypto_fail(err, "could not encode the private key");
out:
	secret_done(&encoded);
	PKCS8_PRIV_KEY_INFO_free(info);
	return rc;
}

int crypto_public_of_private(
    const struct secret *private_material, struct bytes *public_material, struct error *err)
{
	EVP_PKEY *key = crypto_load_private(private_material);
	int rc;

	if (key && crypto_make_canonical(key))
		rc = crypto_store_public(key, public_material, err);
	else
		rc = crypto_fail(err, "could not read the private key");
	EVP_PKEY_free(key);
	return rc;
}
