/*
 * Tests the rules that protect a key from being used or exported. Each test pairs a rejected
 * request with one that differs only in the rule under test, and succeeds.
 */
#include "partition/private.h"
#include "judges.h"
#include "partition-fixture.h"

enum { AES_KEY = 100, OTHER_KEY = 110, PUBLIC_KEY = 200, PRIVATE_KEY = 201 };

static const struct partition_session nobody;
static const char *const all_uses[] = {
    "encrypt=true", "sign=true", "derive=true", "wrap=true", "unwrap=true", NULL};
static const struct wrap_parameters zero_pad = {.mechanism = WRAP_AES_ZERO_PAD};

static void setup_keys(void)
{
	static const char *const private_uses[] = {"sign=true", "derive=true", NULL};

	setup();
	make_secret(&alice, KEY_AES, 32, AES_KEY, all_uses);
	make_ec(&alice, CURVE_SECP256R1, PUBLIC_KEY, NULL, private_uses);
}

static int use_cipher(const struct partition_session *who, uint64_t handle)
{
	struct key_use *use = NULL;
	int rc =
	    partition_use_cipher(&hsm, who, CIPHER_AES_ECB, KEY_TO_ENCRYPT, handle, &use, &err);

	key_use_free(use);
	return rc;
}

static int use_to_sign(const struct partition_session *who, uint64_t handle)
{
	const struct sign_parameters ecdsa = {.mechanism = SIGN_ECDSA, .hash = HASH_SHA256};
	struct key_use *use = NULL;
	unsigned strength = 0;
	int rc =
	    partition_use(&hsm, who, &ecdsa, false, KEY_TO_SIGN, handle, &use, &strength, &err);

	key_use_free(use);
	return rc;
}

static int derive(const struct partition_session *who, const struct derive_parameters *parameters,
    uint64_t handle)
{
	struct secret material = SECRET_INIT;
	int rc = partition_derive(&hsm, who, parameters, handle, 16, &material, NULL, &err);

	ck_assert_uint_eq(material.len, rc == 0 ? 16 : 0);
	secret_done(&material);
	return rc;
}

static int derive_with_cmac(const struct partition_session *who, uint64_t handle)
{
	const struct derive_parameters counter = {
	    .mechanism = DERIVE_COUNTER, .prf = CIPHER_AES_CMAC, .counter_bits = 32};

	return derive(who, &counter, handle);
}

static int derive_with_ecdh(const struct partition_session *who, uint64_t handle)
{
	struct key_object peer = load(&alice, PUBLIC_KEY);
	const struct derive_parameters ecdh = {.mechanism = DERIVE_ECDH,
	    .point = peer.view.ec_point.data,
	    .point_len = peer.view.ec_point.len};
	int rc = derive(who, &ecdh, handle);

	key_object_done(&peer);
	return rc;
}

static int extract(const struct partition_session *who, uint64_t handle)
{
	struct secret material = SECRET_INIT;
	int rc = partition_extract(&hsm, who, handle, &material, &err);

	ck_assert_int_eq(material.len > 0, rc == 0);
	secret_done(&material);
	return rc;
}

/* Unwraps data that alice has wrapped with AES_KEY. */
static int unwrap(const struct partition_session *who, uint64_t handle)
{
	const struct wrap_approvals none = {NULL, NULL};
	struct wrapped_key wrapped = WRAPPED_KEY_INIT;
	struct secret material = SECRET_INIT;
	int rc;

	succeed(partition_wrap(&hsm, &alice, &zero_pad, AES_KEY, AES_KEY, &none, &wrapped, &err));
	rc = partition_unwrap(&hsm, who, &zero_pad, handle, KEY_AES, KEY_CLASS_SECRET,
	    wrapped.data.data, wrapped.data.len, NULL, &material, NULL, &err);
	wrapped_key_done(&wrapped);
	secret_done(&material);
	return rc;
}

/* Wraps 16 bytes of data. With 'unwraps', unwraps data that AES_KEY has wrapped instead. */
static int transform_data(const struct partition_session *who, uint64_t handle, bool unwraps)
{
	const struct data_wrapping wrapping = {.unwraps = unwraps, .handle = handle};
	const struct data_wrapping first = {.handle = AES_KEY};
	struct secret data = SECRET_INIT, wrapped = SECRET_INIT, out = SECRET_INIT;
	int rc;

	ck_assert_int_eq(secret_set_text(&data, "0123456789abcdef"), 0);
	if (unwraps)
		succeed(partition_wrap_data(&hsm, &alice, &first, &data, &wrapped, &err));
	rc = partition_wrap_data(&hsm, who, &wrapping, unwraps ? &wrapped : &data, &out, &err);
	secret_done(&data);
	secret_done(&wrapped);
	secret_done(&out);
	return rc;
}

static int wrap_data(const struct partition_session *who, uint64_t handle)
{
	return transform_data(who, handle, false);
}

static const struct {
	int (*run)(const struct partition_session *who, uint64_t handle);
	uint64_t handle;
	enum error_code without_login;
} operations[] = {
    {use_cipher, AES_KEY, ERR_CRYPTO_USER_REQUIRED},
    {use_to_sign, PRIVATE_KEY, ERR_CRYPTO_USER_REQUIRED},
    {derive_with_cmac, AES_KEY, ERR_CRYPTO_USER_REQUIRED},
    {derive_with_ecdh, PRIVATE_KEY, ERR_CRYPTO_USER_REQUIRED},
    {extract, AES_KEY, ERR_CRYPTO_USER_REQUIRED},
    {wrap_data, AES_KEY, ERR_KEY_NOT_SINGLE},
    {unwrap, AES_KEY, ERR_CRYPTO_USER_REQUIRED},
};

START_TEST(only_a_crypto_user_with_access_can_use_a_key)
{
	refuse(operations[_i].run(&nobody, operations[_i].handle), operations[_i].without_login);
	refuse(operations[_i].run(&admin, operations[_i].handle), ERR_CRYPTO_USER_REQUIRED);
	refuse(operations[_i].run(&bob, operations[_i].handle), ERR_KEY_NOT_SINGLE);
	succeed(operations[_i].run(&alice, operations[_i].handle));
}
END_TEST

START_TEST(a_key_with_a_quorum_needs_approval)
{
	struct key_object key = load(&alice, operations[_i].handle);

	succeed(key_object_add_sharee(&key, "bob", &err));
	key.view.manage_quorum = key.view.use_quorum = 2;
	insert(&alice, &key, OTHER_KEY);
	refuse(operations[_i].run(&alice, OTHER_KEY), ERR_QUORUM_FAILED);
	succeed(operations[_i].run(&alice, operations[_i].handle));
}
END_TEST

/*
 * The operations check the caller's role and the key's visibility first, which hides their calls
 * to partition_permit_key(). This test calls that function directly.
 */
static const enum permission key_permissions[] = {
    PERMIT_SIGN, PERMIT_VERIFY, PERMIT_KEY_UNWRAP_WITH, PERMIT_KEY_WRAP_UNDER};

START_TEST(a_permission_requires_owning_or_sharing_the_key)
{
	const enum permission permission = key_permissions[_i];
	struct key_object key = load(&alice, AES_KEY);

	succeed(partition_permit_key(&hsm, &alice, permission, &key, &err));
	refuse(
	    partition_permit_key(&hsm, &admin, permission, &key, &err), ERR_CRYPTO_USER_REQUIRED);
	refuse(partition_permit_key(&hsm, &bob, permission, &key, &err), ERR_KEY_NOT_SINGLE);
	succeed(key_object_add_sharee(&key, "bob", &err));
	succeed(partition_permit_key(&hsm, &bob, permission, &key, &err));
	key_object_done(&key);
}
END_TEST

START_TEST(derivation_requires_the_right_key_type)
{
	static const char *const derives[] = {"derive=true", NULL};

	make_secret(&alice, KEY_GENERIC_SECRET, 32, OTHER_KEY, derives);
	refuse(derive_with_cmac(&alice, OTHER_KEY), ERR_KEY_TYPE_MISMATCH);
	refuse(derive_with_cmac(&alice, PRIVATE_KEY), ERR_KEY_TYPE_MISMATCH);
	refuse(derive_with_ecdh(&alice, AES_KEY), ERR_KEY_TYPE_MISMATCH);
	refuse(derive_with_ecdh(&alice, PUBLIC_KEY), ERR_KEY_TYPE_MISMATCH);
	succeed(derive_with_cmac(&alice, AES_KEY));
	succeed(derive_with_ecdh(&alice, PRIVATE_KEY));

	hsm.row.mode = CLUSTER_MODE_NON_FIPS;
	make_ec(&alice, CURVE_ED25519, 300, NULL, derives);
	refuse(derive_with_ecdh(&alice, 301), ERR_KEY_TYPE_MISMATCH);
}
END_TEST

static const struct {
	int (*run)(const struct partition_session *who, uint64_t handle);
	uint64_t handle;
	const char *attribute;
	enum error_code error;
} restrictions[] = {
    {use_cipher, AES_KEY, "encrypt=false", ERR_KEY_NOT_PERMITTED},
    {use_to_sign, PRIVATE_KEY, "sign=false", ERR_KEY_NOT_PERMITTED},
    {derive_with_cmac, AES_KEY, "derive=false", ERR_KEY_NOT_PERMITTED},
    {wrap_data, AES_KEY, "wrap=false", ERR_KEY_NOT_PERMITTED},
    {unwrap, AES_KEY, "unwrap=false", ERR_KEY_NOT_PERMITTED},
    {extract, AES_KEY, "extractable=false", ERR_KEY_NOT_EXTRACTABLE},
    {extract, AES_KEY, "wrap-with-trusted=true", ERR_WRAP_TRUSTED},
};

START_TEST(an_attribute_forbids_an_operation)
{
	succeed(restrictions[_i].run(&alice, restrictions[_i].handle));
	succeed(set_one(&alice, restrictions[_i].handle, restrictions[_i].attribute));
	refuse(restrictions[_i].run(&alice, restrictions[_i].handle), restrictions[_i].error);
}
END_TEST

START_TEST(only_the_owner_can_export_a_key_in_plaintext)
{
	succeed(partition_key_share(&hsm, &alice, AES_KEY, "bob", ROLE_CRYPTO_USER, NULL, &err));
	refuse(extract(&bob, AES_KEY), ERR_KEY_NOT_OWNER);
	succeed(extract(&alice, AES_KEY));
}
END_TEST

START_TEST(wrapping_data_requires_an_aes_key)
{
	refuse(wrap_data(&alice, PUBLIC_KEY), ERR_KEY_TYPE_MISMATCH);
	succeed(wrap_data(&alice, AES_KEY));
}
END_TEST

START_TEST(unwrapping_data_requires_the_unwrap_attribute)
{
	succeed(transform_data(&alice, AES_KEY, true));
	succeed(set_one(&alice, AES_KEY, "unwrap=false"));
	refuse(transform_data(&alice, AES_KEY, true), ERR_KEY_NOT_PERMITTED);
}
END_TEST

/* Unwrapping a wrapped key as data would reveal a 'wrap-with-trusted' key in plaintext. */
START_TEST(a_trusted_key_unwraps_data_only_if_it_can_decrypt)
{
	succeed(set_one(&alice, AES_KEY, "decrypt=false"));
	succeed(transform_data(&alice, AES_KEY, true));
	succeed(set_one(&admin, AES_KEY, "trusted=true"));
	refuse(transform_data(&alice, AES_KEY, true), ERR_KEY_NOT_PERMITTED);
	succeed(set_one(&alice, AES_KEY, "decrypt=true"));
	succeed(transform_data(&alice, AES_KEY, true));
}
END_TEST

START_TEST(a_planned_wrap_follows_the_policy_and_the_guesses)
{
	struct key_object key = load(&alice, AES_KEY);

	refuse(partition_check_wrap(&hsm, WRAP_RSA_PKCS, &key, false, &err), ERR_POLICY);
	succeed(partition_check_wrap(&hsm, WRAP_RSA_OAEP, &key, false, &err));
	key.view.flags |= UINT64_C(1) << ATTR_WRAP_WITH_TRUSTED;
	refuse(partition_check_wrap(&hsm, WRAP_RSA_OAEP, &key, false, &err), ERR_WRAP_TRUSTED);
	succeed(partition_check_wrap(&hsm, WRAP_RSA_OAEP, &key, true, &err));

	choose_alternative(GUESS_TRUSTED_RSA);
	refuse(partition_check_wrap(&hsm, WRAP_RSA_OAEP, &key, true, &err), ERR_WRAP_TRUSTED);
	succeed(partition_check_wrap(&hsm, WRAP_AES_ZERO_PAD, &key, true, &err));
	key.view.flags &= ~(UINT64_C(1) << ATTR_WRAP_WITH_TRUSTED);
	succeed(partition_check_wrap(&hsm, WRAP_RSA_OAEP, &key, true, &err));
	guess_choose(GUESS_COUNT);
	leniency_set_judge(LENIENCY_NO_JUDGE);
	key_object_done(&key);
}
END_TEST

START_TEST(listing_keys_requires_a_login)
{
	const struct key_filter all = KEY_FILTER_INIT;
	struct key_ref *refs = NULL;
	size_t count = 0;

	refuse(partition_key_find(&hsm, &nobody, &all, &refs, &count, &err), ERR_USER_REQUIRED);
	succeed(partition_key_find(&hsm, &admin, &all, &refs, &count, &err));
	ck_assert_uint_eq(count, 3);
	free(refs);
}
END_TEST

START_TEST(an_admin_cannot_export_a_public_key)
{
	struct key_object key;

	refuse(partition_key_load_public(&hsm, &admin, PUBLIC_KEY, &key, &err),
	    ERR_CRYPTO_USER_REQUIRED);
	succeed(partition_key_load_public(&hsm, &bob, PUBLIC_KEY, &key, &err));
	key_object_done(&key);
}
END_TEST

START_TEST(hsm1_cannot_set_derive_on_an_rsa_key)
{
	other_hsm(HSM_TYPE_HSM1_MEDIUM, CLUSTER_MODE_FIPS);
	make_rsa(&alice, PUBLIC_KEY, NULL, NULL);
	make_aes(&alice, AES_KEY, false);
	refuse(set_one(&alice, PRIVATE_KEY, "derive=true"), ERR_ATTRIBUTE_VALUE);
	succeed(set_one(&alice, AES_KEY, "derive=true"));
}
END_TEST

START_TEST(under_the_alternative_an_rsa_key_cannot_be_trusted)
{
	static const char *const wraps[] = {"wrap=true", NULL};

	make_rsa(&alice, OTHER_KEY, wraps, NULL);
	choose_alternative(GUESS_TRUSTED_RSA);
	refuse(set_one(&admin, OTHER_KEY, "trusted=true"), ERR_ATTRIBUTE_VALUE);
	guess_choose(GUESS_COUNT);
	succeed(set_one(&admin, OTHER_KEY, "trusted=true"));
}
END_TEST

static int use_3des(enum key_purpose purpose)
{
	struct key_use *use = NULL;
	int rc =
	    partition_use_cipher(&hsm, &alice, CIPHER_DES3_CBC, purpose, OTHER_KEY, &use, &err);

	key_use_free(use);
	return rc;
}

START_TEST(strict_mode_rejects_3des_encryption_in_fips_mode)
{
	static const char *const uses[] = {"encrypt=true", "decrypt=true", NULL};

	other_hsm(HSM_TYPE_HSM1_MEDIUM, CLUSTER_MODE_FIPS);
	make_secret(&alice, KEY_DES3, 24, OTHER_KEY, uses);
	succeed(use_3des(KEY_TO_ENCRYPT));
	forbid(LENIENCY_DES3_IN_FIPS);
	refuse(use_3des(KEY_TO_ENCRYPT), ERR_POLICY);
	succeed(use_3des(KEY_TO_DECRYPT));
	make_secret(&alice, KEY_AES, 32, AES_KEY, uses);
	succeed(use_cipher(&alice, AES_KEY));
	other_hsm(HSM_TYPE_HSM2M_MEDIUM, CLUSTER_MODE_NON_FIPS);
	make_secret(&alice, KEY_DES3, 24, OTHER_KEY, uses);
	succeed(use_3des(KEY_TO_ENCRYPT));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("partition-key-protection");
	TCase *tests = tcase_create("tests");

	tcase_add_checked_fixture(tests, setup_keys, teardown);
	tcase_add_loop_test(
	    tests, only_a_crypto_user_with_access_can_use_a_key, 0, ARRAY_LENGTH(operations));
	tcase_add_loop_test(tests, a_key_with_a_quorum_needs_approval, 0, ARRAY_LENGTH(operations));
	tcase_add_loop_test(tests, a_permission_requires_owning_or_sharing_the_key, 0,
	    ARRAY_LENGTH(key_permissions));
	tcase_add_test(tests, derivation_requires_the_right_key_type);
	tcase_add_loop_test(
	    tests, an_attribute_forbids_an_operation, 0, ARRAY_LENGTH(restrictions));
	tcase_add_test(tests, only_the_owner_can_export_a_key_in_plaintext);
	tcase_add_test(tests, wrapping_data_requires_an_aes_key);
	tcase_add_test(tests, unwrapping_data_requires_the_unwrap_attribute);
	tcase_add_test(tests, a_trusted_key_unwraps_data_only_if_it_can_decrypt);
	tcase_add_test(tests, a_planned_wrap_follows_the_policy_and_the_guesses);
	tcase_add_test(tests, listing_keys_requires_a_login);
	tcase_add_test(tests, an_admin_cannot_export_a_public_key);
	tcase_add_test(tests, hsm1_cannot_set_derive_on_an_rsa_key);
	tcase_add_test(tests, under_the_alternative_an_rsa_key_cannot_be_trusted);
	tcase_add_test(tests, strict_mode_rejects_3des_encryption_in_fips_mode);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
