/* Copies several strings with one check for failure. */
#include "base/copy.h"

#include <string.h>

char *copy_optional_text(const char *text, bool *failed)
{
	char *copy = text ? strdup(text) : NULL;

	*failed = *failed || (text && !copy);
	return copy;
}
