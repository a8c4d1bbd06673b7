/* Implements the access checks for the server's routes. */
#include "server/private.h"

#include "base/secret.h"
#include "base/sentence.h"
#include "localhsm/api-model.h"
#include "localhsm/host.h"
#include "localhsm/server.h"
#include "server/peer.h"
#include "server/signature.h"

#include <microhttpd.h>
#include <string.h>
#include <strings.h>

#define UNKNOWN_HOST                                                                               \
	"The host name in the request's Host header is not allowed. Add the name with 'localhsm "  \
	"serve --allow-host NAME', or connect by IP address."
#define OTHER_USER                                                                                 \
	"This endpoint answers only root, the estate's owner, and the members of the estate's "    \
	"group in the user database. %s."

/*
 * Maps each signature failure to AWS's error code and HTTP status, for both the JSON and XML
 * protocols.
 */
static const struct refusal {
	const char *json_type, *xml_code;
	unsigned json_status, xml_status;
} refusals[] = {
    [SIGNATURE_MISSING] = {"MissingAuthenticationTokenException", "MissingAuthenticationToken",
	MHD_HTTP_BAD_REQUEST, MHD_HTTP_FORBIDDEN},
    [SIGNATURE_INCOMPLETE] = {"IncompleteSignatureException", "IncompleteSignature",
	MHD_HTTP_BAD_REQUEST, MHD_HTTP_BAD_REQUEST},
    [SIGNATURE_INVALID] = {"InvalidSignatureException", "SignatureDoesNotMatch",
	MHD_HTTP_BAD_REQUEST, MHD_HTTP_FORBIDDEN},
    [SIGNATURE_UNCHECKED] = {"InternalFailure", "InternalFailure", MHD_HTTP_INTERNAL_SERVER_ERROR,
	MHD_HTTP_INTERNAL_SERVER_ERROR},
};

static bool deny(struct answer *answer, const char *text)
{
	answer_refuse(answer, MHD_HTTP_FORBIDDEN, "AccessDeniedException", text);
	return false;
}

bool access_open(const struct host *host UNUSED, const struct server_access *access UNUSED,
    const struct request *request, struct answer *answer)
{
	return !request->headers[HEADER_ORIGIN] ||
	       deny(answer, "This endpoint does not accept requests from web pages.");
}

/* Returns the length of a host name, excluding any port and trailing dot. */
static size_t name_length(const char *host)
{
	const size_t len = strcspn(host, ":");

	return len > 0 && host[len - 1] == '.' ? len - 1 : len;
}

/*
 * Returns true if the Host header is allowed. This check prevents DNS rebinding, in which a
 * malicious site points its own domain at this machine to make same-origin requests. IP addresses
 * and localhost names (RFC 6761) can't be rebound, so they are always allowed.
 */
static bool is_known_host(const struct server_access *access, const char *host)
{
	const size_t len = name_length(host), suffix = strlen(".localhost");
	struct server_addresses addresses = {.count = 0};

	if (server_addresses_add(&addresses, host, 0, NULL) == 0 ||
	    (len > suffix && strncasecmp(host + len - suffix, ".localhost", suffix) == 0))
		return true;
	for (size_t i = 0; i < access->n_hosts; i++) {
		if (name_length(access->hosts[i]) == len &&
		    strncasecmp(host, access->hosts[i], len) == 0)
			return true;
	}
	return false;
}

static bool check_host(
    const struct server_access *access, const struct request *request, struct answer *answer)
{
	const char *host = request->headers[HEADER_HOST];

	return !host || is_known_host(access, host) || deny(answer, UNKNOWN_HOST);
}

/*
 * Returns the service name that the request's signature must use. Returns NULL if the request isn't
 * for a simulated service, in which case any name is accepted.
 */
static const char *signing_name(const struct request *request)
{
	struct call_target target;

	if (!protocol_find_target(request, &target) || !target.service)
		return NULL;
	return target.service == &api_kms ? "kms" : "cloudhsm";
}

static bool check_signature(const struct host *host, const struct secret *secret,
    const struct request *request, struct answer *answer)
{
	/* Use the real time, because clients don't know about the simulated clock. */
	struct signature_check check = {.secret = secret,
	    .service = signing_name(request),
	    .now = host->ports.now(host->ports.context)};
	const enum signature_verdict verdict = signature_verify(request, &check);
	const struct refusal *refusal = &refusals[verdict];

	if (verdict == SIGNATURE_VALID)
		return true;
	/*
	 * Send the error in the format that the service uses: XML, JSON, or CBOR. A request that
	 * isn't an AWS API call, such as GET /metrics, gets a JSON error with the HTTP status that
	 * the XML services use.
	 */
	if (!other_service_refuse(
		request, refusal->xml_status, refusal->xml_code, check.reason, answer))
		answer_refuse(answer,
		    protocol_is_call(request) ? refusal->json_status : refusal->xml_status,
		    refusal->json_type, check.reason);
	return false;
}

bool access_known_host(const struct host *host, const struct server_access *access,
    const struct request *request, struct answer *answer)
{
	return access_open(host, access, request, answer) &&
	       (request->headers[HEADER_AUTHORIZATION] || check_host(access, request, answer));
}

static bool check_host_and_signature(const struct host *host, const struct server_access *access,
    const struct request *request, struct answer *answer)
{
	return access_known_host(host, access, request, answer) &&
	       (!access->secret || check_signature(host, access->secret, request, answer));
}

static bool check_user(const struct host *host, const struct server_access *access,
    const struct request *request, struct answer *answer)
{
	char reason[ERROR_TEXT_MAX];

	if (peer_may_use_estate(request->client, host->home.estate, access->original))
		return true;
	sentence_print(reason, sizeof(reason), OTHER_USER, access->admission_advice);
	if (!other_service_refuse(request, MHD_HTTP_FORBIDDEN, "AccessDenied", reason, answer))
		deny(answer, reason);
	return false;
}

bool access_signed(const struct host *host, const struct server_access *access,
    const struct request *request, struct answer *answer)
{
	return check_host_and_signature(host, access, request, answer) &&
	       (!access->checks_users || check_user(host, access, request, answer));
}

/*
 * With DNS rebinding, a malicious web page can send a GET request that has a fake Authorization
 * header and no Origin header. Verifying the signature stops such a request. If the server doesn't
 * verify signatures, check the Host header instead.
 */
bool access_read(const struct host *host, const struct server_access *access,
    const struct request *request, struct answer *answer)
{
	return check_host_and_signature(host, access, request, answer) &&
	       (access->secret || check_host(access, request, answer));
}

static bool is_own_origin(const char *origin, const char *host)
{
	const char *authority = strstr(origin, "://");

	return host && authority && strcasecmp(authority + strlen("://"), host) == 0;
}

/* Returns the reason for denying access to the status page, or NULL if access is allowed. */
static const char *page_refusal(const struct server_access *access, const struct request *request)
{
	const char *host = request->headers[HEADER_HOST], *origin = request->headers[HEADER_ORIGIN];
	const char *token = fields_find(&request->query, STATUS_PAGE_TOKEN);

	if (origin && !is_own_origin(origin, host))
		return "This endpoint does not accept requests from web pages.";
	if (host && !is_known_host(access, host))
		return UNKNOWN_HOST;
	if (!access->page_token)
		return "This endpoint has no status page. To get a status page, run 'localhsm "
		       "serve'.";
	if (!token || strlen(token) != strlen(access->page_token) ||
	    !secret_bytes_equal(token, access->page_token, strlen(token)))
		return "The status page requires a valid access token. Open the URL that 'localhsm "
		       "serve' printed to standard error. The token changes each time the server "
		       "starts.";
	return NULL;
}

bool access_page(const struct host *host UNUSED, const struct server_access *access,
    const struct request *request, struct answer *answer)
{
	const char *refusal = page_refusal(access, request);

	if (refusal)
		page_refuse(answer, MHD_HTTP_FORBIDDEN, refusal);
	return !refusal;
}
