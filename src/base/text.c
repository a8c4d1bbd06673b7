/* Implements string helpers that the C library doesn't have. */
#include "base/text.h"

#include "base/error.h"

#include <stdlib.h>
#include <strings.h>

size_t text_index(const char *text, const char *const *words, size_t count)
{
	for (size_t i = 0; i < count && words[i]; i++) {
		if (strcmp(words[i], text) == 0)
			return i;
	}
	return count;
}

bool text_is_among(const char *text, const char *const *words, size_t count)
{
	return text_index(text, words, count) < count;
}

bool text_is_among_any_case(const char *text, const char *const *words, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (strcasecmp(words[i], text) == 0)
			return true;
	}
	return false;
}

char *copy_optional_text(const char *text, bool *failed)
{
	char *copy = text ? strdup(text) : NULL;

	*failed = *failed || (text && !copy);
	return copy;
}

int text_replace(char **text, const char *with, struct error *err)
{
	char *copy = strdup(with);

	if (!copy)
		return error_raise(err, ERR_MEMORY);
	free(*text);
	*text = copy;
	return 0;
}
