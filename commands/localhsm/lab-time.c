/* Times and spans of time as the lab's commands read them. */
#include "commands/localhsm/lab-time.h"

#include "base/text.h"
#include "base/time.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

/* Longer than the clock goes, and far from where the arithmetic ends. */
#define MILLISECONDS_MAX (INT64_C(2000) * 366 * 86400000)
#define DIGITS "0123456789"

int lab_time_read(const char *text, int64_t *time, struct error *err)
{
	const char *format = strchr(text, 'T') ? "%04Y-%m-%dT%TZ" : "%04Y-%m-%d";
	char canonical[TIME_TEXT_SIZE];

	/* The parser alone would accept blanks, missing zeros and leap seconds. */
	if (time_parse(text, format, time) && strcmp(time_format(*time, format, canonical), text) == 0)
		return 0;
	return error_raisef(err, ERR_USAGE,
	    "invalid value '%s': specify a UTC time such as 2026-12-01T09:30:00Z or 2026-12-01",
	    text);
}

static const struct {
	const char *name;
	int64_t milliseconds;
} units[] = {
    {"w", 604800000}, {"d", 86400000}, {"h", 3600000}, {"m", 60000}, {"s", 1000}, {"ms", 1}};

/* One number and its unit, which is smaller than those before it. */
static bool read_part(const char **at, size_t *unit, int64_t *milliseconds)
{
	int64_t number = 0;
	size_t len;

	if (**at < '0' || **at > '9')
		return false;
	for (; **at >= '0' && **at <= '9'; (*at)++) {
		number = number * 10 + (**at - '0');
		if (number > MILLISECONDS_MAX)
			return false;
	}
	len = strcspn(*at, DIGITS);
	while (*unit < ARRAY_LENGTH(units) &&
	       (strlen(units[*unit].name) != len || !starts_with(*at, units[*unit].name)))
		(*unit)++;
	if (*unit == ARRAY_LENGTH(units) ||
	    number > (MILLISECONDS_MAX - *milliseconds) / units[*unit].milliseconds)
		return false;
	*milliseconds += number * units[*unit].milliseconds;
	*at += len;
	(*unit)++;
	return true;
}

int lab_span_read(const char *text, int64_t *span, struct error *err)
{
	const char *at = text;
	size_t unit = 0;
	int64_t milliseconds = 0;
	bool good = *at != '\0';

	while (good && *at)
		good = read_part(&at, &unit, &milliseconds);
	if (!good)
		return error_raisef(err, ERR_USAGE,
		    "invalid value '%s': specify a duration such as 90s, 10m, 23h59m, or 7d", text);
	*span = milliseconds * (USEC_PER_SEC / 1000);
	return 0;
}

int lab_since_read(const char *text, int64_t now, int64_t *since, struct error *err)
{
	int64_t span = 0;

	if (lab_span_read(text, &span, NULL) == 0)
		*since = now - span;
	else if (lab_time_read(text, since, NULL) != 0)
		return error_raisef(err, ERR_USAGE,
		    "invalid value '%s': --since takes a duration such as 10m, or a time in UTC "
		    "such as 2026-12-01 or 2026-12-01T09:30:00Z",
		    text);
	return 0;
}

int lab_timeout_read(const char *option, const char *text, unsigned *seconds, struct error *err)
{
	int64_t span = 0;

	if (text[strspn(text, DIGITS)] == '\0' && strtoull(text, NULL, 10) <= USEC_PER_DAY / USEC_PER_SEC)
		span = strtoll(text, NULL, 10) * USEC_PER_SEC;
	else if (lab_span_read(text, &span, NULL) != 0)
		span = 0;
	if (span == 0 || span > USEC_PER_DAY || span % USEC_PER_SEC != 0)
		return error_raisef(err, ERR_USAGE,
		    "invalid value '%s' for '--%s <SPAN>': specify a duration such as 90s or "
		    "10m, in whole seconds from 1s to 1d",
		    text, option);
	*seconds = (unsigned)(span / USEC_PER_SEC);
	return 0;
}
