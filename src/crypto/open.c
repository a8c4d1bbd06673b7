/*
 * Caches decoded keys. OpenSSL takes longer to decode a key than to sign or wrap with it, and a
 * cached RSA key also keeps its blinding values.
 *
 * Keys are looked up by the SHA-256 hash of their encoding, so an entry can never be stale. Callers
 * must check whether a key may still be used.
 */
#include "crypto/crypto.h"

#include "crypto/private.h"

#include <openssl/crypto.h>
#include <pthread.h>
#include <string.h>

/*
 * The cache is large enough for a typical application's active keys, and small enough for a linear
 * search.
 */
#define KEYS_MAX 32

static struct cached_key {
	unsigned char digest[CRYPTO_SHA256_LEN];
	EVP_PKEY *key;      /* NULL if the slot is free */
	uint64_t last_used; /* value of 'use_counter' when the key was last used */
} cache[KEYS_MAX];

static uint64_t use_counter;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

/* Returns a new reference to the cached key with this digest, or NULL if the key isn't cached. */
static EVP_PKEY *cache_find(const unsigned char *digest)
{
	EVP_PKEY *key = NULL;

	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < KEYS_MAX && !key; i++) {
		if (!cache[i].key || memcmp(cache[i].digest, digest, CRYPTO_SHA256_LEN) != 0)
			continue;
		if (EVP_PKEY_up_ref(cache[i].key) == 1)
			key = cache[i].key;
		cache[i].last_used = ++use_counter;
	}
	pthread_mutex_unlock(&lock);
	return key;
}

/* Adds a key to the cache. If the cache is full, evicts the least recently used key. */
static void cache_add(const unsigned char *digest, EVP_PKEY *key)
{
	struct cached_key *slot = &cache[0];

	if (EVP_PKEY_up_ref(key) != 1)
		return;
	pthread_mutex_lock(&lock);
	for (size_t i = 1; i < KEYS_MAX && slot->key; i++) {
		if (!cache[i].key || cache[i].last_used < slot->last_used)
			slot = &cache[i];
	}
	EVP_PKEY_free(slot->key);
	memcpy(slot->digest, digest, CRYPTO_SHA256_LEN);
	slot->key = key;
	slot->last_used = ++use_counter;
	pthread_mutex_unlock(&lock);
}

/* Opens the key that 'der' encodes. 'material' has the same bytes, or is NULL for a public key. */
static EVP_PKEY *open_key(const void *der, size_t len, const struct secret *material)
{
	unsigned char digest[CRYPTO_SHA256_LEN];
	const bool has_digest = crypto_sha256(der, len, digest, NULL) == 0;
	EVP_PKEY *key = has_digest ? cache_find(digest) : NULL;

	if (key)
		return key;
	key = material ? crypto_load_private(material) : crypto_load_public(der, len);
	if (key && has_digest)
		cache_add(digest, key);
	return key;
}

EVP_PKEY *crypto_open_private(const struct secret *material)
{
	return open_key(material->data, material->len, material);
}

EVP_PKEY *crypto_open_public(const void *spki, size_t len)
{
	return open_key(spki, len, NULL);
}

void crypto_close_keys(void)
{
	pthread_mutex_lock(&lock);
	/* EVP_PKEY_free() wipes a private key's components. */
	for (size_t i = 0; i < KEYS_MAX; i++)
		EVP_PKEY_free(cache[i].key);
	secret_wipe(cache, sizeof(cache));
	pthread_mutex_unlock(&lock);
}
