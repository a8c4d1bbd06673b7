/* Implements an intrusive hash table in which each bucket is a doubly linked list. */
#include "base/hash-table.h"

#include <assert.h>
#include <stdlib.h>

#define FIRST_SIZE 16

/* Selects a bucket with Fibonacci hashing, which spreads out consecutive integers. */
static size_t bucket_of(const struct hash_table *table, uint64_t hash)
{
	return (size_t)(hash * UINT64_C(0x9e3779b97f4a7c15) >> 32) & (table->size - 1);
}

void hash_table_add(struct hash_table *table, struct hash_link *link, uint64_t hash)
{
	struct hash_link **bucket = &table->buckets[bucket_of(table, hash)];

	assert(table->count < table->size);
	*link = (struct hash_link){.next = *bucket, .back = bucket, .hash = hash};
	if (link->next)
		link->next->back = &link->next;
	*bucket = link;
	table->count++;
}

void hash_table_remove(struct hash_table *table, struct hash_link *link)
{
	*link->back = link->next;
	if (link->next)
		link->next->back = link->back;
	table->count--;
}

bool hash_table_reserve(struct hash_table *table)
{
	struct hash_table grown = {.size = table->size > 0 ? 2 * table->size : FIRST_SIZE};

	if (table->count < table->size)
		return true;
	grown.buckets = (struct hash_link **)calloc(grown.size, sizeof(struct hash_link *));
	if (!grown.buckets)
		return false;
	for (size_t i = 0; i < table->size; i++) {
		for (struct hash_link *link = table->buckets[i], *next; link; link = next) {
			next = link->next;
			hash_table_add(&grown, link, link->hash);
		}
	}
	hash_table_done(table);
	*table = grown;
	return true;
}

void hash_table_done(struct hash_table *table)
{
	free((void *)table->buckets);
	*table = (struct hash_table){.buckets = NULL};
}

static struct hash_link *skip_others(struct hash_link *link, uint64_t hash)
{
	while (link && link->hash != hash)
		link = link->next;
	return link;
}

struct hash_link *hash_table_find(const struct hash_table *table, uint64_t hash)
{
	return table->count > 0 ? skip_others(table->buckets[bucket_of(table, hash)], hash) : NULL;
}

struct hash_link *hash_table_find_next(const struct hash_link *link)
{
	return skip_others(link->next, link->hash);
}

struct hash_link *hash_table_walk(const struct hash_table *table, const struct hash_link *link)
{
	if (link && link->next)
		return link->next;
	for (size_t i = link ? bucket_of(table, link->hash) + 1 : 0; i < table->size; i++) {
		if (table->buckets[i])
			return table->buckets[i];
	}
	return NULL;
}
