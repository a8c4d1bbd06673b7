/* Twins are two members of one object that have the same name. json.h lets no tree have them. */
#ifndef LOCALHSM_JSON_JSON_TWINS_H
#define LOCALHSM_JSON_JSON_TWINS_H

#include "base/attributes.h"

#include <stdbool.h>

struct json;

/* As json_parse, for a text that localhsm has stored, but twins stay. NULL without memory. */
struct json *json_parse_with_twins(const char *text);

/* As json_set, but in constant time, because it does not look for a member of this name. */
MUST_CHECK bool json_add_member(struct json *object, const char *name, struct json *value);
/* Among the members of this object, and not of those in it. False without memory. */
MUST_CHECK bool json_find_twins(const struct json *object, bool *found);

#endif
