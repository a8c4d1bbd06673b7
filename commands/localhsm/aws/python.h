/* Values as Python, in which AWS CLI is written, names and shows them in errors. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_PYTHON_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_PYTHON_H

#include <stdbool.h>

struct bytes;
struct json;

/* Whether a number is an int and no float. */
bool python_is_int(const struct json *value);
/* "<class 'str'>" */
const char *python_class(const struct json *value);
/* As str() has it, a string without quotes; of a long value the beginning. */
void python_append(const struct json *value, struct bytes *out);

#endif
