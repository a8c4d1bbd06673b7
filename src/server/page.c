/* Serves the HTML status page. Browsers poll the page for changes by sending its ETag. */
#include "server/private.h"

#include "base/error.h"
#include "localhsm/config.h"
#include "localhsm/host.h"
#include "server/mhd.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * The status page's Content Security Policy. It allows only the script that has the nonce to run,
 * and allows connections only to this server.
 */
#define POLICY                                                                                     \
	"default-src 'none'; style-src 'unsafe-inline'; script-src 'nonce-%s'; connect-src "       \
	"'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

bool page_matches_request(const struct request *request)
{
	const char *accepted = fields_find(&request->all_headers, MHD_HTTP_HEADER_ACCEPT);
	const bool is_browser = accepted && strstr(accepted, "text/html");

	return (is_browser || fields_find(&request->query, STATUS_PAGE_TOKEN)) &&
	       !request->headers[HEADER_TARGET] && !other_service_matches(request);
}

void page_refuse(struct answer *answer, unsigned status, const char *text)
{
	answer->status = status;
	answer->type = "text/plain; charset=utf-8";
	answer->is_page = true;
	answer->etag[0] = '\0';
	bytes_clear(&answer->body);
	bytes_append_format(&answer->body, "%s\n", text);
}

void page_add_headers(const struct answer *answer, struct MHD_Response *response)
{
	static const struct field headers[] = {
	    {"Cache-Control", "no-store"},
	    {"Referrer-Policy", "no-referrer"},
	    {"X-Frame-Options", "DENY"},
	    {"X-Content-Type-Options", "nosniff"},
	    {"Cross-Origin-Resource-Policy", "same-origin"},
	};
	char policy[sizeof(POLICY) + UUID_SIZE];

	for (size_t i = 0; i < ARRAY_LENGTH(headers); i++)
		mhd.add_response_header(response, headers[i].name, headers[i].value);
	(void)snprintf(policy, sizeof(policy), POLICY, answer->request_id);
	mhd.add_response_header(response, "Content-Security-Policy", policy);
	if (answer->etag[0] != '\0')
		mhd.add_response_header(response, MHD_HTTP_HEADER_ETAG, answer->etag);
}

/*
 * Converts a one-based page number in the query to a zero-based index. A missing or invalid number
 * selects the first page.
 */
static size_t read_page_number(const struct request *request, const char *name)
{
	const char *text = fields_find(&request->query, name);
	const long number = text ? strtol(text, NULL, 10) : 1;

	return number > 1 && number <= INT32_MAX ? (size_t)number - 1 : 0;
}

static int render(
    struct host *host, const struct request *request, struct answer *answer, struct error *err)
{
	const struct status_page_session session = {
	    .token = fields_find(&request->query, STATUS_PAGE_TOKEN),
	    .nonce = answer->request_id,
	    .version = answer->etag,
	    .search = fields_find(&request->query, STATUS_PAGE_SEARCH),
	    .key_page = read_page_number(request, STATUS_PAGE_KEY_PAGE),
	    .user_page = read_page_number(request, STATUS_PAGE_USER_PAGE),
	    .inconsistent_page = read_page_number(request, STATUS_PAGE_INCONSISTENT_PAGE),
	};
	struct status_page_options options = {.location = host->home.estate, .session = &session};
	struct config *config = NULL;
	int rc;

	if (host->home.client && config_load(host->home.client, &config, NULL) == 0)
		options.config = config;
	rc = status_page_write(&answer->body, host->estate, &options, err);
	config_free(config);
	return rc;
}

int handle_page(struct host *host, const struct server_access *access UNUSED,
    const struct request *request, struct answer *answer)
{
	const char *client_etag = fields_find(&request->all_headers, MHD_HTTP_HEADER_IF_NONE_MATCH);
	struct error err = ERROR_INIT;
	int rc = host_open_estate(host, false, &err);

	answer->is_page = true;
	answer->type = "text/html; charset=utf-8";
	if (rc == 0)
		rc = status_page_version(host->estate, answer->etag, &err);
	if (rc == 0 && client_etag && answer->etag[0] != '\0' &&
	    strcmp(client_etag, answer->etag) == 0)
		answer->status = MHD_HTTP_NOT_MODIFIED;
	else if (rc == 0)
		rc = render(host, request, answer, &err);
	if (rc != 0)
		page_refuse(answer, MHD_HTTP_SERVICE_UNAVAILABLE, err.text);
	return rc;
}
