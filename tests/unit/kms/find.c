/* Tests looking up a KMS key by ID, ARN, or alias. */
#include "localhsm/resource.h"
#include "kms-fixture.h"

#define ARN(region, account) "arn:aws:kms:" region ":" account ":"

/*
 * Looks up a key by name and returns the error code. On success, asserts that the key is
 * 'expected'.
 */
static int find(
    const char *region, const char *name, enum kms_names names, const struct kms_key *expected)
{
	struct kms_key key;
	int rc = kms_key_find(store, region, name, names, &key, &err);

	if (rc == 0) {
		ck_assert_str_eq(key.id, expected->id);
		kms_key_done(&key);
	}
	return rc;
}

START_TEST(a_key_is_found_only_in_its_region)
{
	const struct kms_key key = add_symmetric_key();
	char arn[KMS_ARN_SIZE];
	const char *const names[] = {
	    key.id, arn, "alias/mine", ARN(REGION, ESTATE_ACCOUNT) "alias/mine"};

	kms_arn(&key, arn);
	succeed(kms_alias_create(store, "alias/mine", &key, &err));
	for (size_t i = 0; i < ARRAY_LENGTH(names); i++) {
		succeed(find(REGION, names[i], KMS_BY_ANY_NAME, &key));
		ck_assert_int_eq(
		    find(OTHER_REGION, names[i], KMS_BY_ANY_NAME, &key), ERR_API_NOT_FOUND);
	}
}
END_TEST

START_TEST(alias_is_rejected_where_a_key_id_is_required)
{
	const struct kms_key key = add_symmetric_key();

	succeed(kms_alias_create(store, "alias/mine", &key, &err));
	ck_assert_int_eq(find(REGION, "alias/mine", KMS_BY_ID, &key), ERR_KMS_ARN);
}
END_TEST

START_TEST(another_account_is_denied)
{
	const struct kms_key key = add_symmetric_key();
	char arn[KMS_ARN_SIZE];

	(void)snprintf(arn, sizeof(arn), ARN(REGION, "999999999999") "key/%s", key.id);
	ck_assert_int_eq(find(REGION, arn, KMS_BY_ID, &key), ERR_API_ACCESS_DENIED);
}
END_TEST

START_TEST(alias_update_requires_the_same_key_type_and_usage)
{
	const struct kms_key key = add_symmetric_key(), next = add_symmetric_key();
	const struct kms_key others[] = {
	    add_key((struct kms_key){.spec = KMS_RSA_2048, .origin = KMS_ORIGIN_EXTERNAL}, false),
	    add_key(
		(struct kms_key){.spec = KMS_HMAC_256, .usage = KMS_GENERATE_VERIFY_MAC}, false),
	};

	succeed(kms_alias_create(store, "alias/mine", &key, &err));
	ck_assert_int_eq(kms_alias_create(store, "alias/mine", &next, &err), ERR_KMS_EXISTS);
	for (size_t i = 0; i < ARRAY_LENGTH(others); i++)
		ck_assert_int_eq(kms_alias_update(store, "alias/mine", &others[i], &err),
		    ERR_API_INVALID_REQUEST);
	succeed(kms_alias_update(store, "alias/mine", &next, &err));
	succeed(find(REGION, "alias/mine", KMS_BY_ANY_NAME, &next));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("kms-find");
	TCase *tests = tcase_create("kms-find");

	tcase_add_checked_fixture(tests, open_kms, close_kms);
	tcase_add_test(tests, a_key_is_found_only_in_its_region);
	tcase_add_test(tests, alias_is_rejected_where_a_key_id_is_required);
	tcase_add_test(tests, another_account_is_denied);
	tcase_add_test(tests, alias_update_requires_the_same_key_type_and_usage);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
