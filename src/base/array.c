/* Arrays that grow by one item at a time. */
#include "base/array.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

void *array_grow(void *items, size_t count, size_t size)
{
	size_t room = count > 0 ? 2 * count : 1;

	if (items && (count & (count - 1)) != 0)
		return items;
	return size <= SIZE_MAX / room ? realloc(items, room * size) : NULL;
}

void *array_add(void *items, size_t *count, size_t size)
{
	char *grown = array_grow(items, *count, size);

	if (grown)
		memset(grown + (*count)++ * size, 0, size);
	return grown;
}
