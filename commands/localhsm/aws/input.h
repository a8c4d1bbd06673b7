/* Builds an API request from a command's options and from --cli-input-json. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_INPUT_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_INPUT_H

#include "base/attributes.h"
#include "localhsm/api-model.h"

struct args;
struct json;
struct error;

/*
 * A struct aws_option identifies the option for a request parameter, such as --cluster-id for
 * ClusterId. A Boolean parameter has two options, such as --shared and --no-shared.
 */
#define AWS_FLAG_MAX 64
struct aws_option {
	char flag[AWS_FLAG_MAX]; /* The option's name, such as "--cluster-id". */
	unsigned index;          /* The option's index, for args_text() and similar functions. */
};
/* Returns the option that sets a request parameter. */
struct aws_option aws_option_of(const struct args *args, const struct api_member *member);
/* Writes the option name for a request parameter to 'flag'. 'prefix' is either "" or "no-". */
void aws_name_option(const char *prefix, const struct api_member *member, char flag[AWS_FLAG_MAX]);

/* A parsed command line, and the API operation that it calls. */
struct aws_request {
	const struct args *args;
	const struct api_service *service;
	const struct api_operation *operation;
	bool has_raw_blobs; /* True if binary values are passed as raw bytes instead of base64. */
};

/*
 * Builds the request as a JSON object, which the caller must free. If a parameter is unknown,
 * missing, or of the wrong type, returns ERR_USAGE with the AWS CLI's error message.
 */
MUST_CHECK int aws_input_read(
    const struct aws_request *request, struct json **input, struct error *err);

/*
 * Validates a request against the API model. On failure, returns ERR_USAGE with a message that
 * lists every problem, one per line.
 */
MUST_CHECK int aws_input_validate(
    const struct json *input, const struct api_shape *structure, struct error *err);

#endif
