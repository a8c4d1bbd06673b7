/* Words that depend on a number. */
#ifndef LOCALHSM_BASE_PLURAL_H
#define LOCALHSM_BASE_PLURAL_H

#include <stddef.h>
#include <stdint.h>

static inline const char *plural(uint64_t count, const char *one, const char *many)
{
	return count == 1 ? one : many;
}

/* The two arguments of "%zu %s", for a literal noun whose plural ends in "s": 1 key, 2 keys. */
#define COUNTED(count, noun) (size_t)(count), plural((uint64_t)(count), noun, noun "s")

/* " and 7 more", or "" if all are shown. The text lasts to the end of the caller's expression. */
struct more_words {
	char text[sizeof(" and 18446744073709551615 more")];
};
struct more_words and_more(uint64_t total, uint64_t shown);

#endif
