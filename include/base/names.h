/* Suggests corrections for misspelled names, and hashes names. */
#ifndef LOCALHSM_BASE_NAMES_H
#define LOCALHSM_BASE_NAMES_H

#include <stddef.h>
#include <stdint.h>

/*
 * Returns the candidate with the smallest case-insensitive Damerau-Levenshtein distance to 'word',
 * or NULL if none is close. A candidate is close if it contains 'word', or if at most a third of
 * the letters differ.
 */
const char *names_nearest(const char *word, const char *const *candidates, size_t count);

/*
 * Returns the 32-bit FNV-1a hash of a name. Stored data depends on the result, so don't change it.
 */
uint32_t names_hash(const char *name, size_t len);
/* Returns names_hash() of a whole string. */
uint32_t names_hash_text(const char *name);

#endif
