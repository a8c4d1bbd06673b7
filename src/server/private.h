/* Requests and answers, apart from the connections that carry them. */
#ifndef LOCALHSM_SERVER_PRIVATE_H
#define LOCALHSM_SERVER_PRIVATE_H

#include "base/bytes.h"
#include "base/ports.h"
#include "lab/status-page.h"

#include <stdbool.h>
#include <stddef.h>

struct MHD_Response;
struct api_caller;
struct api_codec;
struct api_service;
struct error;
struct estate;
struct host;
struct json;
struct server_access;

#define ANSWER_JSON "application/x-amz-json-1.1"
#define ANSWER_CBOR "application/cbor"
#define PROTOCOL_CBOR "rpc-v2-cbor" /* the value of the header Smithy-Protocol */

/* The headers that the endpoint reads. */
enum header {
	HEADER_TARGET,
	HEADER_PROTOCOL,
	HEADER_AUTHORIZATION,
	HEADER_AGENT,
	HEADER_ENCODING,
	HEADER_ORIGIN,
	HEADER_HOST,
	HEADERS
};
extern const char *const server_header_names[HEADERS];

/* Headers or query parameters, decoded and in the order of the request. The texts are borrowed. */
struct fields {
	struct field {
		const char *name, *value;
	} * items;
	size_t count;
};

struct request {
	struct bytes body;
	bool is_too_large;
	const char *method, *path;    /* borrowed */
	const char *peer;             /* the client's IP address; borrowed */
	const char *headers[HEADERS]; /* borrowed; NULL: absent */
	struct fields all_headers, query;
};

struct answer {
	unsigned status;
	struct bytes body;
	char request_id[UUID_SIZE];
	const char *type; /* NULL: it has no body */
	bool is_cbor;
	bool is_dropped; /* the connection is closed in its place: a fault of the drill */
	const struct api_service *service;   /* whose errors it has, in CBOR; NULL: none */
	bool is_page;                        /* it is for a browser */
	char etag[STATUS_PAGE_VERSION_SIZE]; /* of a page; empty: none */
};

/* routes.c */

/* The first value of a name, in any case; NULL: none. */
const char *fields_find(const struct fields *fields, const char *name);
/* Answers a complete request. The caller frees the body of the answer. */
void server_answer(struct host *host, const struct server_access *access,
    const struct request *request, struct answer *answer);

/* protocol.c */

extern const struct api_codec protocol_cbor_codec;
/* header: Smithy-Protocol, or NULL. */
bool protocol_is_cbor(const char *method, const char *header);
/* Whether the request is in one of the two protocols. */
bool protocol_is_call(const struct request *request);

struct call_target {
	const struct api_service *service; /* NULL: none of ours */
	const char *operation;             /* borrowed from the request */
};
/* False if the request lacks the header or the path by which its protocol names an operation. */
bool protocol_find_target(const struct request *request, struct call_target *target);
/* Gives an empty answer the protocol of the request. */
void protocol_begin_answer(const struct request *request, struct answer *answer);
/* Answers {"__type":type,member:text}. An empty text is left out, as AWS does. */
void answer_error(
    struct answer *answer, unsigned status, const char *type, const char *member, const char *text);
/* The same with the usual member, "message". */
void answer_refuse(struct answer *answer, unsigned status, const char *type, const char *text);

/*
 * A handler fills the answer, also when it fails, and returns the engine's error or 0. After
 * ERR_ESTATE_REPLACED it is called once more, and host_open_estate then opens the new estate.
 */
typedef int handler_fn(struct host *host, const struct server_access *access,
    const struct request *request, struct answer *answer);
handler_fn handle_aws, handle_health, handle_metrics, handle_page;

/* access.c: a rule says whether a request may use a route. If not, it fills the answer. */
typedef bool access_fn(const struct host *host, const struct server_access *access,
    const struct request *request, struct answer *answer);
/* Everybody except web pages. */
access_fn access_open;
/* Also checks the header Host of a request without Authorization. */
access_fn access_known_host;
/* Also checks the signature if there is a secret. */
access_fn access_signed;
/* For GET: also checks Host whenever no signature is verified. */
access_fn access_read;
/* Needs the token of the page in place of a signature, a known Host, and no foreign Origin. */
access_fn access_page;

/* page.c */

/* Whether a GET of / has a token or comes from a browser, and is no call of an AWS client. */
bool is_for_page(const struct request *request);
/* Refuses in plain text, which a browser shows. */
void page_refuse(struct answer *answer, unsigned status, const char *text);
void page_add_headers(const struct answer *answer, struct MHD_Response *response);

/* ec2.c: prepare and context of a struct api_caller */

struct ec2_lookup {
	const char *url, *authorization; /* the emulator's, and the request's */
};
int ec2_prepare_call(const struct api_caller *caller, struct estate *estate, const char *operation,
    const struct json *input, struct error *err);

/* sts.c */

/* Whether a request is for STS, or for a service that is not simulated. */
bool is_for_other_service(const struct request *request);
handler_fn handle_other_service;
/* Refuses it in XML and returns true, if its client expects that. */
bool refuse_other_service(const struct request *request, unsigned status, const char *code,
    const char *text, struct answer *answer);

#endif
