/* Converts API responses to the output that the AWS CLI prints. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_ANSWER_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_ANSWER_H

#include "cli/command.h"

struct json;
struct reply;

/*
 * Adds 'value' to the output as the field 'name'. 'node' is the value's schema, which determines
 * the order of object fields. Absent fields are skipped. If the schema expects a string but the
 * value is a number, the value is formatted as a timestamp.
 */
void aws_answer_fill(
    struct reply *reply, const struct reply_node *node, const char *name, const struct json *value);

/* A schema that accepts any JSON, for operations whose response has no declared schema. */
extern const struct reply_node aws_any_answer;
/*
 * Converts the numeric timestamps in an API response to strings. This function is for responses
 * that have no schema to identify their timestamps. Any number with a fractional part is assumed to
 * be a timestamp. Returns false if memory runs out.
 */
MUST_CHECK bool aws_answer_convert_times(struct json *answer);

#endif
