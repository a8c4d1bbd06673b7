/*
 * Tests which error a request reports if some HSMs have the 'refuses' fault. If every HSM would
 * reject the request with the same error anyway, the fault isn't triggered.
 */
#include "client/private.h"
#include "fault-fixture.h"
#include "client-fixture.h"

#define HSMS 3

/* The possible responses of an HSM to a request that creates a user. */
#define ACCEPTS ERR_OK
#define HAS_USER ERR_USER_EXISTS
#define FORBIDS ERR_ADMIN_REQUIRED
#define READ_ONLY ERR_LIMITED_WRITE

enum hsm_condition { HEALTHY, FAULTY, FAULTY_AND_LOGGED_OUT };

static const struct {
	enum hsm_condition conditions[HSMS];
	enum error_code responses[HSMS];
	enum error_code reported;
	unsigned triggered; /* The number of HSMs on which the fault is triggered. */
} cases[] = {
    /* Every HSM that receives the request would reject it with the same error. */
    {{HEALTHY, FAULTY, FAULTY}, {HAS_USER, HAS_USER, HAS_USER}, HAS_USER, 0},
    {{HEALTHY, FAULTY, FAULTY}, {FORBIDS, FORBIDS, FORBIDS}, FORBIDS, 0},
    {{HEALTHY, FAULTY, FAULTY_AND_LOGGED_OUT}, {HAS_USER, HAS_USER, FORBIDS}, HAS_USER, 0},
    /* The faulty HSM would respond with the error that is reported anyway. */
    {{HEALTHY, HEALTHY, FAULTY}, {HAS_USER, FORBIDS, FORBIDS}, FORBIDS, 0},
    {{HEALTHY, HEALTHY, FAULTY}, {FORBIDS, READ_ONLY, FORBIDS}, FORBIDS, 0},
    /* A faulty HSM would respond differently. */
    {{HEALTHY, FAULTY, FAULTY}, {HAS_USER, HAS_USER, ACCEPTS}, ERR_HSM_REFUSED, 2},
    {{HEALTHY, HEALTHY, FAULTY}, {FORBIDS, FORBIDS, ACCEPTS}, FORBIDS, 1},
    /* A healthy HSM accepts the request, or there is no healthy HSM. */
    {{HEALTHY, HEALTHY, FAULTY}, {ACCEPTS, HAS_USER, HAS_USER}, ERR_HSM_REFUSED, 1},
    {{FAULTY, FAULTY, FAULTY}, {ACCEPTS, ACCEPTS, ACCEPTS}, ERR_HSM_REFUSED, 3},
    /* A failure of localhsm itself takes precedence over the fault. */
    {{HEALTHY, HEALTHY, FAULTY}, {HAS_USER, HAS_USER, ERR_MEMORY}, ERR_MEMORY, 1},
};

static int respond(struct hsm_link *link, void *context, struct error *error)
{
	const enum error_code *responses = context;
	const enum error_code response = responses[link - connection->links];

	return response == ACCEPTS ? 0 : error_raise(error, response);
}

START_TEST(a_fault_is_triggered_only_if_it_affects_the_request)
{
	enum error_code responses[HSMS];
	struct fan_out fan_out = {.each = respond, .context = responses, .absent = HAS_USER};

	memcpy(responses, cases[_i].responses, sizeof(responses));
	log_in("admin", ROLE_ADMIN);
	ck_assert_uint_eq(connection->n_links, HSMS);
	for (size_t i = 0; i < HSMS; i++) {
		struct hsm_link *link = &connection->links[i];

		if (cases[_i].conditions[i] != HEALTHY)
			succeed(estate_fault_set(estate, link->hsm.hsm_id, FAULT_REFUSES, &err));
		if (cases[_i].conditions[i] == FAULTY_AND_LOGGED_OUT) {
			partition_session_done(&link->session);
			link->login_tried = true;
		}
	}
	succeed(connection_request(connection, &err));
	ck_assert_int_eq(connection_fan_out(connection, &fan_out, &err), cases[_i].reported);
	ck_assert_uint_eq(fan_out.faulted, cases[_i].triggered);
}
END_TEST

static void setup_three_hsms(void)
{
	setup();
	create_hsm(first.cluster_id, "us-east-1a");
}

int main(void)
{
	Suite *suite = suite_create("client-request");
	TCase *tests = tcase_create("tests");

	add_fixtures(tests, prepare, setup_three_hsms);
	tcase_add_loop_test(
	    tests, a_fault_is_triggered_only_if_it_affects_the_request, 0, ARRAY_LENGTH(cases));
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
