/*
 * Handles AWS API requests. It extracts the service, operation, and Region, and passes them to
 * api_call().
 */
#include "server/private.h"

#include "base/error.h"
#include "base/text.h"
#include "localhsm/api-model.h"
#include "localhsm/api.h"
#include "localhsm/estate.h"
#include "localhsm/host.h"
#include "localhsm/server.h"
#include "server/fetch.h"

#include <microhttpd.h>
#include <stdio.h>
#include <string.h>

#define SCHEME "AWS4-HMAC-SHA256 "

static bool is_refused(const struct request *request, bool has_target, struct answer *answer)
{
	const char *encoding = request->headers[HEADER_ENCODING];

	if (answer->is_cbor && (request->headers[HEADER_TARGET] ||
				   fields_find(&request->all_headers, "X-Amzn-Target")))
		answer_refuse(answer, MHD_HTTP_BAD_REQUEST, "SerializationException",
		    "A request in " PROTOCOL_CBOR " must not have X-Amz-Target or X-Amzn-Target.");
	else if (answer->is_cbor && !has_target)
		answer_refuse(answer, MHD_HTTP_NOT_FOUND, "UnknownOperationException",
		    "The path must end in /service/NAME/operation/NAME.");
	else if (!has_target)
		answer_refuse(answer, MHD_HTTP_NOT_FOUND, "UnknownOperationException",
		    "The X-Amz-Target header is missing.");
	else if (encoding && strcmp(encoding, "identity") != 0)
		answer_refuse(answer, MHD_HTTP_UNSUPPORTED_MEDIA_TYPE, "SerializationException",
		    "The request body must not be compressed.");
	else if (bytes_failed(&request->body))
		answer_refuse(
		    answer, MHD_HTTP_INTERNAL_SERVER_ERROR, "InternalFailure", "Out of memory");
	else if (!answer->is_cbor && strlen(bytes_text(&request->body)) < request->body.len)
		answer_refuse(answer, MHD_HTTP_BAD_REQUEST, "SerializationException",
		    "The request body must not contain a NUL byte.");
	else
		return false;
	return true;
}

/*
 * Reads the Region from the credential in the Authorization header, which has the format
 * key-id/date/region/service/aws4_request. The signature itself is verified in access.c.
 */
static bool read_region(
    const struct request *request, char region[REGION_MAX + 1], struct answer *answer)
{
	const char *authorization = request->headers[HEADER_AUTHORIZATION], *at;
	char date[9], end[16];

	if (!authorization) {
		answer_refuse(answer, MHD_HTTP_BAD_REQUEST, "MissingAuthenticationTokenException",
		    "Missing Authentication Token");
		return false;
	}
	at = strstr(authorization, "Credential=");
	at = at && strncmp(authorization, SCHEME, strlen(SCHEME)) == 0 ? strchr(at, '/') : NULL;
	if (at && sscanf(at, "/%8[0-9]/%31[^/,]/%*[^/,]/%15[a-z0-9_]", date, region, end) == 3 &&
	    strcmp(end, "aws4_request") == 0)
		return true;
	answer_refuse(answer, MHD_HTTP_BAD_REQUEST, "IncompleteSignatureException",
	    "Authorization header requires 'Credential' parameter: AWS4-HMAC-SHA256 "
	    "Credential=<key id>/<date>/<region>/<service>/aws4_request.");
	return false;
}

/*
 * Returns the name of the message field in an error response. KMS normally uses "message", but uses
 * "Message" for two exceptions.
 */
static const char *message_member(const struct api_service *service, enum error_code code)
{
	return service == &api_kms &&
		       (code == ERR_API_ACCESS_DENIED || code == ERR_API_SERIALIZATION)
		   ? "Message"
		   : service->message;
}

int handle_aws(struct host *host, const struct server_access *access, const struct request *request,
    struct answer *answer)
{
	const char *agent = request->headers[HEADER_AGENT];
	struct call_target target;
	const bool has_target = protocol_find_target(request, &target);
	const struct api_service *service = target.service;
	const struct ec2_lookup lookup = {access->ec2_url, request->headers[HEADER_AUTHORIZATION]};
	char region[REGION_MAX + 1];
	struct api_caller caller = {.source_ip = request->peer,
	    .user_agent = agent ? agent : "",
	    .region = region,
	    .service = service,
	    .request_id = answer->request_id,
	    .codec = answer->is_cbor ? &protocol_cbor_codec : NULL,
	    .prepare =
		lookup.url && starts_with(lookup.url, FETCH_SCHEME) ? ec2_prepare_call : NULL,
	    .context = &lookup};
	struct error err = ERROR_INIT;
	bool is_client_error;
	int rc;

	if (is_refused(request, has_target, answer))
		return 0;
	if (!service) {
		answer_refuse(answer, MHD_HTTP_BAD_REQUEST, "UnknownOperationException",
		    answer->is_cbor ? "This endpoint supports CBOR requests only for the kms and "
				      "cloudhsmv2 services."
				    : "This endpoint supports only the kms, cloudhsmv2, and "
				      "cloudhsm services.");
		return 0;
	}
	if (!read_region(request, region, answer))
		return 0;
	rc = host_open_estate(host, false, &err);
	if (rc == 0)
		rc = api_call(
		    host->estate, &caller, target.operation, &request->body, &answer->body, &err);
	if (rc == 0 && answer->body.len == 0)
		answer->type = NULL;
	if (rc == 0)
		return 0;
	answer->is_dropped = err.code == ERR_API_ENDPOINT && err.cause == CAUSE_NO_MESSAGE;
	is_client_error = error_class_of(err.code) == CLASS_API || err.code == ERR_API_ENDPOINT;
	answer_error(answer,
	    is_client_error ? MHD_HTTP_BAD_REQUEST : MHD_HTTP_INTERNAL_SERVER_ERROR,
	    err.code == ERR_API_ENDPOINT ? "UnrecognizedClientException"
					 : service->exception_name(err.code),
	    message_member(service, err.code), err.text);
	return rc;
}
