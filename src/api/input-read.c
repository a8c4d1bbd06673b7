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
	const char **array;
	size_t n = 0;

	if (!list)
		return 0;
	array = calloc(json_count(list) + 1, sizeof(*array));
	if (!array)
		return error_raise(err, ERR_MEMORY);
	for (const struct json *at = json_first(list); at; at = json_next(at))
		array[n++] = json_string(at);
	*values = array;
	*count = n;
	return 0;
}

void input_texts_free(const char *const *values)
{
	void *array;

	/*
	 * Copy the pointer to drop its const qualifier without a cast. Freeing the array is safe,
	 * because it was allocated with calloc().
	 */
	memcpy(&array, &values, sizeof(array));
	free(array);
}
