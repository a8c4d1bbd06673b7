/*
 * Provides an intrusive hash table, in which each item embeds a struct hash_link. Several items may
 * have the same hash. Adding and removing take constant time and don't allocate memory.
 *
 * A zero-initialized table is empty. The table struct may be moved, but its items must not be.
 */
#ifndef LOCALHSM_BASE_HASH_TABLE_H
#define LOCALHSM_BASE_HASH_TABLE_H

#include "base/attributes.h"

#include <stddef.h>
#include <stdint.h>

struct hash_link {
	struct hash_link *next, **back;
	uint64_t hash;
};

struct hash_table {
	struct hash_link **buckets;
	size_t size, count; /* number of buckets (a power of 2), and number of items */
};

/* Returns the item that contains 'link', which must not be NULL. */
#define HASH_ITEM(link, type, member) ((type *)(void *)((char *)(link) - offsetof(type, member)))

/*
 * Ensures that the table has capacity for one more item. Returns false if memory runs out. Removing
 * items never reduces the capacity.
 */
MUST_CHECK bool hash_table_reserve(struct hash_table *table);
/*
 * Adds an item. The caller must first reserve capacity with hash_table_reserve(). An integer key
 * can be used directly as the hash.
 */
void hash_table_add(struct hash_table *table, struct hash_link *link, uint64_t hash);
void hash_table_remove(struct hash_table *table, struct hash_link *link);
/* Frees the buckets, but not the items. */
void hash_table_done(struct hash_table *table);

/*
 * These functions iterate over the items with a given hash, in no particular order. They return
 * NULL after the last item.
 */
struct hash_link *hash_table_find(const struct hash_table *table, uint64_t hash);
struct hash_link *hash_table_find_next(const struct hash_link *link);
/*
 * Returns the item after 'link', or the first item if 'link' is NULL. To remove an item while
 * iterating, get the next item first.
 */
struct hash_link *hash_table_walk(const struct hash_table *table, const struct hash_link *link);

#endif
