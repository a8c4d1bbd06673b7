/* Computes hashes and HMACs with OpenSSL. */
#include "localhsm/digest.h"

#include "base/error.h"
#include "crypto/private.h"

#include <openssl/evp.h>

/* A struct digest is an opaque alias for OpenSSL's EVP_MD_CTX. */
static EVP_MD_CTX *context_of(struct digest *digest)
{
	return (EVP_MD_CTX *)(void *)digest;
}

int digest_begin(enum hash_function hash, struct digest **digest, struct error *err)
{
	EVP_MD_CTX *context;

	crypto_start();
	context = EVP_MD_CTX_new();
	if (!context || EVP_DigestInit_ex(context, crypto_digest_of(hash), NULL) != 1) {
		EVP_MD_CTX_free(context);
		return crypto_fail(err, "could not compute the hash");
	}
	*digest = (struct digest *)(void *)context;
	return 0;
}

int digest_add(struct digest *digest, const void *data, size_t len, struct error *err)
{
	return EVP_DigestUpdate(context_of(digest), data, len) == 1
		   ? 0
		   : crypto_fail(err, "could not compute the hash");
}

int digest_end(struct digest *digest, unsigned char value[DIGEST_MAX], struct error *err)
{
	return EVP_DigestFinal_ex(context_of(digest), value, NULL) == 1
		   ? 0
		   : crypto_fail(err, "could not compute the hash");
}

void digest_free(struct digest *digest)
{
	EVP_MD_CTX_free(context_of(digest));
}

size_t digest_length(enum hash_function hash)
{
	return (size_t)EVP_MD_get_size(crypto_digest_of(hash));
}

int digest_whole(enum hash_function hash, const void *data, size_t len,
    unsigned char value[DIGEST_MAX], struct error *err)
{
	crypto_start();
	return EVP_Digest(data, len, value, NULL, crypto_digest_of(hash), NULL) == 1
		   ? 0
		   : crypto_fail(err, "could not compute the hash");
}

int digest_hmac(enum hash_function hash, const void *key, size_t key_len, const void *data,
    size_t len, unsigned char value[DIGEST_MAX], struct error *err)
{
	crypto_start();
	return EVP_Q_mac(NULL, "HMAC", NULL, EVP_MD_get0_name(crypto_digest_of(hash)), NULL, key,
		   key_len, data, len, value, DIGEST_MAX, NULL)
		   ? 0
		   : crypto_fail(err, "could not compute the HMAC");
}
