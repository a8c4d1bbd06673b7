/*
 * Tests rules about users, logins, and approvers that ordinary requests rarely reach. Each test
 * also makes a similar request that succeeds.
 */
#include "partition/private.h"
#include "judges.h"
#include "quorum-fixture.h"

static void enable_mfa(const char *name)
{
	struct user_row user = row_of(name);

	user.mfa = true;
	succeed(store_user_update(store, hsm.row.id, &user, &err));
}

/* Creates a user who has an MFA key, as Client SDK 3 does. */
static int create_with_mfa(const char *name, enum user_role role)
{
	const struct password_verifier password = verifier(9);
	struct bytes spki = public_key(BOB_KEY), signature;
	const struct mfa_request request = {&password, spki.data, spki.len, &signature, false};
	unsigned char challenge[MFA_CHALLENGE_LEN];
	int rc;

	succeed(partition_ask(&hsm, &admin, challenge, &err));
	signature = sign_digest(BOB_KEY, challenge);
	rc = partition_account_create(&hsm, &admin, name, role, &request, NULL, &err);
	bytes_done(&spki);
	bytes_done(&signature);
	return rc;
}

START_TEST(sdk3_allows_mfa_only_for_admins)
{
	refuse(create_with_mfa("dave", ROLE_CRYPTO_USER), ERR_MFA_ROLE);
	succeed(create_with_mfa("dave", ROLE_ADMIN));
}
END_TEST

START_TEST(sdk3_does_not_register_a_key_for_a_user_with_mfa)
{
	succeed(partition_account_may_register(&hsm, &admin, "admin", ROLE_ADMIN, &err));
	enable_mfa("admin");
	refuse(partition_account_may_register(&hsm, &admin, "admin", ROLE_ADMIN, &err),
	    ERR_REGISTRATION_MFA);
}
END_TEST

/* Checks a 2048-bit RSA public key of 'length' bytes, whose exponent has leading zeros. */
static int check_key_of_length(size_t length)
{
	struct bytes spki = public_key(ADMIN_KEY);
	/* The low bytes of the DER lengths of the exponent and the three structures around it. */
	const size_t offsets[] = {3, 22, 27, spki.len - 4};
	int rc;

	while (spki.len < length) {
		/* Insert a zero before the exponent, which is 65537. */
		spki.len -= 3;
		bytes_append(&spki, "\x00\x01\x00\x01", 4);
		for (size_t i = 0; i < ARRAY_LENGTH(offsets); i++)
			spki.data[offsets[i]]++;
	}
	rc = partition_check_user_key(spki.data, spki.len, &err);
	bytes_done(&spki);
	return rc;
}

START_TEST(a_signing_key_must_fit_its_buffer)
{
	succeed(check_key_of_length(USER_PUBLIC_KEY_MAX));
	refuse(check_key_of_length(USER_PUBLIC_KEY_MAX + 1), ERR_PUBLIC_KEY_KIND);
}
END_TEST

static int log_in_with(const char *name, enum user_role role, struct password_verifier password)
{
	struct partition_session session = {0};
	int rc = partition_login(&hsm, name, role, &password, NULL, &session, &err);

	partition_session_done(&session);
	return rc;
}

START_TEST(a_password_must_be_hashed_with_the_stored_cost)
{
	struct password_verifier password = verifier(9);

	succeed(log_in_with("bob", ROLE_CRYPTO_USER, password));
	password.cost *= 2;
	refuse(log_in_with("bob", ROLE_CRYPTO_USER, password), ERR_LOGIN_STALE);
}
END_TEST

START_TEST(mfa_is_required_even_if_the_password_is_checked_first)
{
	choose_alternative(GUESS_MFA_BEFORE_PASSWORD);
	succeed(log_in_with("carol", ROLE_ADMIN, verifier(9)));
	enable_mfa("carol");
	refuse(log_in_with("carol", ROLE_ADMIN, verifier(8)), ERR_CREDENTIALS);
	refuse(log_in_with("carol", ROLE_ADMIN, verifier(9)), ERR_MFA_REQUIRED);
}
END_TEST

START_TEST(deleting_the_first_admin_does_not_allow_another_activation)
{
	const struct password_verifier password = verifier(9);
	struct partition fresh;

	succeed(partition_create(store, hsm.row.type, hsm.row.mode, lineage, &fresh, &err));
	succeed(partition_activate(&fresh, &password, &err));
	succeed(store_user_remove(store, fresh.row.id, "admin", &err));
	refuse(partition_activate(&fresh, &password, &err), ERR_ALREADY_ACTIVATED);
}
END_TEST

START_TEST(copies_of_a_user_must_agree_on_mfa_and_quorum)
{
	const struct user_copy original = {.row = row_of("carol")};
	struct user_copy copy = original;

	ck_assert(partition_user_consistent(&original, &copy));
	copy.row.mfa = true;
	ck_assert(!partition_user_consistent(&original, &copy));
	copy = original;
	copy.row.quorum = false;
	ck_assert(!partition_user_consistent(&original, &copy));
}
END_TEST

START_TEST(an_approver_needs_a_registered_key_and_access_to_the_key)
{
	struct key_object key = load(&alice, make_aes(&alice, 100, false));
	const struct user_row stranger = row_of("bob");
	struct user_row owner = row_of("alice");

	ck_assert(partition_user_approves_key(&owner, &key));
	ck_assert(!partition_user_approves_key(&stranger, &key));
	owner.quorum = false;
	ck_assert(!partition_user_approves_key(&owner, &key));
	owner.quorum = true;
	owner.public_key_len = 0;
	ck_assert(!partition_user_approves_key(&owner, &key));
	key_object_done(&key);
}
END_TEST

static int create_with_approval(const char *name)
{
	const struct password_verifier password = verifier(9);
	struct quorum_approval approval = token_for(&admin, QUORUM_USER, 0);
	int rc;

	approve_by_admins(&approval);
	rc =
	    partition_user_create(&hsm, &admin, name, ROLE_CRYPTO_USER, &password, &approval, &err);
	approval_done(&approval);
	return rc;
}

START_TEST(under_the_alternative_a_locked_user_cannot_approve)
{
	struct user_row user = row_of("carol");

	user.failures = 100;
	succeed(store_user_update(store, hsm.row.id, &user, &err));
	succeed(set_value(&admin, QUORUM_USER, 2));
	succeed(create_with_approval("dave"));
	choose_alternative(GUESS_LOCKED_APPROVER);
	refuse(create_with_approval("eve"), ERR_QUORUM_SIGNATURE);
	ck_assert_ptr_nonnull(strstr(err.hint, "is locked"));
}
END_TEST

START_TEST(the_user_quorum_stays_within_the_quorum_for_changing_it)
{
	struct partition_session dave;

	make_user("dave", ROLE_ADMIN);
	login("dave", ROLE_ADMIN, &dave);
	register_key(&dave, BOB_KEY);
	partition_session_done(&dave);
	succeed(set_value(&admin, QUORUM_USER, 3));
	refuse(set_value(&admin, QUORUM_QUORUM, 2), ERR_QUORUM_VALUE);
	succeed(set_value(&admin, QUORUM_QUORUM, 3));
}
END_TEST

START_TEST(under_the_alternative_a_client_certificate_needs_a_trust_anchor)
{
	bool uses_mtls = false;

	succeed(partition_admit(&hsm, "certificate", &uses_mtls, &err));
	choose_alternative(GUESS_MTLS_WITHOUT_ANCHOR);
	refuse(partition_admit(&hsm, "certificate", &uses_mtls, &err), ERR_CERTIFICATE_INVALID);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("partition-user-rejections");
	TCase *tests = tcase_create("tests");

	tcase_add_checked_fixture(tests, setup_quorum, teardown_quorum);
	tcase_add_test(tests, sdk3_allows_mfa_only_for_admins);
	tcase_add_test(tests, sdk3_does_not_register_a_key_for_a_user_with_mfa);
	tcase_add_test(tests, a_signing_key_must_fit_its_buffer);
	tcase_add_test(tests, a_password_must_be_hashed_with_the_stored_cost);
	tcase_add_test(tests, mfa_is_required_even_if_the_password_is_checked_first);
	tcase_add_test(tests, deleting_the_first_admin_does_not_allow_another_activation);
	tcase_add_test(tests, copies_of_a_user_must_agree_on_mfa_and_quorum);
	tcase_add_test(tests, an_approver_needs_a_registered_key_and_access_to_the_key);
	tcase_add_test(tests, under_the_alternative_a_locked_user_cannot_approve);
	tcase_add_test(tests, the_user_quorum_stays_within_the_quorum_for_changing_it);
	tcase_add_test(tests, under_the_alternative_a_client_certificate_needs_a_trust_anchor);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
