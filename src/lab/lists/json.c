/* Members of lists, in the forms that different versions of the clients give them. */
#include "lab/lists/private.h"

#include "base/time.h"
#include "json/json.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define MINUTES_AN_HOUR 60

const struct json *lists_first(const struct json *object, const char *member)
{
	return json_first(json_member(object, member));
}

bool lists_is(const struct json *value, bool truth)
{
	if (json_string(value))
		return strcasecmp(json_string(value), truth ? "true" : "false") == 0;
	return json_type_of(value) == JSON_BOOL && json_bool(value) == truth;
}

bool lists_truth(const struct json *object, const char *member)
{
	return lists_is(json_member(object, member), true);
}

bool lists_number(const struct json *object, const char *member, uint64_t *number)
{
	const struct json *value = json_member(object, member);
	const char *text = json_text(object, member);
	char *end;

	if (value && json_type_of(value) == JSON_NUMBER)
		return json_uint(value, number);
	if (text[0] < '0' || text[0] > '9')
		return false;
	errno = 0;
	*number = strtoull(text, &end, strncmp(text, "0x", 2) == 0 ? 16 : 10);
	return errno == 0 && *end == '\0';
}

bool lists_copy(const char *text, char *to, size_t size)
{
	size_t len = strlen(text);

	if (len >= size)
		return false;
	memcpy(to, text, len + 1);
	return true;
}

static int64_t from_seconds(double seconds)
{
	return seconds > 0 && seconds * (double)USEC_PER_SEC < (double)ESTATE_CLOCK_MAX
		   ? (int64_t)(seconds * (double)USEC_PER_SEC)
		   : 0;
}

/* RFC 3339 as AWS CLI prints it, with a fraction or without, and with an offset, "Z" or neither. */
static int64_t read_time(const char *text)
{
	struct tm offset = {0};
	int64_t time = 0;
	const char *rest = time_parse(text, "%Y-%m-%dT%H:%M:%S", &time);
	char *end;
	double fraction = 0;
	int minutes = 0;

	if (!rest)
		return text[strspn(text, LISTS_DIGITS ".")] == '\0'
			   ? from_seconds(strtod(text, NULL))
			   : 0;
	if (*rest == '.') {
		fraction = strtod(rest, &end);
		rest = end;
	}
	if ((*rest == '+' || *rest == '-') && strptime(rest + 1, "%H:%M", &offset))
		minutes =
		    (*rest == '-' ? 1 : -1) * (offset.tm_hour * MINUTES_AN_HOUR + offset.tm_min);
	return time + minutes * USEC_PER_MINUTE + from_seconds(fraction);
}

int64_t lists_time(const struct json *object, const char *member)
{
	const struct json *value = json_member(object, member);

	if (value && json_type_of(value) == JSON_NUMBER)
		return from_seconds(json_number(value));
	return read_time(json_text(object, member));
}
