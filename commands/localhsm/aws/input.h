/* Options, and --cli-input-json, as the input of a call. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_INPUT_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_INPUT_H

#include "base/attributes.h"
#include "localhsm/api-model.h"

#include <stdbool.h>

struct args;
struct json;
struct error;

/*
 * The option that stands for a member of an input, as AWS CLI names it: --cluster-id for ClusterId.
 * A member that is true or false has two, such as --shared and --no-shared.
 */
#define AWS_FLAG_MAX 64
struct aws_option {
	char flag[AWS_FLAG_MAX]; /* "--cluster-id" */
	unsigned index;          /* for args_text and the like */
};
struct aws_option aws_option_of(const struct args *args, const struct api_member *member);
struct aws_option aws_negation_of(const struct args *args, const struct api_member *member);
/* Only the name; prefix is "" or "no-". */
void aws_name_option(const char *prefix, const struct api_member *member, char flag[AWS_FLAG_MAX]);

/* A command line, and the operation that it calls. */
struct aws_request {
	const struct args *args;
	const struct api_service *service;
	const struct api_operation *operation;
	bool has_raw_blobs; /* blobs are given as they are, not in base64 */
};

/*
 * What is given, as a JSON object for the caller to free. It holds the members that the operation
 * has, of the right types: otherwise ERR_USAGE, in AWS CLI's words.
 */
MUST_CHECK int aws_input_read(
    const struct aws_request *request, struct json **input, struct error *err);

/* validate.c: ERR_USAGE, with everything that is wrong, one a line. */
MUST_CHECK int aws_input_validate(
    const struct json *input, const struct api_shape *structure, struct error *err);

#endif
