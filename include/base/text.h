/* Provides string helpers that the C library doesn't have. */
#ifndef LOCALHSM_BASE_TEXT_H
#define LOCALHSM_BASE_TEXT_H

#include "base/attributes.h"

#include <string.h>

struct error;

static inline bool starts_with(const char *text, const char *start)
{
	return strncmp(text, start, strlen(start)) == 0;
}

/*
 * Returns the index of 'text' in 'words', or 'count' if it isn't found. The search stops at a NULL
 * entry.
 */
size_t text_index(const char *text, const char *const *words, size_t count);
bool text_is_among(const char *text, const char *const *words, size_t count);
/* Returns true if 'text' matches one of the words, ignoring case. */
bool text_is_among_any_case(const char *text, const char *const *words, size_t count);

/*
 * Like strdup(), but returns NULL if 'text' is NULL. Sets '*failed' if memory runs out, and never
 * clears it.
 */
char *copy_optional_text(const char *text, bool *failed);
/*
 * Frees '*text' and replaces it with a copy of 'with'. If memory runs out, returns ERR_MEMORY and
 * leaves '*text' unchanged.
 */
MUST_CHECK int text_replace(char **text, const char *with, struct error *err);

#endif
