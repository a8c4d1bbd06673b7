/* Routes each HTTP request to an access check and a handler. */
#include "server/private.h"

#include "base/error.h"
#include "localhsm/host.h"

#include <microhttpd.h>
#include <string.h>
#include <strings.h>

/* Defined here because libmicrohttpd's name for this status code varies by version. */
#define HTTP_TOO_LARGE 413

static int handle_unknown(struct host *host UNUSED, const struct server_access *access UNUSED,
    const struct request *request UNUSED, struct answer *answer)
{
	answer_refuse(answer, MHD_HTTP_METHOD_NOT_ALLOWED, "UnknownOperationException",
	    "This is the localhsm endpoint for the AWS CLI and SDKs. API requests must use the "
	    "POST method.");
	return 0;
}

/* The first matching route is used. GET routes also match HEAD requests. */
static const struct route {
	const char *method, *path; /* NULL matches any method or path. */
	access_fn *allows;
	handler_fn *handle;
	/* If not NULL, the route applies only to requests for which this returns true. */
	bool (*matches)(const struct request *request);
} routes[] = {
    {"GET", "/health", access_open, handle_health},
    {"GET", "/metrics", access_read, handle_metrics},
    {"GET", "/", access_page, handle_page, page_matches_request},
    {NULL, NULL, access_signed, handle_other_service, other_service_matches},
    {"POST", NULL, access_signed, handle_aws},
    {NULL, NULL, access_known_host, handle_unknown},
};

const char *const server_header_names[HEADERS] = {
    [HEADER_TARGET] = "X-Amz-Target",
    [HEADER_PROTOCOL] = "Smithy-Protocol",
    [HEADER_AUTHORIZATION] = "Authorization",
    [HEADER_AGENT] = "User-Agent",
    [HEADER_ENCODING] = "Content-Encoding",
    [HEADER_ORIGIN] = "Origin",
    [HEADER_HOST] = "Host",
};

const char *fields_find(const struct fields *fields, const char *name)
{
	for (size_t i = 0; i < fields->count; i++) {
		if (strcasecmp(fields->items[i].name, name) == 0)
			return fields->items[i].value;
	}
	return NULL;
}

static bool is_match(const struct route *route, const struct request *request)
{
	const char *method = strcmp(request->method, "HEAD") == 0 ? "GET" : request->method;

	return (!route->method || strcmp(method, route->method) == 0) &&
	       (!route->path || strcmp(request->path, route->path) == 0) &&
	       (!route->matches || route->matches(request));
}

/*
 * Returns the first matching route. The search always ends, because the last route matches every
 * request.
 */
static const struct route *find_route(const struct request *request)
{
	const struct route *route = routes;

	while (!is_match(route, request))
		route++;
	return route;
}

static void dispatch(const struct route *route, struct host *host,
    const struct server_access *access, const struct request *request, struct answer *answer)
{
	const struct answer empty = *answer;

	if (route->handle(host, access, request, answer) != ERR_ESTATE_REPLACED)
		return;
	host_reset(host);
	bytes_done(&answer->body);
	*answer = empty;
	route->handle(host, access, request, answer);
}

void server_answer(struct host *host, const struct server_access *access,
    const struct request *request, struct answer *answer)
{
	const struct route *route = find_route(request);
	struct error ignored = ERROR_INIT;

	*answer = (struct answer){.status = MHD_HTTP_OK};
	protocol_begin_answer(request, answer);
	if (ports_uuid(&host->ports, answer->request_id, &ignored) != 0)
		answer->request_id[0] = '\0';
	host_judge_leniencies(host);
	/*
	 * Check the size first. An oversized body has already been discarded, so the request can't
	 * be authenticated or parsed.
	 */
	if (request->is_too_large)
		answer_refuse(answer, HTTP_TOO_LARGE, "RequestEntityTooLargeException",
		    "The request body is larger than the limit of 1 MiB.");
	else if (route->allows(host, access, request, answer))
		dispatch(route, host, access, request, answer);
	host_judge_leniencies(NULL);
}
