/* A sorted list of keys by their material. */
#include "lab/plan/private.h"

#include "base/array.h"

#include <string.h>

int fingerprints_add(struct pool *pool, struct fingerprints *list, const struct key_object *key,
    size_t index, struct error *err)
{
	struct fingerprint *added = POOL_ADD(pool, list->items, list->count);

	*added = (struct fingerprint){.class = key->view.class, .index = index};
	return pool->failed ? pool_check(pool, err) : key_object_digest(key, &added->digest, err);
}

static int by_material(const void *a, const void *b)
{
	const struct fingerprint *x = a, *y = b;
	int order = memcmp(&x->digest, &y->digest, sizeof(x->digest));

	return order != 0 ? order : (int)x->class - (int)y->class;
}

void fingerprints_sort(struct fingerprints *list)
{
	array_sort(list->items, list->count, sizeof(*list->items), by_material);
}

const struct fingerprint *fingerprints_find(
    const struct fingerprints *list, const struct key_digest *digest, enum key_class class)
{
	const struct fingerprint wanted = {*digest, class};
	const size_t at =
	    array_lower_bound(&wanted, list->items, list->count, sizeof(wanted), by_material);

	return at < list->count && by_material(&wanted, &list->items[at]) == 0 ? &list->items[at]
									       : NULL;
}
