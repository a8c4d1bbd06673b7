/*
 * A pool owns strings and arrays that are freed together by pool_done(). A zero-initialized pool is
 * empty, and a pool can be moved by assignment.
 *
 * If memory runs out, the pool sets a flag, and most allocation functions return a dummy value
 * instead of NULL. Call pool_check() once before you use the result. Pool memory is not wiped when
 * it is freed, so never store a secret in it.
 */
#ifndef LOCALHSM_BASE_POOL_H
#define LOCALHSM_BASE_POOL_H

#include "base/attributes.h"

#include <stdarg.h>
#include <stddef.h>

struct bytes;
struct error;

struct pool {
	struct pool_block *blocks;
	char *free_start; /* start of the free space in the memory block that is used for short
			     strings */
	size_t free_len;
	/*
	 * True if an allocation failed. Callers may also set this flag if their own allocation
	 * fails.
	 */
	bool failed;
};

/* Frees all memory in the pool, and leaves the pool empty and reusable. */
void pool_done(struct pool *pool);
/* Returns ERR_MEMORY if any allocation from the pool has failed, and otherwise 0. */
MUST_CHECK int pool_check(const struct pool *pool, struct error *err);

/* These functions allocate a string in the pool. They return "" if memory has run out. */
const char *pool_text(struct pool *pool, const char *text); /* returns NULL if 'text' is NULL */
/* Copies 'len' bytes into the pool, and adds a terminating NUL. */
const char *pool_copy(struct pool *pool, const void *data, size_t len);
const char *pool_format(struct pool *pool, const char *format, ...) PRINTF_LIKE(2, 3);
const char *pool_vformat(struct pool *pool, const char *format, va_list values) PRINTF_LIKE(2, 0);
/*
 * Copies a buffer's contents into the pool, and frees the buffer. If the buffer ran out of memory,
 * the pool is marked as failed.
 */
const char *pool_take(struct pool *pool, struct bytes *text);

/* Allocates a zeroed array. 'count' may be 0. Returns NULL only if memory has run out. */
MUST_CHECK void *pool_array(struct pool *pool, size_t count, size_t size);

/*
 * Appends a zeroed item to an array, and returns a pointer to the item. 'items' must be NULL or
 * allocated from this pool, and it may be moved. If memory has run out, the result points to a
 * dummy item, so it is never NULL.
 */
#define POOL_ADD(pool, items, count)                                                               \
	__extension__({                                                                            \
		static thread_local typeof(*(items)) spare_item;                                   \
		(typeof(items))pool_add(                                                           \
		    pool, (void *)&(items), &(count), sizeof(typeof(*(items))), &spare_item);      \
	})
void *pool_add(struct pool *pool, void *array, size_t *count, size_t size, void *spare)
    __attribute__((returns_nonnull));

#endif
