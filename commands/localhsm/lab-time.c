/* Times and spans of time as the lab's commands read them. */
#include "commands/localhsm/lab-time.h"

#include "base/time.h"

#include <stdbool.h>
#include <string.h>

/* Longer than the clock goes, and far from where the arithmetic ends. */
#define SECONDS_MAX (INT64_C(2000) * 366 * 86400)

int lab_time_read(const char *text, int64_t *time, struct error *err)
{
	const char *format = strchr(text, 'T') ? "%04Y-%m-%dT%TZ" : "%04Y-%m-%d";
	char canonical[TIME_TEXT_SIZE];

	/* The parser alone would accept blanks, missing zeros and leap seconds. */
	if (time_parse(text, format, time) && strcmp(time_format(*time, format, canonical), text) == 0)
		return 0;
	return error_raisef(err, ERR_USAGE,
	    "invalid value '%s': a time in UTC is written like 2026-12-01T09:30:00Z or 2026-12-01",
	    text);
}

static const struct {
	char letter;
	int64_t seconds;
} units[] = {{'w', 604800}, {'d', 86400}, {'h', 3600}, {'m', 60}, {'s', 1}};

#define N_UNITS (sizeof(units) / sizeof(units[0]))

/* One number and its unit, which is smaller than those before it. */
static bool read_part(const char **at, size_t *unit, int64_t *seconds)
{
	int64_t number = 0;

	if (**at < '0' || **at > '9')
		return false;
	for (; **at >= '0' && **at <= '9'; (*at)++) {
		number = number * 10 + (**at - '0');
		if (number > SECONDS_MAX)
			return false;
	}
	while (*unit < N_UNITS && units[*unit].letter != **at)
		(*unit)++;
	if (*unit == N_UNITS || number > (SECONDS_MAX - *seconds) / units[*unit].seconds)
		return false;
	*seconds += number * units[*unit].seconds;
	(*at)++;
	(*unit)++;
	return true;
}

int lab_span_read(const char *text, int64_t *span, struct error *err)
{
	const char *at = text;
	size_t unit = 0;
	int64_t seconds = 0;
	bool good = *at != '\0';

	while (good && *at)
		good = read_part(&at, &unit, &seconds);
	if (!good)
		return error_raisef(err, ERR_USAGE,
		    "invalid value '%s': a span of time is written like 90s, 10m, 23h59m or 7d",
		    text);
	*span = seconds * USEC_PER_SEC;
	return 0;
}
