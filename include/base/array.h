/* Provides growable arrays, and helpers for sorting and searching them. */
#ifndef LOCALHSM_BASE_ARRAY_H
#define LOCALHSM_BASE_ARRAY_H

#include "base/attributes.h"

#include <stddef.h>

/*
 * Makes room for one more item in an array of 'count' items of 'size' bytes each. Returns the
 * array, which may have moved, or NULL if memory runs out. After a failure, 'items' is still valid.
 *
 * The capacity is derived from 'count', so 'items' must be NULL or come from this function. Release
 * the array with free().
 */
MUST_CHECK void *array_grow(void *items, size_t count, size_t size);
/* Like array_grow(), but also zeroes the new item and increments '*count'. */
MUST_CHECK void *array_add(void *items, size_t *count, size_t size);

/* Wrappers for qsort() and bsearch() that accept NULL for an empty array. */
void array_sort(void *items, size_t count, size_t size, int (*compare)(const void *, const void *));
void *array_find(const void *wanted, const void *items, size_t count, size_t size,
    int (*compare)(const void *, const void *));

/*
 * Returns the index of the first item in a sorted array that is not less than 'wanted', or 'count'
 * if there is no such item.
 */
size_t array_lower_bound(const void *wanted, const void *items, size_t count, size_t size,
    int (*compare)(const void *wanted, const void *item));

/* Compares two numbers and yields -1, 0, or 1. Both arguments are evaluated twice. */
#define COMPARE(a, b) (((a) > (b)) - ((a) < (b)))
/* Comparison function for items that start with a uint64_t, such as a key reference or handle. */
int compare_references(const void *a, const void *b);
/* Comparison function for items that start with a pointer to a string. */
int compare_texts(const void *a, const void *b);

#endif
