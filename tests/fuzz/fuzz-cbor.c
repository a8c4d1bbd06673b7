/*
 * Fuzzes Smithy RPC v2 CBOR requests. The first line of an input is the request path, and the rest
 * is the body.
 */
#include "fuzz.h"

#include "localhsm/server.h"
#include "server/private.h"

#include <cbor.h>
#include <stdlib.h>
#include <string.h>

static struct host host;

void fuzz_setup(void)
{
	host_init(&host, NULL);
	fuzz_open(&host);
}

/*
 * Checks that the response body is empty or a single CBOR map, and that it has a "__type" field
 * if and only if the request failed.
 */
static void check_answer(const struct answer *answer)
{
	static const char type[] = "\x66__type";
	const struct bytes *body = &answer->body;
	struct cbor_load_result result;
	cbor_item_t *map;

	REQUIRE(answer->is_cbor && answer->status < 500, bytes_text(body));
	REQUIRE(answer->type || (body->len == 0 && answer->status == 200), "");
	if (!answer->type)
		return;
	map = cbor_load(body->data, body->len, &result);
	REQUIRE(map && cbor_isa_map(map) && result.read == body->len, bytes_text(body));
	cbor_decref(&map);
	REQUIRE((strncmp(bytes_text(body) + 1, type, strlen(type)) == 0) == (answer->status != 200),
	    bytes_text(body));
}

bool fuzz_input(const struct bytes *input)
{
	const size_t path_len = strcspn(bytes_text(input), "\n");
	char *path = strndup(bytes_text(input), path_len);
	struct request request = {.method = "POST",
	    .path = path,
	    .peer = "127.0.0.1",
	    .headers = {[HEADER_PROTOCOL] = PROTOCOL_CBOR,
		[HEADER_AUTHORIZATION] =
		    "AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/kms/aws4_request"}};
	struct answer answer;

	REQUIRE(path, "");
	if (path_len < input->len)
		request.body = (struct bytes){
		    .data = input->data + path_len + 1, .len = input->len - path_len - 1};
	fuzz_begin(&host);
	server_answer(&host, &(struct server_access){NULL}, &request, &answer);
	fuzz_undo(&host);
	check_answer(&answer);
	bytes_done(&answer.body);
	free(path);
	return answer.status == 200;
}
