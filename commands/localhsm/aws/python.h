/*
 * Formats JSON values as Python does, because the AWS CLI's error messages contain Python values
 * and type names.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_PYTHON_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_PYTHON_H

struct bytes;
struct json;

/* Returns true if Python would parse the JSON number as an int instead of a float. */
bool python_is_int(const struct json *value);
/* Returns the value's Python type, such as "<class 'str'>". */
const char *python_class(const struct json *value);
/* Appends the value as Python's str() formats it. Long values are truncated. */
void python_append(const struct json *value, struct bytes *out);

#endif
