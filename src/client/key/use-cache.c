/*
 * This file caches the keys that have been loaded for cryptographic operations, so that repeated
 * operations can skip the key lookup and the permission checks.
 */
#include "localhsm/use-cache.h"

#include "client/private.h"

static bool is_same(const struct key_wanted *a, const struct key_wanted *b)
{
	return a->handle == b->handle && a->purpose == b->purpose && a->cipher == b->cipher &&
	       a->sign.mechanism == b->sign.mechanism && a->sign.data_type == b->sign.data_type &&
	       a->sign.hash == b->sign.hash && a->sign.mgf == b->sign.mgf &&
	       a->sign.salt_length == b->sign.salt_length;
}

int use_cache_open(struct use_cache *cache, struct connection *connection,
    const struct key_wanted *wanted, struct key_use **use, struct error *err)
{
	struct cached_use *slot;
	bool differs = false;
	int rc;

	for (slot = cache->slots; slot < cache->slots + USE_CACHE_MAX && slot->use; slot++) {
		if (slot->connection == connection && is_same(&slot->wanted, wanted)) {
			*use = key_use_share(slot->use);
			return 0;
		}
	}
	rc = key_use_open(connection, wanted, use, &differs, err);
	/*
	 * Don't cache a key that differs between HSMs, because the next operation might go to
	 * another HSM.
	 */
	if (rc != 0 || differs)
		return rc;
	slot = &cache->slots[cache->next];
	cache->next = (cache->next + 1) % USE_CACHE_MAX;
	key_use_free(slot->use);
	*slot = (struct cached_use){key_use_share(*use), connection, *wanted};
	return 0;
}

void use_cache_clear(struct use_cache *cache)
{
	for (size_t i = 0; i < USE_CACHE_MAX; i++) {
		key_use_free(cache->slots[i].use);
		cache->slots[i].use = NULL;
	}
	cache->next = 0;
}
