/* Implements growable arrays, and helpers for sorting and searching them. */
#include "base/array.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

void *array_grow(void *items, size_t count, size_t size)
{
	size_t capacity = count > 0 ? 2 * count : 1;

	if (items && (count & (count - 1)) != 0)
		return items;
	return size <= SIZE_MAX / capacity ? realloc(items, capacity * size) : NULL;
}

void *array_add(void *items, size_t *count, size_t size)
{
	char *grown = array_grow(items, *count, size);

	if (grown)
		memset(grown + (*count)++ * size, 0, size);
	return grown;
}

void array_sort(void *items, size_t count, size_t size, int (*compare)(const void *, const void *))
{
	if (count > 0)
		qsort(items, count, size, compare);
}

void *array_find(const void *wanted, const void *items, size_t count, size_t size,
    int (*compare)(const void *, const void *))
{
	return count > 0 ? bsearch(wanted, items, count, size, compare) : NULL;
}

size_t array_lower_bound(const void *wanted, const void *items, size_t count, size_t size,
    int (*compare)(const void *wanted, const void *item))
{
	size_t low = 0, high = count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (compare(wanted, (const char *)items + middle * size) > 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

int compare_references(const void *a, const void *b)
{
	return COMPARE(*(const uint64_t *)a, *(const uint64_t *)b);
}

int compare_texts(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}
