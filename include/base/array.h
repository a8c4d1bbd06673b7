/* Arrays that grow by one item at a time, and their order. */
#ifndef LOCALHSM_BASE_ARRAY_H
#define LOCALHSM_BASE_ARRAY_H

#include "base/attributes.h"

#include <stddef.h>

/*
 * Makes room for one more item in an array of count items, size bytes each. Returns the array,
 * which may have moved, for free(); NULL if memory runs out, and then items is as it was. The room
 * is always a power of two: an array that this function has not made must not be passed.
 */
MUST_CHECK void *array_grow(void *items, size_t count, size_t size);
/* The same, and the item is there: of zeros, and counted. */
MUST_CHECK void *array_add(void *items, size_t *count, size_t size);

/* qsort and bsearch, for arrays that are NULL while they are empty. */
void array_sort(void *items, size_t count, size_t size, int (*compare)(const void *, const void *));
void *array_find(const void *wanted, const void *items, size_t count, size_t size,
    int (*compare)(const void *, const void *));

/* In a sorted array, the index of the first item that is not before wanted; or count. */
size_t array_lower_bound(const void *wanted, const void *items, size_t count, size_t size,
    int (*compare)(const void *wanted, const void *item));

/* -1, 0 or 1, for two numbers. It evaluates them twice. */
#define COMPARE(a, b) (((a) > (b)) - ((a) < (b)))
/* Orders items that are, or begin with, a key's reference or handle: a uint64_t. */
int compare_references(const void *a, const void *b);
/* Orders items that are, or begin with, a pointer to a string. */
int compare_texts(const void *a, const void *b);

#endif
