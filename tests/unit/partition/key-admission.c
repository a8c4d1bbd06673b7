/*
 * Tests the checks on a key that is about to be added to an HSM, whether it was generated, is read
 * from an inventory, or is only planned.
 */
#include "partition/private.h"
#include "partition/rules/key-attributes.h"
#include "judges.h"
#include "partition-fixture.h"

enum { EXISTING_KEY = 100, NEW_KEY = 101 };

/* A valid key that the HSM doesn't have yet. */
static struct key_object key;

static void setup_key(void)
{
	setup();
	key = load(&alice, make_aes(&alice, EXISTING_KEY, false));
	key.view.reference = NEW_KEY;
}

static void teardown_key(void)
{
	key_object_done(&key);
	teardown();
}

static int add_by_login(void)
{
	return partition_key_insert(&hsm, &alice, &key, KEY_MADE_HERE, &err);
}

static int add_from_inventory(void)
{
	return partition_fill_key(&hsm, &key, &err);
}

static int (*const add_key[])(void) = {add_by_login, add_from_inventory};

START_TEST(the_key_size_must_be_valid)
{
	key.view.key_length_bytes = 17;
	refuse(add_key[_i](), ERR_KEY_SIZE);
	key.view.key_length_bytes = 16;
	succeed(add_key[_i]());
}
END_TEST

START_TEST(shared_users_must_exist)
{
	succeed(key_object_add_sharee(&key, "bob", &err));
	succeed(key_object_add_sharee(&key, "carol", &err));
	refuse(add_key[_i](), ERR_USER_UNKNOWN);
	key_object_remove_sharee(&key, "carol");
	succeed(add_key[_i]());
}
END_TEST

START_TEST(a_quorum_needs_enough_users)
{
	key.view.manage_quorum = key.view.use_quorum = 2;
	refuse(add_by_login(), ERR_QUORUM_VALUE);
	refuse(partition_check_remake(&hsm, &key.view, &err), ERR_QUORUM_VALUE);
	succeed(key_object_add_sharee(&key, "bob", &err));
	succeed(partition_check_remake(&hsm, &key.view, &err));
	succeed(add_by_login());
}
END_TEST

START_TEST(a_key_from_an_inventory_can_have_too_few_users_for_its_quorum)
{
	key.view.manage_quorum = QUORUM_MAX + 1;
	refuse(add_from_inventory(), ERR_QUORUM_VALUES_BOTH);
	key.view.use_quorum = 2;
	refuse(add_from_inventory(), ERR_QUORUM_VALUE);
	key.view.manage_quorum = QUORUM_MAX;
	succeed(add_from_inventory());
}
END_TEST

START_TEST(the_reference_must_be_unused)
{
	key.view.reference = EXISTING_KEY;
	refuse(add_key[_i](), ERR_KEY_EXISTS);
	key.view.reference = NEW_KEY;
	succeed(add_key[_i]());
}
END_TEST

START_TEST(the_hsm_must_have_room)
{
	/* Together with the existing key, bob's session keys leave room for one more key. */
	const struct key_counts session_keys = {.total = hsm_limits(hsm.row.type)->keys - 2};

	succeed(partition_session_room_set(&hsm, &bob, &session_keys, &err));
	succeed(add_key[_i]());
	key.view.reference++;
	refuse(add_key[_i](), ERR_KEY_LIMIT);
}
END_TEST

START_TEST(a_planned_replication_needs_room)
{
	struct partition_outlook outlook = {
	    .keys.total = hsm_limits(hsm.row.type)->keys, .is_free = true};

	refuse(partition_check_insertable(&hsm, &key, &outlook, &err), ERR_KEY_LIMIT);
	outlook.keys.total--;
	succeed(partition_check_insertable(&hsm, &key, &outlook, &err));
}
END_TEST

START_TEST(a_planned_replication_needs_an_unused_reference_or_the_same_key)
{
	struct partition_outlook outlook = {.is_free = false};

	key.view.reference = EXISTING_KEY;
	succeed(partition_check_insertable(&hsm, &key, &outlook, &err));
	succeed(key_rules_label(&key, "another key", &err));
	refuse(partition_check_insertable(&hsm, &key, &outlook, &err), ERR_KEY_EXISTS);
	outlook.is_free = true;
	succeed(partition_check_insertable(&hsm, &key, &outlook, &err));
}
END_TEST

static int prepare_secret(enum key_origin origin, enum key_type type)
{
	const struct key_kind kind = {{type, 24}, KEY_CLASS_SECRET, .is_complete = true};

	key_object_done(&key);
	return partition_key_prepare(
	    &hsm, &alice, origin, &kind, &(struct key_template){.label = "new"}, &key, &err);
}

/* FIPS mode has rejected new 3DES keys since 2024 (CloudHSM User Guide, compliance-dep-notif). */
START_TEST(strict_mode_rejects_generating_a_3des_key_in_fips_mode)
{
	other_hsm(HSM_TYPE_HSM1_MEDIUM, CLUSTER_MODE_FIPS);
	succeed(prepare_secret(KEY_GENERATED, KEY_DES3));
	forbid(LENIENCY_DES3_IN_FIPS);
	refuse(prepare_secret(KEY_GENERATED, KEY_DES3), ERR_POLICY);
	succeed(prepare_secret(KEY_UNWRAPPED, KEY_DES3));
	succeed(prepare_secret(KEY_GENERATED, KEY_AES));
}
END_TEST

START_TEST(a_user_cannot_add_a_key_for_another_user)
{
	refuse(partition_key_insert(&hsm, &bob, &key, KEY_MADE_HERE, &err), ERR_KEY_NOT_OWNER);
	succeed(add_by_login());
}
END_TEST

START_TEST(only_sdk3_can_generate_a_dsa_key)
{
	const struct key_kind dsa = {{KEY_DSA, 2048}, KEY_CLASS_PRIVATE, .is_complete = true};
	struct key_template template = {.label = "dsa"};
	struct key_object prepared;

	refuse(partition_key_prepare(&hsm, &alice, KEY_GENERATED, &dsa, &template, &prepared, &err),
	    ERR_KEY_TYPE_MISMATCH);
	ck_assert_ptr_nonnull(strstr(err.text, "Client SDK 3"));
	template.by_sdk3 = true;
	succeed(
	    partition_key_prepare(&hsm, &alice, KEY_GENERATED, &dsa, &template, &prepared, &err));
	key_object_done(&prepared);
}
END_TEST

START_TEST(a_unique_id_must_differ_from_the_ids_of_session_keys)
{
	key.view.flags &= ~(UINT64_C(1) << ATTR_TOKEN);
	key.view.id[0] = key.view.id[1] = 7;
	key.view.id_len = 2;
	succeed(add_by_login());
	key.view.reference++;
	key.wants_unique_id = true;
	refuse(partition_check_id(&hsm, &alice, &key, &err), ERR_KEY_ID_TAKEN);
	key.view.id_len = 1;
	succeed(partition_check_id(&hsm, &alice, &key, &err));
}
END_TEST

/* Only the two halves of a key pair, which have the same public key, can share a unique ID. */
static const struct {
	const char *existing_public_key, *new_public_key;
	enum key_class new_class;
	int result;
} shared_ids[] = {
    {"abc", "abc", KEY_CLASS_PUBLIC, 0},
    {"abc", "abc", KEY_CLASS_SECRET, ERR_KEY_ID_TAKEN},
    {"abc", "abd", KEY_CLASS_PUBLIC, ERR_KEY_ID_TAKEN},
    {"abc", "ab", KEY_CLASS_PUBLIC, ERR_KEY_ID_TAKEN},
    {"", "", KEY_CLASS_PUBLIC, ERR_KEY_ID_TAKEN},
};

START_TEST(only_the_halves_of_a_pair_can_share_a_unique_id)
{
	key.view.flags &= ~(UINT64_C(1) << ATTR_TOKEN);
	key.view.id_len = 1;
	bytes_append_text(&key.public_material, shared_ids[_i].existing_public_key);
	succeed(add_by_login());

	key.view.reference++;
	key.view.class = shared_ids[_i].new_class;
	key.wants_unique_id = true;
	bytes_done(&key.public_material);
	bytes_append_text(&key.public_material, shared_ids[_i].new_public_key);
	ck_assert_int_eq(partition_check_id(&hsm, &alice, &key, &err), shared_ids[_i].result);
}
END_TEST

/* A stray continuation byte isn't counted as a character, so only the limit in bytes rejects it. */
START_TEST(a_label_must_fit_its_buffer)
{
	struct bytes label = BYTES_INIT;

	for (size_t i = 0; i < KEY_LABEL_MAX; i++)
		bytes_append_text(&label, "\xf0\x9f\x94\x91");
	succeed(key_rules_label(&key, bytes_text(&label), &err));
	ck_assert_str_eq(key.view.label, bytes_text(&label));
	bytes_append_text(&label, "\x80");
	refuse(key_rules_label(&key, bytes_text(&label), &err), ERR_KEY_LABEL);
	bytes_done(&label);
}
END_TEST

START_TEST(only_a_clone_accepts_a_masked_object)
{
	struct bytes masked = BYTES_INIT;

	succeed(partition_mask(&hsm, &alice, EXISTING_KEY, &masked, &err));
	other_hsm(HSM_TYPE_HSM2M_MEDIUM, CLUSTER_MODE_FIPS);
	/* Two HSMs are clones if they have the same lineage. */
	hsm.row.lineage[sizeof(lineage) - 1] ^= 1U;
	refuse(partition_unmask(&hsm, &alice, &masked, NEW_KEY, &err), ERR_MASKED_OBJECT);
	hsm.row.lineage[sizeof(lineage) - 1] ^= 1U;
	succeed(partition_unmask(&hsm, &alice, &masked, NEW_KEY, &err));
	bytes_done(&masked);
}
END_TEST

START_TEST(hsm1_does_not_accept_a_replicated_rsa_key_that_can_derive)
{
	make_rsa(&alice, NEW_KEY, NULL, NULL);
	key_object_done(&key);
	key = load(&alice, NEW_KEY + 1);
	other_hsm(HSM_TYPE_HSM1_MEDIUM, CLUSTER_MODE_FIPS);
	key.view.flags |= UINT64_C(1) << ATTR_DERIVE;
	refuse(partition_insert_masked(&hsm, &alice, &key, &err), ERR_POLICY);
	key.view.flags &= ~(UINT64_C(1) << ATTR_DERIVE);
	succeed(partition_insert_masked(&hsm, &alice, &key, &err));
}
END_TEST

START_TEST(a_key_is_synchronized_only_to_an_hsm_that_has_its_shared_users)
{
	const struct password_verifier password = verifier(9);
	const struct partition source = hsm;
	size_t copied = 0;

	succeed(
	    partition_user_create(&hsm, &admin, "eve", ROLE_CRYPTO_USER, &password, NULL, &err));
	succeed(
	    partition_key_share(&hsm, &alice, EXISTING_KEY, "eve", ROLE_CRYPTO_USER, NULL, &err));
	other_hsm(HSM_TYPE_HSM2M_MEDIUM, CLUSTER_MODE_FIPS);
	succeed(partition_synchronise(&source, &hsm, &copied, &err));
	ck_assert_uint_eq(copied, 0);
	succeed(
	    partition_user_create(&hsm, &admin, "eve", ROLE_CRYPTO_USER, &password, NULL, &err));
	succeed(partition_synchronise(&source, &hsm, &copied, &err));
	ck_assert_uint_eq(copied, 1);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("partition-key-admission");
	TCase *tests = tcase_create("tests");

	tcase_add_checked_fixture(tests, setup_key, teardown_key);
	tcase_add_loop_test(tests, the_key_size_must_be_valid, 0, ARRAY_LENGTH(add_key));
	tcase_add_loop_test(tests, shared_users_must_exist, 0, ARRAY_LENGTH(add_key));
	tcase_add_test(tests, a_quorum_needs_enough_users);
	tcase_add_test(tests, a_key_from_an_inventory_can_have_too_few_users_for_its_quorum);
	tcase_add_loop_test(tests, the_reference_must_be_unused, 0, ARRAY_LENGTH(add_key));
	tcase_add_loop_test(tests, the_hsm_must_have_room, 0, ARRAY_LENGTH(add_key));
	tcase_add_test(tests, a_planned_replication_needs_room);
	tcase_add_test(tests, a_planned_replication_needs_an_unused_reference_or_the_same_key);
	tcase_add_test(tests, strict_mode_rejects_generating_a_3des_key_in_fips_mode);
	tcase_add_test(tests, a_user_cannot_add_a_key_for_another_user);
	tcase_add_test(tests, only_sdk3_can_generate_a_dsa_key);
	tcase_add_test(tests, a_unique_id_must_differ_from_the_ids_of_session_keys);
	tcase_add_loop_test(
	    tests, only_the_halves_of_a_pair_can_share_a_unique_id, 0, ARRAY_LENGTH(shared_ids));
	tcase_add_test(tests, a_label_must_fit_its_buffer);
	tcase_add_test(tests, only_a_clone_accepts_a_masked_object);
	tcase_add_test(tests, hsm1_does_not_accept_a_replicated_rsa_key_that_can_derive);
	tcase_add_test(tests, a_key_is_synchronized_only_to_an_hsm_that_has_its_shared_users);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
