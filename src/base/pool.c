/* Implements memory pools. Each array has its own heap block, and short strings share blocks. */
#include "base/pool.h"

#include "base/bytes.h"
#include "base/error.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#define HAS_ASAN
#endif
#endif

/*
 * Under AddressSanitizer, allocate each string separately and poison unused array capacity, so that
 * overflows are detected.
 */
#if defined(HAS_ASAN) || defined(__SANITIZE_ADDRESS__)
#include <sanitizer/asan_interface.h>
#define SHORT_TEXT_MAX 0
#else
#define ASAN_POISON_MEMORY_REGION(start, size) ((void)0)
#define ASAN_UNPOISON_MEMORY_REGION(start, size) ((void)0)
#define SHORT_TEXT_MAX 512
#endif

#define TEXT_BLOCK_SIZE 8192

struct pool_block {
	struct pool_block *previous, *next;
	size_t size;
	alignas(max_align_t) char data[];
};

static struct pool_block *block_of(char *data)
{
	return (void *)(data - offsetof(struct pool_block, data));
}

/*
 * Links a new or reallocated block into the pool's list. If 'block' is NULL, marks the pool as
 * failed.
 */
static char *link_block(struct pool *pool, struct pool_block *block, size_t size)
{
	if (!block) {
		pool->failed = true;
		return NULL;
	}
	*(block->previous ? &block->previous->next : &pool->blocks) = block;
	if (block->next)
		block->next->previous = block;
	block->size = size;
	return block->data;
}

static bool can_allocate(struct pool *pool, size_t count, size_t size)
{
	if (size > 0 && count > (PTRDIFF_MAX - sizeof(struct pool_block)) / size)
		pool->failed = true;
	return !pool->failed;
}

void *pool_array(struct pool *pool, size_t count, size_t size)
{
	struct pool_block *block;

	if (!can_allocate(pool, count, size))
		return NULL;
	block = calloc(1, sizeof(*block) + count * size);
	if (block)
		block->next = pool->blocks;
	return link_block(pool, block, count * size);
}

/* Doubles the capacity of a full array. */
static char *grow(struct pool *pool, char *items, size_t count, size_t size)
{
	const size_t capacity = count > 0 ? 2 * count : 1;

	if (!can_allocate(pool, capacity, size))
		return NULL;
	items = link_block(pool,
	    realloc(block_of(items), sizeof(struct pool_block) + capacity * size), capacity * size);
	if (items)
		ASAN_POISON_MEMORY_REGION(items + count * size, (capacity - count) * size);
	return items;
}

void *pool_add(struct pool *pool, void *array, size_t *count, size_t size, void *spare)
{
	char *items, *added;

	memcpy((void *)&items, array, sizeof(items));
	if (!items)
		items = pool_array(pool, 1, size);
	else if (block_of(items)->size / size <= *count)
		items = grow(pool, items, *count, size);
	if (!items || pool->failed)
		return memset(spare, 0, size);
	memcpy(array, (const void *)&items, sizeof(items));
	added = items + (*count)++ * size;
	ASAN_UNPOISON_MEMORY_REGION(added, size);
	return memset(added, 0, size);
}

/*
 * Allocates zeroed memory for a string of 'len' bytes and its terminator. Returns NULL if memory
 * has run out.
 */
static char *allocate_text(struct pool *pool, size_t len)
{
	char *text;

	if (!can_allocate(pool, len, 1))
		return NULL;
	if (len + 1 > SHORT_TEXT_MAX)
		return pool_array(pool, len + 1, 1);
	if (len >= pool->free_len) {
		text = pool_array(pool, TEXT_BLOCK_SIZE, 1);
		if (!text)
			return NULL;
		pool->free_start = text;
		pool->free_len = TEXT_BLOCK_SIZE;
	}
	text = pool->free_start;
	pool->free_start += len + 1;
	pool->free_len -= len + 1;
	return text;
}

const char *pool_copy(struct pool *pool, const void *data, size_t len)
{
	char *copy = allocate_text(pool, len);

	if (copy && len > 0)
		memcpy(copy, data, len);
	return copy ? copy : "";
}

const char *pool_text(struct pool *pool, const char *text)
{
	return text ? pool_copy(pool, text, strlen(text)) : NULL;
}

const char *pool_vformat(struct pool *pool, const char *format, va_list values)
{
	const char *copy;
	char *text;
	const int len = vasprintf(&text, format, values);

	if (len < 0) {
		pool->failed = true;
		return "";
	}
	copy = pool_copy(pool, text, (size_t)len);
	free(text);
	return copy;
}

const char *pool_format(struct pool *pool, const char *format, ...)
{
	const char *text;
	va_list values;

	va_start(values, format);
	text = pool_vformat(pool, format, values);
	va_end(values);
	return text;
}

const char *pool_take(struct pool *pool, struct bytes *text)
{
	const char *copy;

	pool->failed = pool->failed || bytes_failed(text);
	copy = pool_copy(pool, text->data, text->len);
	bytes_done(text);
	return copy;
}

int pool_check(const struct pool *pool, struct error *err)
{
	return pool->failed ? error_raise(err, ERR_MEMORY) : 0;
}

void pool_done(struct pool *pool)
{
	struct pool_block *block = pool->blocks;

	*pool = (struct pool){0};
	while (block) {
		struct pool_block *next = block->next;

		free(block);
		block = next;
	}
}
