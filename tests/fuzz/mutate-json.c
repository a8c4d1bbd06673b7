/*
 * A mutator for inputs that contain JSON. Most random changes break the syntax and reach only the
 * parser, so this one usually changes a single string or number and keeps the rest.
 */
#include "base/attributes.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define VALUE_MAX 600

size_t LLVMFuzzerMutate(uint8_t *data, size_t size, size_t max);
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t max, unsigned seed);

static const char *const edge_values[] = {"null", "true", "0", "-1", "0.5", "4294967296", "1e18",
    "-1e300", "[]", "[null]", "{}", "\"\"", "\"0x\"", "\"9223372036854775807\"", "\"\\u0000\"",
    "\"\\u001b\\n%s\""};

static size_t below(size_t limit, unsigned *seed)
{
	return (size_t)rand_r(seed) % limit;
}

/*
 * Returns the length of the JSON string, number, or literal at the start of 'data', or 0 if there
 * is none.
 */
static size_t value_length(const uint8_t *data, size_t size)
{
	const uint8_t *quote = data[0] == '"' ? memchr(data + 1, '"', size - 1) : NULL;
	size_t len = 0;

	if (quote)
		return (size_t)(quote - data) + 1;
	while (len < size && strchr("0123456789.-truefalsn", data[len]))
		len++;
	return len < size && strchr(",]}", data[len]) ? len : 0;
}

/* Mutates the quoted JSON string in 'value', keeping its quotes. Returns the new length. */
static size_t change_string(uint8_t value[VALUE_MAX], size_t len, unsigned *seed)
{
	size_t end = len - 1;

	if (below(3, seed) == 0) {
		/*
		 * Append two-byte UTF-8 characters, to find code that truncates a string in the
		 * middle of a character.
		 */
		for (size_t goal = below(VALUE_MAX - 2, seed); end < goal;) {
			value[end++] = 0xc3;
			value[end++] = 0xa9;
		}
	} else {
		end = 1 + LLVMFuzzerMutate(value + 1, len - 2, VALUE_MAX - 2);
		for (size_t i = 1; i < end; i++) {
			if (value[i] < ' ' || value[i] > '~' || value[i] == '"')
				value[i] = (uint8_t)('0' + value[i] % 10);
		}
	}
	value[end] = '"';
	return end + 1;
}

size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t max, unsigned seed)
{
	size_t at = below(size + 1, &seed), len = 0, new_len;
	uint8_t value[VALUE_MAX];

	while (len == 0 && ++at < size) {
		if (data[at - 1] == ':' || data[at - 1] == '[')
			len = value_length(data + at, size - at);
	}
	if (len == 0 || len > VALUE_MAX || size + VALUE_MAX > max || below(4, &seed) == 0)
		return LLVMFuzzerMutate(data, size, max);
	if (data[at] == '"' && below(3, &seed) != 0) {
		memcpy(value, data + at, len);
		new_len = change_string(value, len, &seed);
	} else {
		const char *edge = edge_values[below(ARRAY_LENGTH(edge_values), &seed)];

		new_len = strlen(edge);
		memcpy(value, edge, new_len + 1);
	}
	memmove(data + at + new_len, data + at + len, size - at - len);
	memcpy(data + at, value, new_len);
	return size - len + new_len;
}
