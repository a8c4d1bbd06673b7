/*
 * Handles JSON objects that have duplicate member names. In the function names below, "twins" means
 * such duplicates. The functions in json.h never allow duplicates.
 */
#ifndef LOCALHSM_JSON_JSON_TWINS_H
#define LOCALHSM_JSON_JSON_TWINS_H

#include "base/attributes.h"

struct json;

/*
 * Like json_parse(), but allows duplicate member names, because data that was saved by earlier
 * releases of localhsm can contain them. Returns NULL if the text is invalid or memory runs out.
 */
struct json *json_parse_with_twins(const char *text);

/*
 * Like json_set(), but runs in constant time, because it doesn't check for an existing member with
 * the same name.
 */
MUST_CHECK bool json_add_member(struct json *object, const char *name, struct json *value);
/*
 * Sets '*found' if the object has duplicate member names. Nested objects aren't checked. Returns
 * false if memory runs out.
 */
MUST_CHECK bool json_find_twins(const struct json *object, bool *found);

#endif
