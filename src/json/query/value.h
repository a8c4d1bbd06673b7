/*
 * Implements JMESPath's rules for truth values and comparisons. A NULL pointer represents JSON
 * null. This header is private to src/json.
 */
#ifndef LOCALHSM_JSON_QUERY_VALUE_H
#define LOCALHSM_JSON_QUERY_VALUE_H

#include "json/json.h"

#include <stddef.h>

enum json_type json_type_of_value(const struct json *json);
/*
 * Returns true if JMESPath treats the value as true. The false values are null, false, "", [], and
 * {}.
 */
bool json_is_true(const struct json *json);
bool json_is_equal(const struct json *a, const struct json *b);
/*
 * Compares two numbers or two strings, and sets '*order' as strcmp() would. Returns false for any
 * other combination of types.
 */
bool json_compare(const struct json *a, const struct json *b, int *order);
/* Returns the number of elements in an array or object, or the number of characters in a string. */
size_t json_length(const struct json *json);

#endif
