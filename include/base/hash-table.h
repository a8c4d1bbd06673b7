/*
 * A hash table over items that embed a link for it. Several items may have one hash. Adding and
 * removing take constant time, and allocate nothing for the item. A table of zeros is empty, and
 * may be moved; items may not.
 */
#ifndef LOCALHSM_BASE_HASH_TABLE_H
#define LOCALHSM_BASE_HASH_TABLE_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct hash_link {
	struct hash_link *next, **back;
	uint64_t hash;
};

struct hash_table {
	struct hash_link **buckets;
	size_t size, count; /* of buckets, a power of 2; and of links */
};

/* The item of a link that is not NULL. */
#define HASH_ITEM(link, type, member) ((type *)(void *)((char *)(link)-offsetof(type, member)))

/* Makes room for one more item. False without memory. A removed item leaves its room. */
MUST_CHECK bool hash_table_reserve(struct hash_table *table);
/* Needs room. A number may be its own hash. */
void hash_table_add(struct hash_table *table, struct hash_link *link, uint64_t hash);
void hash_table_remove(struct hash_table *table, struct hash_link *link);
/* Frees the buckets, and does not look at the items. */
void hash_table_done(struct hash_table *table);

/* The items with this hash, in any order. NULL after the last. */
struct hash_link *hash_table_find(const struct hash_table *table, uint64_t hash);
struct hash_link *hash_table_find_next(const struct hash_link *link);
/* All items: the first if link is NULL. Ask for the next item before you remove one. */
struct hash_link *hash_table_walk(const struct hash_table *table, const struct hash_link *link);

#endif
