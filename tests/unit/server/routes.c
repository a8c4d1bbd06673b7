/* Tests the HTTP server's request routing and access control. */
#include "localhsm/server.h"

#include "json/json.h"
#include "localhsm/host.h"
#include "estate-fixture.h"
#include "request-fixture.h"

#define TOKEN "0123456789abcdef"

static const char *const allowed_hosts[] = {"kms.internal"};
static struct server_access rules;
static struct host host;
static struct answer answer;

static void setup(void)
{
	open_estate();
	open_request();
	host_init(&host, NULL);
	host.ports = ports;
	succeed(host_choose(&host, home, &err));
	rules = (struct server_access){.hosts = allowed_hosts, .n_hosts = 1, .page_token = TOKEN};
}

static void teardown(void)
{
	bytes_done(&answer.body);
	host_close(&host);
	close_request();
	close_estate();
}

static unsigned submit(void)
{
	bytes_done(&answer.body);
	server_answer(&host, &rules, &request, &answer);
	return answer.status;
}

static unsigned get(const char *path, const char *header, const char *value)
{
	begin_request("GET", path);
	set_header(header, value);
	return submit();
}

/* Submits the request, asserts its HTTP status and error type, and starts a new signed request. */
static void expect_refusal(unsigned status, const char *type)
{
	char reason[160];
	struct json *body;

	ck_assert_uint_eq(submit(), status);
	body = json_parse(answer.body.data, answer.body.len, reason, sizeof(reason));
	ck_assert_msg(body != NULL, "%s", reason);
	ck_assert_pstr_eq(json_string(json_member(body, "__type")), type);
	json_free(body);
	begin_signed_request();
}

START_TEST(api_call_is_routed_to_its_service)
{
	ck_assert_uint_eq(submit(), 200);
	ck_assert_str_eq(bytes_text(&answer.body), "{\"Keys\":[],\"Truncated\":false}");
	set_header("X-Amz-Target", "BaldrApiService.DescribeClusters");
	ck_assert_uint_eq(submit(), 200);
	ck_assert_str_eq(bytes_text(&answer.body), "{\"Clusters\":[]}");
}
END_TEST

START_TEST(malformed_api_requests_are_rejected)
{
	static const struct {
		const char *header, *value;
		unsigned status;
		const char *type;
	} cases[] = {
	    {"X-Amz-Target", NULL, 404, "UnknownOperationException"},
	    {"X-Amz-Target", "DynamoDB_20120810.ListTables", 400, "UnknownOperationException"},
	    {"X-Amz-Target", "TrentService.MakeTea", 400, "UnknownOperationException"},
	    {"Authorization", NULL, 400, "MissingAuthenticationTokenException"},
	    {"Authorization", "Basic dGVzdA==", 400, "IncompleteSignatureException"},
	    {"Authorization", ALGORITHM "Credential=any/20261120/mars-1/kms/aws4_request", 400,
		"UnrecognizedClientException"},
	    {"Content-Encoding", "gzip", 415, "SerializationException"},
	};

	for (size_t i = 0; i < ARRAY_LENGTH(cases); i++) {
		set_header(cases[i].header, cases[i].value);
		expect_refusal(cases[i].status, cases[i].type);
	}
	begin_request("GET", "/");
	expect_refusal(405, "UnknownOperationException");
}
END_TEST

START_TEST(body_must_be_one_valid_json_object)
{
	static const char *const bodies[] = {"{", "[]", "{\"Limit\": \"x\"}"};

	for (size_t i = 0; i < ARRAY_LENGTH(bodies); i++) {
		set_body(bodies[i]);
		expect_refusal(400, "SerializationException");
	}
	bytes_append_char(&request.body, '\0');
	expect_refusal(400, "SerializationException");
	request.is_too_large = true;
	expect_refusal(413, "RequestEntityTooLargeException");
}
END_TEST

START_TEST(with_a_secret_only_the_health_check_needs_no_signature)
{
	rules.secret = &secret_key;
	ck_assert_uint_eq(submit(), 200);
	set_header("X-Amz-Target", "TrentService.CreateKey");
	expect_refusal(400, "InvalidSignatureException");
	begin_request("GET", "/metrics");
	expect_refusal(403, "MissingAuthenticationTokenException");
	begin_request("GET", "/health");
	ck_assert_uint_eq(submit(), 200);
}
END_TEST

START_TEST(signatures_are_checked_against_the_system_clock)
{
	rules.secret = &secret_key;
	succeed(estate_clock_advance(estate, 3600 * SECOND, &err));
	ck_assert_uint_eq(submit(), 200);
	machine.now += 3600 * SECOND;
	expect_refusal(400, "InvalidSignatureException");
}
END_TEST

START_TEST(cross_origin_requests_are_rejected)
{
	static const char *const paths[] = {"/health", "/metrics", "/", "/other"};

	set_header("Origin", "http://page.example");
	expect_refusal(403, "AccessDeniedException");
	for (size_t i = 0; i < ARRAY_LENGTH(paths); i++)
		ck_assert_uint_eq(get(paths[i], "Origin", "http://page.example"), 403);
}
END_TEST

START_TEST(metrics_require_an_allowed_host_header)
{
	static const char *const known[] = {
	    "localhost:1", "a.localhost", "[::1]:1", "192.0.2.1", "KMS.internal.:80"};
	static const char *const unknown[] = {
	    "page.example", "kms.internal.page.example", "127.0.0.1.page.example", "notlocalhost"};

	for (size_t i = 0; i < ARRAY_LENGTH(known); i++)
		ck_assert_msg(get("/metrics", "Host", known[i]) == 200, "%s", known[i]);
	for (size_t i = 0; i < ARRAY_LENGTH(unknown); i++)
		ck_assert_msg(get("/metrics", "Host", unknown[i]) == 403, "%s", unknown[i]);
	/*
	 * If the server has no secret key, it can't verify the Authorization header, so the header
	 * must not bypass the Host check.
	 */
	set_header("Authorization", ALGORITHM CREDENTIAL SIGNED_HEADERS SIGNATURE);
	ck_assert_uint_eq(submit(), 403);
	ck_assert_uint_eq(get("/health", "Host", "page.example"), 200);
}
END_TEST

static unsigned get_page(const char *token, const char *header, const char *value)
{
	begin_request("GET", "/");
	add_field(&request.query, "token", token);
	set_header(header, value);
	return submit();
}

START_TEST(status_page_requires_its_token_and_the_same_origin)
{
	ck_assert_uint_eq(get_page(TOKEN, "Origin", "http://localhost:4577"), 200);
	ck_assert(answer.is_page);
	ck_assert_uint_eq(get_page(TOKEN, "Origin", "http://localhost:80"), 403);
	ck_assert_uint_eq(get_page(TOKEN, "Host", "page.example"), 403);
	ck_assert_uint_eq(get_page("0123456789abcdeF", "Origin", NULL), 403);
	ck_assert_uint_eq(get_page("", "Origin", NULL), 403);
	ck_assert_uint_eq(get("/", "Accept", "text/html"), 403);
	rules.page_token = NULL;
	ck_assert_uint_eq(get_page(TOKEN, "Origin", NULL), 403);
}
END_TEST

START_TEST(status_page_returns_304_until_something_changes)
{
	const struct create_cluster_request cluster = request_of("hsm2m.medium", "FIPS");
	char etag[sizeof(answer.etag)], id[RESOURCE_ID_MAX + 1];

	ck_assert_uint_eq(get_page(TOKEN, "If-None-Match", NULL), 200);
	memcpy(etag, answer.etag, sizeof(etag));
	ck_assert_uint_eq(get_page(TOKEN, "If-None-Match", etag), 304);
	create_cluster(&cluster, id);
	ck_assert_uint_eq(get_page(TOKEN, "If-None-Match", etag), 200);
	ck_assert_ptr_nonnull(strstr(bytes_text(&answer.body), id));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("server-routes");
	TCase *tests = tcase_create("server-routes");

	tcase_add_checked_fixture(tests, setup, teardown);
	tcase_add_test(tests, api_call_is_routed_to_its_service);
	tcase_add_test(tests, malformed_api_requests_are_rejected);
	tcase_add_test(tests, body_must_be_one_valid_json_object);
	tcase_add_test(tests, with_a_secret_only_the_health_check_needs_no_signature);
	tcase_add_test(tests, signatures_are_checked_against_the_system_clock);
	tcase_add_test(tests, cross_origin_requests_are_rejected);
	tcase_add_test(tests, metrics_require_an_allowed_host_header);
	tcase_add_test(tests, status_page_requires_its_token_and_the_same_origin);
	tcase_add_test(tests, status_page_returns_304_until_something_changes);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
