/* Formats counts with singular or plural nouns. */
#ifndef LOCALHSM_BASE_PLURAL_H
#define LOCALHSM_BASE_PLURAL_H

#include <stddef.h>
#include <stdint.h>

static inline const char *plural(uint64_t count, const char *one, const char *many)
{
	return count == 1 ? one : many;
}

/*
 * Expands to the two arguments for "%zu %s", to print "1 key" or "2 keys". 'noun' must be a string
 * literal whose plural ends in "s".
 */
#define COUNTED(count, noun) (size_t)(count), plural((uint64_t)(count), noun, noun "s")

/*
 * Lets plural_and_more() return a string by value. The string is valid until the end of the calling
 * expression.
 */
struct and_more_text {
	char text[sizeof(" and 18446744073709551615 more")];
};
/* Returns a suffix such as " and 7 more" for a truncated list, or "" if all items are shown. */
struct and_more_text plural_and_more(uint64_t total, uint64_t shown);

#endif
