/* Reads the fields of a request that has already been validated. */
#include "api/private.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/secret.h"

#include <stdlib.h>
#include <string.h>

const struct json *input_value(const struct json *structure, const char *member)
{
	const struct json *value = json_member(structure, member);

	return value && json_type_of(value) != JSON_NULL ? value : NULL;
}

const char *input_text(const struct json *structure, const char *member)
{
	return json_string(json_member(structure, member));
}

bool input_flag(const struct json *structure, const char *member)
{
	const struct json *value = input_value(structure, member);

	return value && json_bool(value);
}

uint64_t input_number(const struct json *structure, const char *member)
{
	const struct json *value = input_value(structure, member);
	uint64_t number = 0;

	return value && json_uint(value, &number) ? number : 0;
}

int input_blob(
    const struct json *structure, const char *member, struct secret *blob, struct error *err)
{
	const char *text = input_text(structure, member);
	struct bytes bytes = BYTES_INIT;
	int rc = 0;

	if (!text)
		return 0;
	if (!bytes_from_base64(&bytes, text, strlen(text)))
		rc = error_raisef(err, ERR_API_SERIALIZATION, "%s is not valid base64", member);
	else if (secret_set(blob, bytes.data, bytes.len) != 0)
		rc = error_raise(err, ERR_MEMORY);
	bytes_wipe(&bytes);
	return rc;
}

int input_texts(const struct json *structure, const char *member, const char *const **values,
    size_t *count, struct error *err)
{
	const struct json *list = input_value(structure, member);
	const char **taken;
	size_t n = 0;

	if (!list)
		return 0;
	taken = calloc(json_count(list) + 1, sizeof(*taken));
	if (!taken)
		return error_raise(err, ERR_MEMORY);
	for (const struct json *at = json_first(list); at; at = json_next(at))
		taken[n++] = json_string(at);
	*values = taken;
	*count = n;
	return 0;
}

void input_texts_free(const char *const *values)
{
	void *made;

	/* The array came from calloc(), so it is safe to discard the const qualifier. */
	memcpy(&made, &values, sizeof(made));
	free(made);
}
