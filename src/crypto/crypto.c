/* Chance, MACs, password verifiers, sealing; starting OpenSSL and reporting its errors. */
#include "crypto/crypto.h"

#include "base/error.h"
#include "crypto/known-hashes.h"
#include "crypto/private.h"
#include "localhsm/crypto-context.h"

#include <limits.h>
#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/params.h>
#include <openssl/rand.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#define SEAL_KEY_LEN 32
#define SEAL_TAG_LEN 16
#define SCRYPT_R 8
#define SCRYPT_P 1
#define SCRYPT_COST_MAX (UINT64_C(1) << 20)

void crypto_start(void)
{
	if (crypto_has_own_context())
		return;
	/* OpenSSL itself remembers that this was done. */
	OPENSSL_init_crypto(
	    OPENSSL_INIT_NO_LOAD_CONFIG | OPENSSL_INIT_NO_LOAD_CRYPTO_STRINGS, NULL);
}

int crypto_fail(struct error *err, const char *what)
{
	unsigned long number = crypto_first_error();

	if (crypto_ran_out_of_memory())
		return error_raise(err, ERR_MEMORY);
	if (number == 0)
		return error_raise(err, ERR_CRYPTO, what);
	return error_raisef(err, ERR_CRYPTO, "%s (OpenSSL error %08lX)", what, number);
}

int crypto_unwrap_fail(struct error *err)
{
	return error_raise(err, crypto_ran_out_of_memory() ? ERR_MEMORY : ERR_UNWRAP_FAILED);
}

int crypto_library_fail(struct error *err, const char *what, const char *version)
{
	char here[64];

	crypto_clear_errors();
	snprintf(here, sizeof(here), "OpenSSL %s", OpenSSL_version(OPENSSL_VERSION_STRING));
	return error_raise(err, ERR_LIBRARY, what, version, here);
}

const EVP_MD *crypto_digest_of(enum hash_function hash)
{
	switch (hash) {
	case HASH_SHA1:
		return EVP_sha1();
	case HASH_SHA224:
		return EVP_sha224();
	case HASH_SHA256:
		return EVP_sha256();
	case HASH_SHA384:
		return EVP_sha384();
	case HASH_SHA512:
		return EVP_sha512();
	}
	return NULL;
}

int crypto_hand_over(struct secret *from, size_t len, struct secret *payload, struct error *err)
{
	if (secret_resize(from, len) != 0)
		return error_raise(err, ERR_MEMORY);
	secret_move(payload, from);
	return 0;
}

int crypto_random(void *data, size_t len, struct error *err)
{
	crypto_start();
	if (len > INT_MAX || RAND_priv_bytes(data, (int)len) != 1)
		return crypto_fail(err, "could not generate random numbers");
	return 0;
}

int crypto_sha256(
    const void *data, size_t len, unsigned char digest[CRYPTO_SHA256_LEN], struct error *err)
{
	crypto_start();
	if (EVP_Digest(data, len, digest, NULL, EVP_sha256(), NULL) != 1)
		return crypto_fail(err, "SHA-256");
	return 0;
}

int crypto_digest_add(struct crypto_digest *digest, const void *data, size_t len, struct error *err)
{
	crypto_start();
	if (!digest->context) {
		digest->context = EVP_MD_CTX_new();
		if (!digest->context || EVP_DigestInit_ex(digest->context, EVP_sha256(), NULL) != 1)
			return crypto_fail(err, "SHA-256");
	}
	return EVP_DigestUpdate(digest->context, data, len) == 1 ? 0 : crypto_fail(err, "SHA-256");
}

int crypto_digest_get(
    struct crypto_digest *digest, unsigned char sha256[CRYPTO_SHA256_LEN], struct error *err)
{
	int rc = crypto_digest_add(digest, "", 0, err);

	if (rc == 0 && EVP_DigestFinal_ex(digest->context, sha256, NULL) != 1)
		rc = crypto_fail(err, "SHA-256");
	return rc;
}

void crypto_digest_done(struct crypto_digest *digest)
{
	EVP_MD_CTX_free(digest->context);
	digest->context = NULL;
}

int crypto_mac(const unsigned char key[32], const void *data, size_t len, unsigned char mac[32],
    struct error *err)
{
	size_t mac_len;

	crypto_start();
	if (!EVP_Q_mac(NULL, "HMAC", NULL, "SHA256", NULL, key, 32, data, len, mac, 32, &mac_len))
		return crypto_fail(err, "HMAC-SHA-256");
	return 0;
}

/* A context that has taken the key; NULL on failure. */
static EVP_MAC_CTX *take_mac_key(const unsigned char key[32])
{
	char digest[] = "SHA256";
	const OSSL_PARAM params[] = {
	    OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, 0),
	    OSSL_PARAM_construct_end()};
	EVP_MAC *hmac = EVP_MAC_fetch(NULL, "HMAC", NULL);
	EVP_MAC_CTX *context = EVP_MAC_CTX_new(hmac);

	EVP_MAC_free(hmac);
	if (context && EVP_MAC_init(context, key, 32, params) == 1)
		return context;
	EVP_MAC_CTX_free(context);
	return NULL;
}

int crypto_mac_kept(struct crypto_kept_mac *kept, const unsigned char key[32], const void *data,
    size_t len, unsigned char mac[32], struct error *err)
{
	EVP_MAC_CTX *context;
	size_t mac_len;
	bool ok;

	crypto_start();
	if (!kept->context)
		kept->context = take_mac_key(key);
	/* A copy for each: OpenSSL before 3.0.3 cannot begin anew with the same key. */
	context = kept->context ? EVP_MAC_CTX_dup(kept->context) : NULL;
	ok = context && EVP_MAC_update(context, data, len) == 1 &&
	     EVP_MAC_final(context, mac, &mac_len, 32) == 1;
	EVP_MAC_CTX_free(context);
	return ok ? 0 : crypto_fail(err, "HMAC-SHA-256");
}

void crypto_mac_done(struct crypto_kept_mac *kept)
{
	EVP_MAC_CTX_free(kept->context);
	kept->context = NULL;
}

static pthread_mutex_t hash_queue = PTHREAD_MUTEX_INITIALIZER;
static bool has_hash_queue;

void crypto_queue_password_hashes(void)
{
	has_hash_queue = true;
}

int crypto_password_verifier(const struct secret *password, const unsigned char salt[16],
    uint64_t cost, unsigned char verifier[32], struct error *err)
{
	struct known_hash known;
	uint64_t memory;
	int result;

	if (cost < 2 || cost > SCRYPT_COST_MAX || (cost & (cost - 1)) != 0)
		return error_raise(
		    err, ERR_CRYPTO, "the scrypt cost must be a power of two from 2 to 1048576");
	crypto_start();
	if (known_hash_find(&known, password, salt, cost, verifier))
		return 0;
	/* V, B and the working block of RFC 7914, section 5 and 6, with room to spare. */
	memory = 128 * SCRYPT_R * (cost + SCRYPT_P + 8);
	if (has_hash_queue)
		pthread_mutex_lock(&hash_queue);
	result = EVP_PBE_scrypt(secret_text(password), password->len, salt, 16, cost, SCRYPT_R,
	    SCRYPT_P, memory, verifier, 32);
	if (has_hash_queue)
		pthread_mutex_unlock(&hash_queue);
	if (result != 1)
		return crypto_fail(err, "scrypt");
	known_hash_add(&known, verifier);
	return 0;
}

/* What a seal is made and opened with; the IV stands before the ciphertext. */
static struct gcm seal_gcm(const unsigned char *key, const unsigned char *iv,
    const void *associated, size_t associated_len)
{
	return (struct gcm){
	    .key = key,
	    .key_len = SEAL_KEY_LEN,
	    .iv = iv,
	    .aad = associated,
	    .aad_len = associated_len,
	    .tag_len = SEAL_TAG_LEN,
	};
}

int crypto_seal(const unsigned char key[32], const void *associated, size_t associated_len,
    const void *plain, size_t plain_len, struct bytes *sealed, struct error *err)
{
	unsigned char *out;
	struct gcm gcm;
	int rc;

	if (associated_len > INT_MAX || plain_len > INT_MAX - CRYPTO_SEAL_OVERHEAD)
		return error_raise(err, ERR_CRYPTO, "the data is too large to encrypt");
	out = malloc(plain_len + CRYPTO_SEAL_OVERHEAD);
	if (!out)
		return error_raise(err, ERR_MEMORY);
	rc = crypto_random(out, GCM_IV_LEN, err);
	if (rc != 0)
		goto out;
	gcm = seal_gcm(key, out, associated, associated_len);
	if (!crypto_gcm_encrypt(&gcm, plain, plain_len, out + GCM_IV_LEN)) {
		rc = crypto_fail(err, "AES-GCM encryption");
		goto out;
	}
	bytes_append(sealed, out, plain_len + CRYPTO_SEAL_OVERHEAD);
	if (bytes_failed(sealed))
		rc = error_raise(err, ERR_MEMORY);
out:
	free(out);
	return rc;
}

int crypto_open(const unsigned char key[32], const void *associated, size_t associated_len,
    const void *sealed, size_t sealed_len, struct secret *plain, struct error *err)
{
	const unsigned char *iv = sealed;
	struct secret opened = SECRET_INIT;
	struct gcm gcm;
	bool is_tried = false;
	int rc;

	if (associated_len > INT_MAX || sealed_len > INT_MAX || sealed_len < CRYPTO_SEAL_OVERHEAD)
		return error_raise(err, ERR_ESTATE_ALTERED,
		    "an encrypted record has an invalid length");
	rc = secret_resize(&opened, sealed_len - CRYPTO_SEAL_OVERHEAD);
	if (rc != 0)
		return error_raise(err, ERR_MEMORY);
	gcm = seal_gcm(key, iv, associated, associated_len);
	if (crypto_gcm_open(&gcm, iv + GCM_IV_LEN, opened.len, opened.data, &is_tried))
		secret_move(plain, &opened);
	/* Before the tag is tried nothing but memory can be lacking, which says nothing of the
	 * data. */
	else
		rc = is_tried ? error_raise(
				    err, ERR_ESTATE_ALTERED,
				    "an encrypted record failed its integrity check")
			      : error_raise(err, ERR_MEMORY);
	if (rc != 0)
		crypto_clear_errors();
	secret_done(&opened);
	return rc;
}
