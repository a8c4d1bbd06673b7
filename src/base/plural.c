/* Formats the " and N more" suffix of a truncated list. */
#include "base/plural.h"

#include <inttypes.h>
#include <stdio.h>

struct and_more_text plural_and_more(uint64_t total, uint64_t shown)
{
	struct and_more_text words = {""};

	if (total > shown)
		(void)snprintf(
		    words.text, sizeof(words.text), " and %" PRIu64 " more", total - shown);
	return words;
}
