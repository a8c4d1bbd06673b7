/* Parses binary values (blobs) and timestamps as AWS CLI v2 does. */
#include "commands/localhsm/aws/value.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/time-zone.h"
#include "base/time.h"
#include "json/json.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS "0123456789"
#define SECONDS_MAX 253402300799LL /* The last second of the year 9999. */

struct json *aws_blob_new(const void *data, size_t len)
{
	struct bytes text = BYTES_INIT;
	struct json *blob;

	bytes_append_base64(&text, data, len);
	blob = bytes_failed(&text) ? NULL : json_new_string(bytes_text(&text));
	bytes_wipe(&text);
	return blob;
}

/*
 * Appends base64 padding, and clears the unused bits of the last character. The AWS CLI's base64
 * decoder ignores those bits, but the service rejects them unless they are zero.
 */
static void pad(struct bytes *text, size_t pads)
{
	static const char alphabet[] =
	    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz" DIGITS "+/";
	unsigned char *last = &text->data[text->len - 1];
	size_t value = (size_t)(strchr(alphabet, *last) - alphabet);

	*last = (unsigned char)alphabet[value & (pads == 1 ? 0x3cU : 0x30U)];
	bytes_append(text, "==", pads);
}

/*
 * Copies the base64 characters of 'text' to 'kept', and skips other ASCII characters as the AWS CLI
 * does. Returns false if the text is invalid.
 *
 * Data after the '=' padding is rejected. The AWS CLI may ignore, decode, or reject such data,
 * depending on the Python version, so scripts can't rely on it.
 */
static bool keep_base64(const char *text, struct bytes *kept)
{
	size_t pads = 0;
	bool is_padded = false;

	for (const unsigned char *c = (const unsigned char *)text; *c; c++) {
		if (*c >= 0x80)
			return false;
		if (isalnum(*c) || *c == '+' || *c == '/') {
			if (is_padded)
				return false;
			bytes_append_char(kept, (char)*c);
			pads = 0;
		} else if (*c == '=' && kept->len % 4 >= 2 && kept->len % 4 + ++pads == 4) {
			pad(kept, pads);
			is_padded = true;
		}
	}
	return kept->len % 4 == 0;
}

int aws_blob_read(const char *text, bool is_raw, struct json **blob, struct error *err)
{
	struct bytes kept = BYTES_INIT;
	int rc = 0;

	*blob = NULL;
	if (is_raw)
		*blob = aws_blob_new(text, strlen(text));
	else if (!keep_base64(text, &kept))
		rc = error_raise(err, ERR_AWS_BASE64, text);
	else if (!bytes_failed(&kept))
		*blob = json_new_string(bytes_text(&kept));
	bytes_wipe(&kept);
	return rc == 0 && !*blob ? error_raise(err, ERR_MEMORY) : rc;
}

/* Skips the fractional part of a time, because the AWS CLI sends only whole seconds. */
static const char *skip_fraction(const char *text)
{
	return *text == '.' ? text + 1 + strspn(text + 1, DIGITS) : text;
}

static bool read_date(const char *text, const char *format, double *seconds)
{
	int64_t time = 0;
	const char *rest = time_parse(text, format, &time);
	int64_t offset = 0;

	if (rest)
		rest = time_zone_parse(skip_fraction(rest), &offset);
	if (!rest || *rest != '\0')
		return false;
	time = (time - offset) / USEC_PER_SEC;
	*seconds = (double)time;
	return true;
}

bool aws_time_read(const char *text, double *seconds)
{
	static const char *const formats[] = {"%Y-%m-%dT%T", "%Y-%m-%d %T", "%Y-%m-%dT%R",
	    "%Y-%m-%d %R", "%Y-%m-%d", "%Y%m%dT%H%M%S", "%a, %d %b %Y %T"};
	size_t digits = strspn(text, DIGITS);

	if (digits > 0 && *skip_fraction(text + digits) == '\0') {
		long long number = strtoll(text, NULL, 10);

		*seconds = (double)number;
		return number <= SECONDS_MAX;
	}
	for (size_t i = 0; i < ARRAY_LENGTH(formats); i++) {
		if (read_date(text, formats[i], seconds))
			return true;
	}
	return false;
}
