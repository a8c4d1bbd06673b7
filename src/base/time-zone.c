/* Parses the time zone at the end of a timestamp. */
#include "base/time-zone.h"

#include "base/array.h"
#include "base/text.h"
#include "base/time.h"

#include <string.h>
#include <time.h>

const char *time_zone_parse(const char *text, int64_t *offset)
{
	static const char *const utc[] = {"", "Z", "UTC", "GMT"};
	struct tm zone = {0};
	const char *rest = "";

	text += strspn(text, " \t");
	if (!text_is_among_any_case(text, utc, ARRAY_LENGTH(utc)))
		rest = strptime(text, "%z", &zone);
	*offset = zone.tm_gmtoff * USEC_PER_SEC;
	return rest;
}
