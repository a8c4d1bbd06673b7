/*
 * Handles the differences between the AWS JSON 1.1 and Smithy RPC v2 CBOR protocols. They differ in
 * how a request names its operation, and in how bodies and errors are encoded.
 */
#include "server/private.h"

#include "base/text.h"
#include "json/json.h"
#include "json/writer.h"
#include "localhsm/api-model.h"
#include "localhsm/api.h"
#include "server/smithy.h"

#include <stdio.h>
#include <string.h>

#define SERVICE_SEGMENT "/service/"
#define OPERATION_SEGMENT "/operation/"

const struct api_codec protocol_cbor_codec = {smithy_read, smithy_write};

bool protocol_is_cbor(const char *method, const char *header)
{
	return header && strcmp(header, PROTOCOL_CBOR) == 0 && strcmp(method, "POST") == 0;
}

static bool is_cbor(const struct request *request)
{
	return protocol_is_cbor(request->method, request->headers[HEADER_PROTOCOL]);
}

bool protocol_is_call(const struct request *request)
{
	return request->headers[HEADER_TARGET] || is_cbor(request);
}

/*
 * Parses a path that ends in /service/NAME/operation/NAME. Earlier path segments and any namespace
 * before the service name are ignored.
 */
static bool split_path(const char *path, const char **name, size_t *len, const char **operation)
{
	const char *end = strrchr(path, '/'), *start;

	if (!end || (size_t)(end + 1 - path) < strlen(OPERATION_SEGMENT))
		return false;
	*operation = end + 1;
	end = *operation - strlen(OPERATION_SEGMENT);
	start = memrchr(path, '/', (size_t)(end - path));
	if (strncmp(end, OPERATION_SEGMENT, strlen(OPERATION_SEGMENT)) != 0 || !start ||
	    (size_t)(++start - path) < strlen(SERVICE_SEGMENT) ||
	    strncmp(start - strlen(SERVICE_SEGMENT), SERVICE_SEGMENT, strlen(SERVICE_SEGMENT)) != 0)
		return false;
	*name = memrchr(start, '.', (size_t)(end - start));
	*name = *name ? *name + 1 : start;
	*len = (size_t)(end - *name);
	return true;
}

static bool split_header(const char *header, const char **name, size_t *len, const char **operation)
{
	if (!header)
		return false;
	*name = header;
	*len = strcspn(header, ".");
	*operation = header[*len] == '.' ? header + *len + 1 : NULL;
	return true;
}

bool protocol_find_target(const struct request *request, struct call_target *target)
{
	static const struct api_service *const services[] = {
	    &api_kms, &api_cloudhsmv2, &api_cloudhsm};
	const char *name = NULL;
	size_t len = 0;

	*target = (struct call_target){NULL, NULL};
	if (is_cbor(request)
		? !split_path(request->path, &name, &len, &target->operation)
		: !split_header(request->headers[HEADER_TARGET], &name, &len, &target->operation))
		return false;
	for (size_t i = 0; target->operation && i < ARRAY_LENGTH(services); i++) {
		if (strncmp(name, services[i]->target, len) == 0 &&
		    strcmp(services[i]->target + len, ".") == 0)
			target->service = services[i];
	}
	/* CloudHSM Classic doesn't support CBOR, because the service predates that protocol. */
	if (target->service == &api_cloudhsm && is_cbor(request))
		target->service = NULL;
	return true;
}

void protocol_begin_answer(const struct request *request, struct answer *answer)
{
	struct call_target target;

	answer->is_cbor = is_cbor(request);
	answer->type = answer->is_cbor ? ANSWER_CBOR : ANSWER_JSON;
	if (answer->is_cbor && protocol_find_target(request, &target))
		answer->service = target.service;
}

/*
 * Returns the error type to send. CBOR requires an absolute Smithy shape ID, which is built in
 * 'id'.
 */
static const char *type_in_protocol(
    const struct answer *answer, const char *type, char *id, size_t size)
{
	if (!answer->is_cbor)
		return type;
	(void)snprintf(id, size, "%s%s#%s", answer->service ? "com.amazonaws." : "smithy.",
	    answer->service ? answer->service->name : "framework", type);
	return id;
}

/* Returns true for common AWS exceptions that aren't declared in any service's API model. */
static bool is_unmodeled(const char *type)
{
	static const char *const types[] = {"AccessDeniedException", "NotAuthorizedException",
	    "SerializationException", "ThrottlingException", "UnknownOperationException",
	    "UnrecognizedClientException", "ValidationException"};

	return text_is_among(type, types, ARRAY_LENGTH(types));
}

/*
 * Writes an error response. If the exception isn't in the API model, CBOR clients disagree on the
 * name of the message field: the Go SDK reads "message", and other SDKs read "Message". In that
 * case, the response contains both fields.
 */
static void write_error(struct answer *answer, unsigned status, const char *type,
    const char *member, const char *text, bool is_modeled)
{
	struct json_writer writer;
	struct json *error;
	char id[128];

	answer->status = status;
	bytes_clear(&answer->body);
	json_writer_init_tree(&writer);
	json_write_object(&writer, NULL);
	json_write_text(&writer, "__type", type_in_protocol(answer, type, id, sizeof(id)));
	if (answer->is_cbor && !is_modeled) {
		json_write_optional(&writer, "message", text);
		json_write_optional(&writer, "Message", text);
	} else {
		json_write_optional(&writer, member, text);
	}
	json_write_end(&writer);
	error = json_writer_take(&writer);
	if (!error)
		answer->body.failed = true;
	else if (answer->is_cbor)
		smithy_write(error, &answer->body);
	else
		json_print(error, 0, &answer->body);
	json_free(error);
}

void answer_error(
    struct answer *answer, unsigned status, const char *type, const char *member, const char *text)
{
	write_error(answer, status, type, member, text, !is_unmodeled(type));
}

void answer_refuse(struct answer *answer, unsigned status, const char *type, const char *text)
{
	write_error(answer, status, type, "message", text, false);
}
