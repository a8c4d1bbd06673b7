/* What a request asks for, and what it gets. */
#include "server/private.h"

#include "base/error.h"
#include "json/json.h"
#include "localhsm/api-model.h"
#include "localhsm/api.h"
#include "localhsm/estate.h"
#include "localhsm/host.h"
#include "localhsm/hsm-metrics.h"

#include <microhttpd.h>
#include <stdio.h>
#include <string.h>

#define TARGET "X-Amz-Target"
#define SCHEME "AWS4-HMAC-SHA256 "

const char *const server_header_names[HEADERS] = {
    [HEADER_TARGET] = TARGET,
    [HEADER_AUTHORIZATION] = "Authorization",
    [HEADER_AGENT] = "User-Agent",
    [HEADER_ENCODING] = "Content-Encoding",
    [HEADER_ORIGIN] = "Origin",
};

/* Errors */

/* {"__type":"…","message":"…"}; text "" is left out, as the service does. */
static void put_error(
    struct answer *answer, unsigned status, const char *type, const char *member, const char *text)
{
	answer->status = status;
	bytes_clear(&answer->body);
	bytes_append_text(&answer->body, "{\"__type\":");
	json_print_string(type, &answer->body);
	if (text[0] != '\0') {
		bytes_append_char(&answer->body, ',');
		json_print_string(member, &answer->body);
		bytes_append_char(&answer->body, ':');
		json_print_string(text, &answer->body);
	}
	bytes_append_char(&answer->body, '}');
}

static void refuse(struct answer *answer, unsigned status, const char *type, const char *text)
{
	put_error(answer, status, type, "message", text);
}

/* What is no call of AWS's clients. Browsers cannot send one: pages have no business here. */
static bool is_refused(const struct request *request, struct answer *answer)
{
	const char *encoding = request->headers[HEADER_ENCODING];

	if (strcmp(request->method, "POST") != 0)
		refuse(answer, MHD_HTTP_METHOD_NOT_ALLOWED, "UnknownOperationException",
		    "This is localhsm, an endpoint for AWS CLI and SDKs: they send POST.");
	else if (request->headers[HEADER_ORIGIN])
		refuse(answer, MHD_HTTP_FORBIDDEN, "AccessDeniedException",
		    "Web pages cannot use this endpoint.");
	else if (!request->headers[HEADER_TARGET])
		refuse(answer, MHD_HTTP_NOT_FOUND, "UnknownOperationException",
		    "The header " TARGET " is missing.");
	else if (encoding && strcmp(encoding, "identity") != 0)
		refuse(answer, MHD_HTTP_UNSUPPORTED_MEDIA_TYPE, "SerializationException",
		    "The body must not be compressed.");
	else if (request->is_too_large)
		refuse(answer, MHD_HTTP_CONTENT_TOO_LARGE, "RequestEntityTooLargeException",
		    "The body is longer than 1 MiB.");
	else if (bytes_failed(&request->body))
		refuse(answer, MHD_HTTP_INTERNAL_SERVER_ERROR, "InternalFailure", "Out of memory");
	else if (request->body.len > 0 && memchr(request->body.data, 0, request->body.len))
		refuse(answer, MHD_HTTP_BAD_REQUEST, "SerializationException",
		    "The body has a zero byte.");
	else
		return false;
	return true;
}

/*
 * The region, which is a part of the credential's scope: key id, date, region, service and
 * "aws4_request". Signatures are not checked: the keys of clients are made up.
 */
static bool read_region(
    const struct request *request, char region[REGION_MAX + 1], struct answer *answer)
{
	const char *authorization = request->headers[HEADER_AUTHORIZATION], *at;
	char date[9], end[16];

	if (!authorization) {
		refuse(answer, MHD_HTTP_BAD_REQUEST, "MissingAuthenticationTokenException",
		    "Missing Authentication Token");
		return false;
	}
	at = strstr(authorization, "Credential=");
	at = at && strncmp(authorization, SCHEME, strlen(SCHEME)) == 0 ? strchr(at, '/') : NULL;
	if (at && sscanf(at, "/%8[0-9]/%31[^/,]/%*[^/,]/%15[a-z0-9_]", date, region, end) == 3 &&
	    strcmp(end, "aws4_request") == 0)
		return true;
	refuse(answer, MHD_HTTP_BAD_REQUEST, "IncompleteSignatureException",
	    "Authorization header requires 'Credential' parameter: "
	    "AWS4-HMAC-SHA256 Credential=<key id>/<date>/<region>/<service>/aws4_request.");
	return false;
}

/* Calling */

static const struct api_service *find_service(const char *target)
{
	static const struct api_service *const services[] = {
	    &api_kms, &api_cloudhsmv2, &api_cloudhsm};

	for (size_t i = 0; i < ARRAY_LENGTH(services); i++) {
		if (strncmp(target, services[i]->target, strlen(services[i]->target)) == 0)
			return services[i];
	}
	return NULL;
}

/* An estate that was replaced while the server had it open is opened again. */
static int call(struct host *host, const struct api_caller *caller, const char *operation,
    const char *input, struct bytes *output, struct error *err)
{
	int rc = host_open_estate(host, false, err);

	if (rc == 0)
		rc = api_call(host->estate, caller, operation, input, output, err);
	if (rc != ERR_ESTATE_REPLACED)
		return rc;
	host_close(host);
	error_clear(err);
	bytes_clear(output);
	rc = host_open_estate(host, false, err);
	return rc == 0 ? api_call(host->estate, caller, operation, input, output, err) : rc;
}

static void answer_call(struct host *host, const struct request *request, struct answer *answer)
{
	const char *target = request->headers[HEADER_TARGET],
		   *agent = request->headers[HEADER_AGENT];
	const struct api_service *service = find_service(target);
	char region[REGION_MAX + 1];
	struct api_caller caller = {.source_ip = "127.0.0.1",
	    .user_agent = agent ? agent : "",
	    .region = region,
	    .service = service,
	    .request_id = answer->request_id};
	struct error err = ERROR_INIT;
	bool is_theirs;
	int rc;

	if (!service) {
		refuse(answer, MHD_HTTP_BAD_REQUEST, "UnknownOperationException",
		    "This endpoint has the services kms, cloudhsmv2 and cloudhsm.");
		return;
	}
	if (!read_region(request, region, answer))
		return;
	rc = call(host, &caller, target + strlen(service->target), bytes_text(&request->body),
	    &answer->body, &err);
	if (rc == 0)
		return;
	is_theirs = error_class_of(err.code) == CLASS_API || err.code == ERR_API_ENDPOINT;
	put_error(answer, is_theirs ? MHD_HTTP_BAD_REQUEST : MHD_HTTP_INTERNAL_SERVER_ERROR,
	    err.code == ERR_API_ENDPOINT ? "UnrecognizedClientException"
					 : service->exception_name(err.code),
	    service->message, err.text);
}

static void answer_metrics(struct host *host, struct answer *answer)
{
	struct error err = ERROR_INIT;
	int rc = host_open_estate(host, false, &err);

	if (rc == 0)
		rc = estate_metrics(host->estate, &answer->body, &err);
	if (rc == 0)
		answer->type = "application/openmetrics-text; version=1.0.0; charset=utf-8";
	else
		refuse(answer, MHD_HTTP_INTERNAL_SERVER_ERROR, "InternalFailure", err.text);
}

void server_answer(struct host *host, const struct request *request, struct answer *answer)
{
	struct error ignored = ERROR_INIT;

	*answer = (struct answer){.status = MHD_HTTP_OK, .type = "application/x-amz-json-1.1"};
	if (ports_uuid(&host->ports, answer->request_id, &ignored) != 0)
		answer->request_id[0] = '\0';
	if (strcmp(request->method, "GET") == 0 && strcmp(request->path, "/metrics") == 0)
		answer_metrics(host, answer);
	else if (!is_refused(request, answer))
		answer_call(host, request, answer);
}
