/* Converts between times and text. */
#include "base/time.h"

#include <time.h>

int64_t time_fraction(int64_t time)
{
	return (time % USEC_PER_SEC + USEC_PER_SEC) % USEC_PER_SEC;
}

static bool split(int64_t time, struct tm *fields)
{
	time_t seconds = (time_t)(time / USEC_PER_SEC - (time % USEC_PER_SEC < 0));

	return gmtime_r(&seconds, fields) != NULL;
}

int time_weekday(int64_t time)
{
	struct tm fields;

	return split(time, &fields) ? fields.tm_wday : 0;
}

/* A nonliteral format is safe here, because strftime() has no variable arguments to mismatch. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
const char *time_format(int64_t time, const char *format, char text[TIME_TEXT_SIZE])
{
	struct tm fields;

	if (!split(time, &fields) || strftime(text, TIME_TEXT_SIZE, format, &fields) == 0)
		text[0] = '\0';
	return text;
}
#pragma GCC diagnostic pop

const char *time_parse(const char *text, const char *format, int64_t *time)
{
	struct tm fields = {0};
	const char *rest = strptime(text, format, &fields);
	int day = fields.tm_mday;

	if (!rest)
		return NULL;
	*time = (int64_t)timegm(&fields) * USEC_PER_SEC;
	/* Reject dates such as February 30, which timegm() normalizes to a different day. */
	return fields.tm_mday == day ? rest : NULL;
}
