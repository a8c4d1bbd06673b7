/*
 * Tests the audit log entries for quorum operations: setting quorum values, generating tokens, and
 * accepting or rejecting approvals.
 */
#include "audit-fixture.h"

/* Like next(), but also asserts that the audit row is for the given quorum service. */
static const struct audit_row *next_of(
    enum audit_opcode opcode, const char *username, enum quorum_service service)
{
	const struct audit_row *row = next(opcode, username);
	struct audit_quorum quorum = audit_quorum_unpack(row->public_handle);

	ck_assert(quorum.is_known);
	ck_assert_int_eq(quorum.service, service);
	return row;
}

static int create(const char *name, const struct quorum_approval *approval)
{
	struct password_verifier v = verifier(9);

	return partition_user_create(&hsm, &admin, name, ROLE_CRYPTO_USER, &v, approval, &err);
}

/*
 * Ends the transaction and writes the audit rows for rejected approvals, as the client does after
 * each request.
 */
static void write_refusals(void)
{
	succeed(store_commit(store, &err));
	succeed(partition_write_refusals(store, &err));
	succeed(store_begin(store, STORE_NO_FLUSH, &err));
}

static void next_refusal(const char *username, enum quorum_service service)
{
	ck_assert_int_eq(
	    next_of(AUDIT_APPROVE_TOKEN, username, service)->response, AUDIT_QUORUM_REFUSED);
}

START_TEST(quorum_value_is_logged_with_its_service)
{
	const struct audit_row *row;

	succeed(set_value(&admin, QUORUM_CLUSTER, 2));
	row = next_of(AUDIT_SET_M_VALUE, "admin", QUORUM_CLUSTER);
	ck_assert_uint_eq(audit_quorum_unpack(row->public_handle).value, 2);
	succeed(set_value(&admin, QUORUM_USER, QUORUM_OFF));
	row = next_of(AUDIT_SET_M_VALUE, "admin", QUORUM_USER);
	ck_assert_uint_eq(audit_quorum_unpack(row->public_handle).value, QUORUM_OFF);
	nothing_more();
}
END_TEST

START_TEST(rows_from_older_versions_have_an_unknown_service)
{
	const struct audit_quorum none = {.is_known = false};

	ck_assert(!audit_quorum_unpack(0).is_known);
	ck_assert(!audit_quorum_unpack(QUORUM_SERVICES + 1).is_known);
	ck_assert_uint_eq(audit_quorum_pack(&none), 0);
}
END_TEST

START_TEST(token_operations_and_approvers_are_logged)
{
	struct quorum_approval approval;
	unsigned char record[TOKEN_RECORD_LEN];

	succeed(set_value(&admin, QUORUM_USER, 2));
	approval = token_for(&admin, QUORUM_USER, 0);
	skip();
	approve_by_admins(&approval);
	succeed(create("erin", &approval));
	next_of(AUDIT_APPROVE_TOKEN, "admin", QUORUM_USER);
	ck_assert_int_eq(rows[at - 1].session, admin.login);
	next_of(AUDIT_APPROVE_TOKEN, "carol", QUORUM_USER);
	ck_assert_int_eq(rows[at - 1].session, admin.login);
	ck_assert_int_eq(rows[at - 1].role, ROLE_ADMIN);
	next(AUDIT_CREATE_USER, "erin");
	succeed(generate(&carol, QUORUM_USER, 0, record));
	next_of(AUDIT_GET_TOKEN, "carol", QUORUM_USER);
	succeed(partition_token_withdraw(&hsm, &carol, record, &err));
	nothing_more();
	succeed(partition_token_delete(&hsm, &carol, false, &err));
	next(AUDIT_DELETE_TOKEN, "carol");
	nothing_more();
	approval_done(&approval);
}
END_TEST

START_TEST(key_usage_token_is_logged_with_the_key_handle)
{
	unsigned char record[TOKEN_RECORD_LEN];

	make_aes(&alice, 100, false);
	skip();
	succeed(generate(&alice, QUORUM_KEY_USAGE, 100, record));
	ck_assert_uint_eq(next_of(AUDIT_GET_TOKEN, "alice", QUORUM_KEY_USAGE)->secret_handle, 100);
	nothing_more();
}
END_TEST

/*
 * If no quorum is required, a request succeeds even with invalid signatures. The audit log must not
 * name the claimed signers as approvers.
 */
START_TEST(invalid_or_repeated_signatures_are_not_logged_as_approvals)
{
	struct quorum_approval approval = token_for(&admin, QUORUM_USER, 0);

	skip();
	approve(&approval, "carol", ROLE_ADMIN, ADMIN_KEY);
	approve(&approval, "zoe", ROLE_ADMIN, ADMIN_KEY);
	succeed(create("erin", &approval));
	next_of(AUDIT_DELETE_TOKEN, "admin", QUORUM_USER);
	next(AUDIT_CREATE_USER, "erin");
	approval_done(&approval);
	approval = token_for(&admin, QUORUM_USER, 0);
	skip();
	approve(&approval, "carol", ROLE_ADMIN, CAROL_KEY);
	approve(&approval, "carol", ROLE_ADMIN, CAROL_KEY);
	succeed(create("frank", &approval));
	next_of(AUDIT_APPROVE_TOKEN, "carol", QUORUM_USER);
	next(AUDIT_CREATE_USER, "frank");
	nothing_more();
	approval_done(&approval);
}
END_TEST

START_TEST(approver_is_logged_even_if_the_request_deregisters_their_key)
{
	struct password_verifier v = verifier(9);
	const struct password_change change = {.verifier = &v, .deregister_quorum = true};
	struct quorum_approval approval;

	succeed(set_value(&admin, QUORUM_USER, 2));
	succeed(partition_logout(&hsm, &carol, &err));
	approval = token_for(&admin, QUORUM_USER, 0);
	skip();
	approve_by_admins(&approval);
	succeed(partition_user_change_password(
	    &hsm, &admin, "carol", ROLE_ADMIN, &change, &approval, &err));
	next_of(AUDIT_APPROVE_TOKEN, "admin", QUORUM_USER);
	next_of(AUDIT_APPROVE_TOKEN, "carol", QUORUM_USER);
	next(AUDIT_CHANGE_PSWD, "carol");
	nothing_more();
	approval_done(&approval);
}
END_TEST

/* The following tests cover the logging of rejected approvals. */

START_TEST(rejected_approval_is_logged_after_its_request)
{
	struct quorum_approval approval;
	size_t tokens;

	succeed(set_value(&admin, QUORUM_USER, 2));
	approval = token_for(&admin, QUORUM_USER, 0);
	tokens = count_tokens(&admin);
	skip();
	refuse(create("erin", &approval), ERR_QUORUM_NO_SIGNATURES);
	approve(&approval, "admin", ROLE_ADMIN, ADMIN_KEY);
	refuse(create("erin", &approval), ERR_QUORUM_TOO_FEW);
	approve(&approval, "carol", ROLE_ADMIN, ADMIN_KEY);
	refuse(create("erin", &approval), ERR_QUORUM_SIGNATURE);
	nothing_more();
	write_refusals();
	next_refusal("admin", QUORUM_USER);
	next_refusal("admin", QUORUM_USER);
	/* For an invalid signature, the audit row names the user who supposedly signed. */
	next_refusal("carol", QUORUM_USER);
	ck_assert_int_eq(rows[at - 1].role, ROLE_ADMIN);
	nothing_more();
	write_refusals();
	nothing_more();
	/* The rejected requests must not have consumed the token. */
	ck_assert_uint_eq(count_tokens(&admin), tokens);
	refuse(create("erin", NULL), ERR_QUORUM_REQUIRED);
	write_refusals();
	nothing_more();
	approval_done(&approval);
}
END_TEST

START_TEST(repeated_rejections_do_not_flood_the_log)
{
	struct quorum_approval approval;

	succeed(set_value(&admin, QUORUM_USER, 2));
	approval = token_for(&admin, QUORUM_USER, 0);
	approve(&approval, "admin", ROLE_ADMIN, ADMIN_KEY);
	skip();
	for (int i = 0; i < 3 * AUDIT_ALIKE_MAX; i++) {
		refuse(create("erin", &approval), ERR_QUORUM_TOO_FEW);
		if (i % 7 == 0)
			write_refusals();
	}
	write_refusals();
	for (int i = 0; i < AUDIT_ALIKE_MAX; i++)
		next_refusal("admin", QUORUM_USER);
	nothing_more();
	/* After a different event is logged, rejected approvals are logged again. */
	succeed(partition_token_delete(&hsm, &carol, false, &err));
	next(AUDIT_DELETE_TOKEN, "carol");
	refuse(create("erin", &approval), ERR_QUORUM_TOO_FEW);
	write_refusals();
	next_refusal("admin", QUORUM_USER);
	nothing_more();
	approval_done(&approval);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("audit-quorum");
	TCase *tests = tcase_create("tests");

	tcase_set_timeout(tests, 60);
	tcase_add_checked_fixture(tests, setup_log, teardown_log);
	tcase_add_test(tests, quorum_value_is_logged_with_its_service);
	tcase_add_test(tests, rows_from_older_versions_have_an_unknown_service);
	tcase_add_test(tests, token_operations_and_approvers_are_logged);
	tcase_add_test(tests, key_usage_token_is_logged_with_the_key_handle);
	tcase_add_test(tests, invalid_or_repeated_signatures_are_not_logged_as_approvals);
	tcase_add_test(tests, approver_is_logged_even_if_the_request_deregisters_their_key);
	tcase_add_test(tests, rejected_approval_is_logged_after_its_request);
	tcase_add_test(tests, repeated_rejections_do_not_flood_the_log);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
