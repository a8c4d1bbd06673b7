/*
 * Texts and arrays that die together. pool_done frees them all.
 *
 * A pool of zeros is empty, and can be moved by assignment. When memory runs out, the pool
 * remembers the failure and gives no more: go on, and call pool_check once, before a result is
 * used. Memory is not wiped, so a pool must hold no secrets.
 */
#ifndef LOCALHSM_BASE_POOL_H
#define LOCALHSM_BASE_POOL_H

#include "base/attributes.h"

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>

struct bytes;
struct error;

struct pool {
	struct pool_block *blocks;
	char *room; /* for texts, in one of the blocks */
	size_t room_len;
	bool failed; /* set it if memory runs out elsewhere */
};

void pool_done(struct pool *pool); /* leaves it empty and usable */
/* ERR_MEMORY if the pool has failed. */
MUST_CHECK int pool_check(const struct pool *pool, struct error *err);

/* These return "" if the pool has failed. */
const char *pool_text(struct pool *pool, const char *text); /* a copy; NULL gives NULL */
const char *pool_copy(struct pool *pool, const void *data, size_t len); /* appends a NUL */
const char *pool_format(struct pool *pool, const char *format, ...) PRINTF_LIKE(2, 3);
const char *pool_vformat(struct pool *pool, const char *format, va_list values) PRINTF_LIKE(2, 0);
/* Takes the buffer's text, or its failure, and calls bytes_done. */
const char *pool_take(struct pool *pool, struct bytes *text);

/* An array of zeros. count may be 0. NULL only if the pool has failed. */
MUST_CHECK void *pool_array(struct pool *pool, size_t count, size_t size);

/*
 * Appends an item of zeros to an array, which is NULL or of this pool, and may move. Returns the
 * item, and never NULL: if the pool has failed, it returns a spare item that is in no array.
 */
#define POOL_ADD(pool, items, count)                                                               \
	__extension__({                                                                            \
		static _Thread_local __typeof__(*(items)) spare_item;                              \
		(__typeof__(items))pool_add(                                                       \
		    pool, (void *)&(items), &(count), sizeof(__typeof__(*(items))), &spare_item);  \
	})
void *pool_add(struct pool *pool, void *array, size_t *count, size_t size, void *spare)
    __attribute__((returns_nonnull));

#endif
