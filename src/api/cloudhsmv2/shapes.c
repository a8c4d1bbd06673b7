/* Defines the request shapes that several operations share, and parses filters and tag lists. */
#include "api/cloudhsmv2/cloudhsmv2.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/utf8.h"
#include "base/validation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const struct api_shape shape_text = {.type = JSON_STRING};
const struct api_shape shape_nonempty_text = {.type = JSON_STRING, .min = 1};
const struct api_shape shape_flag = {.type = JSON_BOOL};
const struct api_shape shape_max_results = {.type = JSON_NUMBER, .min = 1};
const struct api_shape shape_mode = {.type = JSON_STRING, .sample = "FIPS"};
const struct api_shape shape_network_type = {.type = JSON_STRING, .sample = "IPV4"};

static const struct api_member retention_members[] = {
    {"Type", &(const struct api_shape){.type = JSON_STRING, .sample = "DAYS"}, false},
    {"Value", &shape_nonempty_text, false},
};
const struct api_shape shape_retention = INPUT(retention_members);

static const struct api_shape filter_values = {.type = JSON_ARRAY, .elements = &shape_text};
const struct api_shape shape_filters = {.type = JSON_OBJECT, .elements = &filter_values};

static int unknown_filter(
    const char *name, const struct input_filter *filters, size_t n, struct error *err)
{
	struct bytes names = BYTES_INIT;
	int rc;

	for (size_t i = 0; i < n; i++)
		bytes_append_format(&names, "%s%s", i ? ", " : "", filters[i].name);
	rc = error_raisef(err, ERR_API_INVALID_REQUEST,
	    "Filter '%s' is not supported. Supported filters are %s.", name, bytes_text(&names));
	bytes_done(&names);
	return rc;
}

int input_filters(
    const struct json *input, const struct input_filter *filters, size_t n, struct error *err)
{
	const struct json *map = input_value(input, "Filters");
	int rc = 0;

	for (const struct json *at = json_first(map); at && rc == 0; at = json_next(at)) {
		size_t i = 0;

		while (i < n && strcmp(filters[i].name, json_name(at)) != 0)
			i++;
		rc = i == n ? unknown_filter(json_name(at), filters, n, err)
			    : input_texts(
				  map, json_name(at), filters[i].values, filters[i].count, err);
	}
	return rc;
}

static const struct api_member tag_members[] = {
    {"Key", &shape_nonempty_text, true},
    {"Value", &shape_text, true},
};
static const struct api_shape tag = INPUT(tag_members);
const struct api_shape shape_tags = {.type = JSON_ARRAY, .min = 1, .elements = &tag};

/*
 * Validates the length of a tag key or value, and copies it to 'to'. That buffer must be large
 * enough for 'max' UTF-8 characters.
 */
static int copy_tag_field(
    const char *path, const char *value, char *to, size_t max, struct error *err)
{
	const struct validated subject = {path};
	struct validation validation = {BYTES_INIT};
	const size_t len = strlen(value);

	/*
	 * Check the length in bytes as well as in characters. Otherwise, invalid UTF-8 could pass
	 * validation but be too long for the buffer.
	 */
	validate_length(
	    &validation, &subject, len > 4 * max ? len : utf8_count(value, len), 0, max);
	(void)snprintf(to, 4 * max + 1, "%s", value);
	return validation_end(&validation, err);
}

int input_tags(const struct json *input, struct tag **tags, size_t *count, struct error *err)
{
	const struct json *list = input_value(input, "TagList");
	struct tag *parsed;
	size_t n = 0;
	int rc = 0;

	if (!list)
		return 0;
	/* Reject an empty TagList here, because later code can't tell it from a missing TagList. */
	if (json_count(list) == 0) {
		struct validation validation = {BYTES_INIT};

		validate_length(
		    &validation, &(struct validated){"tagList", "[]"}, 0, shape_tags.min, 0);
		return validation_end(&validation, err);
	}
	parsed = calloc(json_count(list) + 1, sizeof(*parsed));
	if (!parsed)
		return error_raise(err, ERR_MEMORY);
	for (const struct json *at = json_first(list); at && rc == 0; at = json_next(at), n++) {
		rc = copy_tag_field(
		    "tagList.member.key", input_text(at, "Key"), parsed[n].key, TAG_KEY_MAX, err);
		if (rc == 0)
			rc = copy_tag_field("tagList.member.value", input_text(at, "Value"),
			    parsed[n].value, TAG_VALUE_MAX, err);
	}
	if (rc != 0) {
		free(parsed);
		return rc;
	}
	*tags = parsed;
	*count = n;
	return 0;
}
