/* Answers of the API as AWS CLI shows them. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_ANSWER_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_ANSWER_H

#include "cli/command.h"

struct json;
struct reply;

/*
 * Fills in value where node, of the command's declared answer, has its place: members in the order
 * of the declaration, those that value has. A number where a string is declared is a time.
 */
void aws_answer_fill(
    struct reply *reply, const struct reply_node *node, const char *name, const struct json *value);

/* The answer of an operation whose model declares none: it is shown as it comes. */
extern const struct reply_node aws_any_answer;
/* Turns the times of such an answer, its numbers with a fraction, into texts. False: no memory. */
MUST_CHECK bool aws_answer_convert_times(struct json *answer);

#endif
