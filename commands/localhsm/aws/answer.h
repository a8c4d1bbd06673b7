/* Converts API responses to the output that the AWS CLI prints. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_ANSWER_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_ANSWER_H

#include "cli/command.h"

struct json;
struct reply;

/*
 * Adds 'value' to the output as the field 'name'. Object fields are written in the order of the
 * schema 'node', and absent fields are skipped. A number that the schema declares as a string is
 * formatted as a timestamp.
 */
void aws_answer_fill(
    struct reply *reply, const struct reply_node *node, const char *name, const struct json *value);

/* A schema that accepts any JSON, for operations whose response has no declared schema. */
extern const struct reply_node aws_any_answer;
/*
 * Converts the timestamps in a response without a schema to strings. Any number with a fractional
 * part is treated as a timestamp. Returns false if memory runs out.
 */
MUST_CHECK bool aws_answer_convert_times(struct json *answer);

#endif
