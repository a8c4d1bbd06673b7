/*
 * Fuzzes HTTP requests to the API endpoint, after the point where libmicrohttpd has parsed them.
 *
 * An input line "Name: value" sets a header, the Method, or the Path for later requests, and
 * "Name:" removes a header. Any other line is sent as a request body.
 */
#include "fuzz.h"

#include "base/utf8.h"
#include "json/json.h"
#include "localhsm/api.h"
#include "localhsm/server.h"
#include "server/private.h"

#include <stdio.h>
#include <string.h>

#define REQUESTS_MAX 8

static struct host host;

void fuzz_setup(void)
{
	host_init(&host, NULL);
	fuzz_open(&host);
}

/* Checks that 'text' is a JSON object in UTF-8, and returns true if it has the field 'name'. */
static bool has_member(const char *text, const char *name)
{
	char reason[160];
	struct json *json = json_parse(text, strlen(text), reason, sizeof(reason));
	bool has;

	REQUIRE(json && json_type_of(json) == JSON_OBJECT && utf8_is_text(text), text);
	has = json_member(json, name) != NULL;
	json_free(json);
	return has;
}

static int check_record(void *to UNUSED, const char *record, struct error *err UNUSED)
{
	REQUIRE(has_member(record, "eventName"), record);
	return 0;
}

/*
 * Sends a request, and returns true if it succeeded. The status must be below 500, and a JSON
 * response must have a "__type" field if and only if the request failed.
 */
static bool send_request(const struct request *request)
{
	struct answer answer;
	const char *body;

	server_answer(&host, &(struct server_access){NULL}, request, &answer);
	body = bytes_text(&answer.body);
	(void)printf("%u %s\n", answer.status, body);
	REQUIRE(answer.status < 500, body);
	if (strstr(answer.type, "json"))
		REQUIRE(has_member(body, "__type") == (answer.status != 200), body);
	bytes_done(&answer.body);
	return answer.status == 200;
}

static bool take_field(const char *line, const char *name, const char *if_empty, const char **value)
{
	size_t len = strlen(name);

	if (strncmp(line, name, len) != 0 || line[len] != ':')
		return false;
	line += len + 1;
	*value = *line == '\0' ? if_empty : line + strspn(line, " ");
	return true;
}

static bool take_header(const char *line, struct request *request)
{
	for (size_t i = 0; i < HEADERS; i++) {
		if (take_field(line, server_header_names[i], NULL, &request->headers[i]))
			return true;
	}
	return take_field(line, "Method", "", &request->method) ||
	       take_field(line, "Path", "", &request->path);
}

bool fuzz_input(const struct bytes *input)
{
	struct request request = {.method = "POST",
	    .path = "/",
	    .peer = "127.0.0.1",
	    .headers[HEADER_AUTHORIZATION] =
		"AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/kms/aws4_request"};
	struct api_log_filter sent = {.newest = 0};
	struct bytes lines = BYTES_INIT;
	struct error err = ERROR_INIT;
	bool is_accepted = true;

	bytes_append(&lines, input->data, input->len);
	fuzz_begin(&host);
	for (size_t at = 0; at < lines.len && sent.newest < REQUESTS_MAX;) {
		unsigned char *line = lines.data + at;
		const unsigned char *end = memchr(line, '\n', lines.len - at);
		size_t len = end ? (size_t)(end - line) : lines.len - at;

		line[len] = '\0';
		at += len + 1;
		if (take_header((const char *)line, &request))
			continue;
		request.body = (struct bytes){.data = line, .len = len};
		is_accepted = send_request(&request) && is_accepted;
		sent.newest++;
	}
	if (sent.newest > 0)
		REQUIRE(api_log_read(host.estate, &sent, check_record, NULL, &err) == 0, err.text);
	fuzz_undo(&host);
	bytes_done(&lines);
	return is_accepted;
}
