/* Arrays that grow by one item at a time. */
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

#endif
