/* Tests the quorum tokens of Client SDK 3, which an HSM stores until they are used. */
#include "partition/private.h"
#include "partition/quorum/held-token.h"
#include "quorum-fixture.h"

static const struct partition_session nobody;
/* Refers to the admin's token for the 'user' service, which needs two approvals. */
static struct quorum_approval approval;
static struct held_token_row row;

static void setup_token(void)
{
	setup_quorum();
	succeed(set_value(&admin, QUORUM_USER, 2));
	row = (struct held_token_row){.token = {.service = QUORUM_USER, .username = "admin"}};
	succeed(partition_held_get(&hsm, &admin, &row, &err));
	approval = (struct quorum_approval){.data = BYTES_INIT, .is_held = true};
	bytes_append(&approval.data, row.token.record, TOKEN_RECORD_LEN);
}

static void teardown_token(void)
{
	approval_done(&approval);
	teardown_quorum();
}

static void submit_signature(const char *name, size_t signing_key)
{
	approve(&approval, name, ROLE_ADMIN, signing_key);
	succeed(partition_held_approve(&hsm, &admin, &approval, &err));
	drop_signatures(&approval);
}

static int create_user(const struct partition_session *who)
{
	const struct password_verifier password = verifier(9);

	return partition_user_create(
	    &hsm, who, "dave", ROLE_CRYPTO_USER, &password, &approval, &err);
}

static bool has_approved_token(const struct partition_session *who, enum quorum_service service)
{
	struct bytes records = BYTES_INIT;
	bool is_found;

	succeed(partition_held_choose(&hsm, who, service, 0, &records, &err));
	is_found = records.len == TOKEN_RECORD_LEN;
	bytes_done(&records);
	return is_found;
}

START_TEST(listing_tokens_requires_a_login)
{
	struct held_token_row *rows = NULL;
	size_t count = 0;

	refuse(partition_held_list(&hsm, &nobody, &rows, &count, &err), ERR_USER_REQUIRED);
	succeed(partition_held_list(&hsm, &alice, &rows, &count, &err));
	ck_assert_uint_eq(count, 1);
	free(rows);
}
END_TEST

START_TEST(a_token_needs_enough_different_approvers)
{
	submit_signature("admin", ADMIN_KEY);
	submit_signature("admin", ADMIN_KEY);
	ck_assert(!has_approved_token(&admin, QUORUM_USER));
	refuse(create_user(&admin), ERR_QUORUM_REQUIRED);
	submit_signature("carol", CAROL_KEY);
	ck_assert(has_approved_token(&admin, QUORUM_USER));
	succeed(create_user(&admin));
}
END_TEST

START_TEST(a_token_is_valid_only_for_its_user_and_service)
{
	submit_signature("admin", ADMIN_KEY);
	submit_signature("carol", CAROL_KEY);
	ck_assert(!has_approved_token(&carol, QUORUM_USER));
	refuse(create_user(&carol), ERR_QUORUM_REQUIRED);
	ck_assert(!has_approved_token(&admin, QUORUM_QUORUM));
	refuse(partition_held_check(&hsm, &admin, QUORUM_QUORUM, 0, &approval, &err),
	    ERR_QUORUM_REQUIRED);
	succeed(partition_held_check(&hsm, &admin, QUORUM_USER, 0, &approval, &err));
}
END_TEST

/* A crypto user can't generate a token for an admin service, so the test stores one directly. */
START_TEST(approving_a_token_checks_the_permission_again)
{
	approve_by_admins(&approval);
	succeed(partition_held_approve(&hsm, &admin, &approval, &err));
	succeed(store_held_token_remove(store, hsm.row.id, row.token.id, &err));
	(void)snprintf(row.token.username, sizeof(row.token.username), "alice");
	succeed(store_held_token_put(store, hsm.row.id, &row, &err));
	refuse(partition_held_approve(&hsm, &alice, &approval, &err), ERR_ADMIN_REQUIRED);
}
END_TEST

START_TEST(the_role_is_checked_before_the_quorum_value)
{
	refuse(partition_held_set_value(&hsm, &alice, QUORUM_QUORUM, 1, NULL, &err),
	    ERR_ADMIN_REQUIRED);
	refuse(
	    partition_held_set_value(&hsm, &admin, QUORUM_QUORUM, 1, NULL, &err), ERR_QUORUM_VALUE);
	succeed(partition_held_set_value(&hsm, &admin, QUORUM_QUORUM, 2, NULL, &err));
}
END_TEST

START_TEST(a_user_cannot_delete_the_token_of_another_user)
{
	const unsigned id = (unsigned)row.token.id;

	refuse(partition_held_delete(&hsm, &carol, id, &err), ERR_TOKEN_UNKNOWN);
	succeed(partition_held_delete(&hsm, &carol, 0, &err));
	succeed(partition_held_delete(&hsm, &admin, id, &err));
}
END_TEST

START_TEST(an_admin_token_does_not_approve_the_use_of_a_key)
{
	submit_signature("admin", ADMIN_KEY);
	submit_signature("carol", CAROL_KEY);
	refuse(partition_held_check(&hsm, &admin, QUORUM_KEY_USAGE, 0, &approval, &err),
	    ERR_QUORUM_FAILED);
}
END_TEST

START_TEST(a_full_table_has_room_only_after_its_oldest_token_expires)
{
	struct held_token_row copy = row;

	for (size_t i = 1; i < TOKENS_MAX; i++) {
		copy.token.id = 10000 + (int64_t)i;
		succeed(store_held_token_put(store, hsm.row.id, &copy, &err));
	}
	refuse(partition_held_get(&hsm, &admin, &row, &err), ERR_QUORUM_TOKEN_LIMIT);
	set_date(fixed.now / 1000000 + 3600);
	succeed(partition_held_get(&hsm, &admin, &row, &err));
}
END_TEST

START_TEST(deleting_a_token_requires_its_id)
{
	const unsigned id = (unsigned)row.token.id;

	refuse(partition_held_delete(&hsm, &admin, id + 1, &err), ERR_TOKEN_UNKNOWN);
	succeed(partition_held_delete(&hsm, &admin, id, &err));
}
END_TEST

START_TEST(a_token_is_valid_only_for_its_key_handle)
{
	submit_signature("admin", ADMIN_KEY);
	submit_signature("carol", CAROL_KEY);
	refuse(partition_held_check(&hsm, &admin, QUORUM_USER, 1, &approval, &err),
	    ERR_QUORUM_REQUIRED);
	succeed(partition_held_check(&hsm, &admin, QUORUM_USER, 0, &approval, &err));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("partition-quorum-held-token");
	TCase *tests = tcase_create("tests");

	tcase_add_checked_fixture(tests, setup_token, teardown_token);
	tcase_add_test(tests, listing_tokens_requires_a_login);
	tcase_add_test(tests, a_token_needs_enough_different_approvers);
	tcase_add_test(tests, a_token_is_valid_only_for_its_user_and_service);
	tcase_add_test(tests, approving_a_token_checks_the_permission_again);
	tcase_add_test(tests, the_role_is_checked_before_the_quorum_value);
	tcase_add_test(tests, a_user_cannot_delete_the_token_of_another_user);
	tcase_add_test(tests, an_admin_token_does_not_approve_the_use_of_a_key);
	tcase_add_test(tests, a_full_table_has_room_only_after_its_oldest_token_expires);
	tcase_add_test(tests, deleting_a_token_requires_its_id);
	tcase_add_test(tests, a_token_is_valid_only_for_its_key_handle);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
