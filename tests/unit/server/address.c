/* Tests parsing the addresses of the --listen option. These tests open no sockets. */
#include "localhsm/server.h"

#include "base/error.h"
#include "unit.h"

static struct error err;

static int add(struct server_addresses *addresses, const char *text)
{
	return server_addresses_add(addresses, text, SERVER_PORT, &err);
}

static void expect_url(struct server_address address, const char *expected)
{
	char url[SERVER_URL_SIZE];

	ck_assert_str_eq(server_address_url(&address, url), expected);
}

START_TEST(an_address_may_have_a_port)
{
	static const struct {
		const char *text, *url;
		bool is_loopback;
	} cases[] = {
	    {"127.0.0.2", "http://127.0.0.2:4577", true},
	    {"192.0.2.1:65535", "http://192.0.2.1:65535", false},
	    {"0.0.0.0:0", "http://0.0.0.0:0", false},
	    {"::1", "http://[::1]:4577", true},
	    {"[::1]:80", "http://[::1]:80", true},
	    {"2001:db8::80", "http://[2001:db8::80]:4577", false},
	    {"[::]", "http://[::]:4577", false},
	};

	for (size_t i = 0; i < ARRAY_LENGTH(cases); i++) {
		struct server_addresses addresses = {.count = 0};

		ck_assert_int_eq(add(&addresses, cases[i].text), 0);
		ck_assert_uint_eq(addresses.count, 1);
		expect_url(addresses.items[0], cases[i].url);
		ck_assert(server_address_is_loopback(addresses.items) == cases[i].is_loopback);
	}
}
END_TEST

START_TEST(malformed_addresses_are_rejected)
{
	static const char *const texts[] = {"", "kms.example", "127.1",
	    "127.0.0.1:", "127.0.0.1:65536", "127.0.0.1:-1", "127.0.0.1:80x", "[::1", "[::1]80",
	    "[1111:2222:3333:4444:5555:6666:7777:8888:9999:aaaa]"};
	struct server_addresses addresses = {.count = 0};

	for (size_t i = 0; i < ARRAY_LENGTH(texts); i++)
		ck_assert_msg(add(&addresses, texts[i]) == ERR_USAGE, "%s", texts[i]);
	ck_assert_uint_eq(addresses.count, 0);
}
END_TEST

START_TEST(localhost_expands_to_both_loopbacks_without_duplicates)
{
	struct server_addresses addresses = {.count = 0};

	ck_assert_int_eq(add(&addresses, "LocalHost:80"), 0);
	ck_assert_int_eq(add(&addresses, "127.0.0.1:80"), 0);
	ck_assert_uint_eq(addresses.count, 2);
	expect_url(addresses.items[0], "http://127.0.0.1:80");
	expect_url(addresses.items[1], "http://[::1]:80");
	ck_assert(!addresses.items[0].is_implied && addresses.items[1].is_implied);
}
END_TEST

START_TEST(a_wildcard_overlaps_other_addresses_of_its_port)
{
	static const struct {
		const char *first, *second;
		int rc;
	} cases[] = {
	    {"0.0.0.0", "127.0.0.1", ERR_USAGE},
	    {"localhost", "0.0.0.0", ERR_USAGE},
	    {"::", "::1", ERR_USAGE},
	    {"127.0.0.1", "::", ERR_USAGE},
	    {"0.0.0.0", "::", 0},
	    {"0.0.0.0", "::1", 0},
	    {"0.0.0.0", "127.0.0.1:80", 0},
	};

	for (size_t i = 0; i < ARRAY_LENGTH(cases); i++) {
		struct server_addresses addresses = {.count = 0};

		ck_assert_int_eq(add(&addresses, cases[i].first), 0);
		ck_assert_msg(add(&addresses, cases[i].second) == cases[i].rc, "case %zu", i);
	}
}
END_TEST

START_TEST(client_url_for_a_wildcard_uses_the_loopback_address)
{
	struct server_addresses addresses = {.count = 0};

	ck_assert_int_eq(add(&addresses, "[::]:80"), 0);
	ck_assert_int_eq(add(&addresses, "192.0.2.1"), 0);
	expect_url(server_address_for_client(&addresses.items[0]), "http://127.0.0.1:80");
	expect_url(server_address_for_client(&addresses.items[1]), "http://192.0.2.1:4577");
}
END_TEST

START_TEST(the_number_of_addresses_is_limited)
{
	struct server_addresses addresses = {.count = 0};

	for (uint16_t port = 1; port <= SERVER_ADDRESSES_MAX; port++)
		ck_assert_int_eq(server_addresses_add(&addresses, "::1", port, &err), 0);
	ck_assert_int_eq(add(&addresses, "::1"), ERR_USAGE);
	ck_assert_uint_eq(addresses.count, SERVER_ADDRESSES_MAX);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("server-address");
	TCase *tests = tcase_create("server-address");

	tcase_add_test(tests, an_address_may_have_a_port);
	tcase_add_test(tests, malformed_addresses_are_rejected);
	tcase_add_test(tests, localhost_expands_to_both_loopbacks_without_duplicates);
	tcase_add_test(tests, a_wildcard_overlaps_other_addresses_of_its_port);
	tcase_add_test(tests, client_url_for_a_wildcard_uses_the_loopback_address);
	tcase_add_test(tests, the_number_of_addresses_is_limited);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
