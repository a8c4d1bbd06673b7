/* Tests the limits on an HSM's users, trust anchors, and certificates. */
#include "partition/private.h"
#include "mtls-certificates.h"
#include "quorum-fixture.h"

/* A time at which the certificates are valid. */
#define IN_2030 INT64_C(1893456000)

/* Replaces the HSM's users with an admin and 'count' - 1 crypto users. */
static int fill_users(size_t count)
{
	struct user_row *users = calloc(count, sizeof(*users));
	int rc;

	ck_assert_ptr_nonnull(users);
	for (size_t i = 0; i < count; i++) {
		(void)snprintf(users[i].name, sizeof(users[i].name), "user%zu", i);
		users[i].role = i == 0 ? ROLE_ADMIN : ROLE_CRYPTO_USER;
		users[i].verifier = verifier(9);
	}
	rc = partition_fill_users(&hsm, users, count, &err);
	free(users);
	return rc;
}

/* Returns the number of users that fit on the HSM in addition to the appliance user. */
static size_t user_capacity(void)
{
	return hsm_limits(hsm.row.type)->users - 1;
}

static void setup_hsm1(void)
{
	setup();
	set_date(IN_2030);
	other_hsm(HSM_TYPE_HSM1_MEDIUM, CLUSTER_MODE_FIPS);
}

START_TEST(an_inventory_can_have_as_many_users_as_an_admin_can_create)
{
	const struct password_verifier password = verifier(9);

	succeed(fill_users(user_capacity() - 1));
	partition_session_done(&admin);
	login("user0", ROLE_ADMIN, &admin);
	make_user("last", ROLE_CRYPTO_USER);
	refuse(
	    partition_user_create(&hsm, &admin, "extra", ROLE_CRYPTO_USER, &password, NULL, &err),
	    ERR_USER_LIMIT);

	succeed(fill_users(user_capacity()));
	refuse(fill_users(user_capacity() + 1), ERR_USER_LIMIT);
}
END_TEST

START_TEST(hsm1_has_no_certificates_or_trust_anchors)
{
	struct certificate *certificates = NULL;
	size_t count = 0;

	refuse(partition_certificate_list(&hsm, &certificates, &count, &err), ERR_POLICY);
	refuse(partition_fill_anchor(&hsm, 1, p384_root, &err), ERR_POLICY);
	other_hsm(HSM_TYPE_HSM2M_MEDIUM, CLUSTER_MODE_FIPS);
	succeed(partition_certificate_list(&hsm, &certificates, &count, &err));
	succeed(partition_fill_anchor(&hsm, 1, p384_root, &err));
	free(certificates);
}
END_TEST

START_TEST(trust_anchors_from_an_inventory_must_differ)
{
	other_hsm(HSM_TYPE_HSM2M_MEDIUM, CLUSTER_MODE_FIPS);
	succeed(partition_fill_anchor(&hsm, 1, p384_root, &err));
	refuse(partition_fill_anchor(&hsm, 2, p384_root, &err), ERR_MTLS_EXISTS);
	refuse(partition_fill_anchor(&hsm, 1, p521_root, &err), ERR_MTLS_LIMIT);
	succeed(partition_fill_anchor(&hsm, 2, p521_root, &err));
}
END_TEST

START_TEST(registering_a_signing_key_requires_a_login)
{
	static const struct partition_session nobody;

	refuse(partition_account_may_register(&hsm, &nobody, "alice", ROLE_CRYPTO_USER, &err),
	    ERR_USER_REQUIRED);
	succeed(partition_account_may_register(&hsm, &alice, "alice", ROLE_CRYPTO_USER, &err));
}
END_TEST

START_TEST(a_signing_key_must_have_2048_bits)
{
	static const unsigned char digest[CRYPTO_SHA256_LEN];
	const struct sign_parameters rsa = {SIGN_RSA_PKCS, SIGN_DATA_HASH, HASH_SHA256};
	struct secret private_key = SECRET_INIT;
	struct bytes spki = BYTES_INIT, proof = BYTES_INIT;

	succeed(crypto_generate(RSA_SPEC(2304, 65537), &private_key, &spki, &err));
	succeed(crypto_sign(&rsa, &private_key, digest, sizeof(digest), &proof, &err));
	refuse(partition_user_register(&hsm, &alice, spki.data, spki.len, digest, &proof, &err),
	    ERR_PUBLIC_KEY_KIND);
	register_key(&alice, ALICE_KEY);
	secret_done(&private_key);
	bytes_done(&spki);
	bytes_done(&proof);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("partition-user-limits");
	TCase *tests = tcase_create("tests");

	tcase_add_checked_fixture(tests, setup_hsm1, teardown);
	tcase_add_test(tests, an_inventory_can_have_as_many_users_as_an_admin_can_create);
	tcase_add_test(tests, hsm1_has_no_certificates_or_trust_anchors);
	tcase_add_test(tests, trust_anchors_from_an_inventory_must_differ);
	tcase_add_test(tests, registering_a_signing_key_requires_a_login);
	tcase_add_test(tests, a_signing_key_must_have_2048_bits);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
