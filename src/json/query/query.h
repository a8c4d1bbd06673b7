/*
 * Implements the full JMESPath language (jmespath.org) for the AWS CLI's --query option.
 *
 * As in the AWS CLI, strings can be compared with < and >, and a backtick literal that isn't valid
 * JSON is treated as a string. Unknown functions, invalid arguments, and queries that produce
 * excessive data are rejected.
 */
#ifndef LOCALHSM_JSON_QUERY_QUERY_H
#define LOCALHSM_JSON_QUERY_QUERY_H

#include "base/attributes.h"

#include <stddef.h>

struct bytes;
struct json;

/*
 * Runs a query, and returns the result as a new tree. On failure, returns NULL and writes a message
 * that includes the position in the query.
 */
struct json *json_query(
    const struct json *json, const char *expression, char *reason, size_t reason_size);

/*
 * Returns true if the query's syntax is valid, and otherwise writes the reason. A valid query can
 * still fail when it is evaluated.
 */
bool json_query_readable(const char *expression, char *reason, size_t reason_size);

/*
 * Formats a tree like the AWS CLI's --output text. Scalars are separated by tabs, object members
 * are sorted by name, and null is printed as "None".
 */
void json_print_text(const struct json *json, struct bytes *out);

#endif
