/*
 * Private keys stay opened while they are used: to decode one takes OpenSSL longer than to sign
 * with it, and an RSA key keeps the numbers that blind it. A key is found by the digest of its
 * encoding, so that it never stands for another. Whether it may still be used is for the callers to
 * know.
 */
#include "crypto/crypto.h"

#include "base/secret.h"
#include "crypto/private.h"

#include <openssl/crypto.h>
#include <pthread.h>
#include <string.h>

/* More than an application signs with in turn, and few enough to look at one by one. */
#define KEYS_MAX 32

static struct cached_key {
	unsigned char digest[CRYPTO_SHA256_LEN];
	EVP_PKEY *key;      /* NULL: a free place */
	uint64_t last_used; /* the greater, the later */
} cache[KEYS_MAX];

static uint64_t use_counter;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

/* A reference of the caller's, or NULL. */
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

/* In a free place, or in that of the key that was used the longest time ago. */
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

EVP_PKEY *crypto_open_private(const struct secret *material)
{
	unsigned char digest[CRYPTO_SHA256_LEN];
	EVP_PKEY *key;

	if (crypto_sha256(material->data, material->len, digest, NULL) != 0)
		return crypto_load_private(material);
	key = cache_find(digest);
	if (!key) {
		key = crypto_load_private(material);
		if (key)
			cache_add(digest, key);
	}
	return key;
}

void crypto_close_keys(void)
{
	pthread_mutex_lock(&lock);
	/* OpenSSL wipes the numbers of a private key as it frees them. */
	for (size_t i = 0; i < KEYS_MAX; i++)
		EVP_PKEY_free(cache[i].key);
	secret_wipe(cache, sizeof(cache));
	pthread_mutex_unlock(&lock);
}
