/* Reads and writes the pagination fields of KMS list operations. */
#include "api/kms/private.h"

#include "base/error.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * The marker of a sorted page names its last item instead of a position, so that callers can delete
 * items between pages.
 */
#define MARKER_PREFIX "after:"
/* The longest name is the base64 form of a tag key, whose characters can have four bytes. */
#define MARKER_SIZE (sizeof(MARKER_PREFIX) + 6 * (size_t)TAG_KEY_MAX)

static uint64_t read_limit(const struct json *input, uint64_t default_limit)
{
	const uint64_t given = input_number(input, "Limit");

	return given != 0 ? given : default_limit;
}

static int refuse_marker(const char *marker, struct error *err)
{
	return error_raise_advice(err, ERR_KMS_MARKER, "Invalid marker: %s", marker);
}

static void put_marker(struct json_writer *answer, const char *marker)
{
	if (marker)
		json_write_text(answer, "NextMarker", marker);
	json_write_bool(answer, "Truncated", marker != NULL);
}

int kms_page_read(
    const struct json *input, uint64_t limit, struct kms_page *page, struct error *err)
{
	const char *marker = input_text(input, "Marker");
	char *end = NULL;

	*page = (struct kms_page){.limit = read_limit(input, limit)};
	if (!marker)
		return 0;
	page->after = strtoll(marker, &end, 10);
	return *end == '\0' && page->after > 0 ? 0 : refuse_marker(marker, err);
}

void kms_page_end(struct json_writer *answer, int64_t last)
{
	char marker[24];

	(void)snprintf(marker, sizeof(marker), "%" PRId64, last);
	put_marker(answer, last != 0 ? marker : NULL);
}

struct kms_sorted_page kms_sorted_page_of_any(const struct json *input, uint64_t limit)
{
	const char *marker = input_text(input, "Marker");

	if (marker && starts_with(marker, MARKER_PREFIX))
		marker += strlen(MARKER_PREFIX);
	return (struct kms_sorted_page){read_limit(input, limit), marker ? marker : ""};
}

int kms_sorted_page_read(
    const struct json *input, uint64_t limit, struct kms_sorted_page *page, struct error *err)
{
	const char *marker = input_text(input, "Marker");

	*page = kms_sorted_page_of_any(input, limit);
	return !marker || starts_with(marker, MARKER_PREFIX) ? 0 : refuse_marker(marker, err);
}

void kms_sorted_page_end(struct json_writer *answer, const char *last)
{
	char marker[MARKER_SIZE];

	(void)snprintf(marker, sizeof(marker), MARKER_PREFIX "%s", last ? last : "");
	put_marker(answer, last ? marker : NULL);
}
