/*
 * Tests the time-based changes to KMS keys: rotation, deletion, expiration of imported key
 * material, and completion of a replica's creation.
 */
#include "kms-fixture.h"

#define PERIOD 90

/* Reloads the key from the database. Returns false if the key has been deleted. */
static bool reload(struct kms_key *key)
{
	bool found = false;

	succeed(kms_key_at(store, key->number, key, &found, &err));
	return found;
}

static void expect_state(struct kms_key *key, enum kms_state state)
{
	ck_assert(reload(key));
	ck_assert_str_eq(kms_state_name(kms_state(key)), kms_state_name(state));
}

static size_t count_rotations(const struct kms_key *key)
{
	struct kms_material *materials = NULL;
	size_t count = 0;

	succeed(kms_material_list(store, key, &materials, &count, &err));
	kms_materials_free(materials, count);
	return count - 1;
}

static struct kms_key add_rotating_key(bool is_multi_region)
{
	const struct kms_key template = {.rotation_days = PERIOD,
	    .next_rotation = store_monotonic_now(store) + PERIOD * KMS_DAY};

	return add_key(template, is_multi_region);
}

static void set_disabled(struct kms_key *key, bool is_disabled)
{
	ck_assert(reload(key));
	key->is_disabled = is_disabled;
	succeed(kms_key_put(store, key, &err));
	pass_days(0);
}

static struct kms_key add_replica(const struct kms_key *primary)
{
	struct kms_key replica = {.region = OTHER_REGION};

	succeed(kms_replicate(store, primary, &replica, KMS_DAY, &err));
	return replica;
}

START_TEST(a_key_rotates_once_in_each_period)
{
	struct kms_key key = add_rotating_key(false);
	const struct kms_key before = key;

	pass_days(PERIOD - 1);
	ck_assert_uint_eq(count_rotations(&key), 0);
	pass_days(1);
	ck_assert_uint_eq(count_rotations(&key), 1);
	ck_assert(reload(&key));
	ck_assert_str_ne(key.material, before.material);
	pass_days(PERIOD + PERIOD);
	ck_assert_uint_eq(count_rotations(&key), 3);
}
END_TEST

START_TEST(a_disabled_key_does_not_rotate)
{
	struct kms_key key = add_rotating_key(false);
	const struct kms_key before = key;

	set_disabled(&key, true);
	pass_days(PERIOD + PERIOD);
	ck_assert_uint_eq(count_rotations(&key), 0);
	ck_assert(reload(&key));
	ck_assert_str_eq(key.material, before.material);
	ck_assert_uint_eq(key.rotation_days, PERIOD);
}
END_TEST

/* This test and the next one follow the AWS API reference for GetKeyRotationStatus. */
START_TEST(a_key_that_missed_rotations_rotates_once_when_it_is_enabled)
{
	struct kms_key key = add_rotating_key(false);

	set_disabled(&key, true);
	pass_days(3 * PERIOD + 10);
	set_disabled(&key, false);
	ck_assert_uint_eq(count_rotations(&key), 1);
	pass_days(PERIOD - 1);
	ck_assert_uint_eq(count_rotations(&key), 1);
	pass_days(1);
	ck_assert_uint_eq(count_rotations(&key), 2);
}
END_TEST

START_TEST(a_key_that_missed_no_rotation_keeps_its_schedule)
{
	struct kms_key key = add_rotating_key(false);

	set_disabled(&key, true);
	pass_days(PERIOD - 1);
	set_disabled(&key, false);
	ck_assert_uint_eq(count_rotations(&key), 0);
	pass_days(1);
	ck_assert_uint_eq(count_rotations(&key), 1);
}
END_TEST

START_TEST(a_key_that_is_pending_deletion_does_not_rotate)
{
	struct kms_key key = add_rotating_key(false);

	pass_days(PERIOD - 1);
	succeed(kms_schedule_deletion(store, &key, 7, &err));
	pass_days(6);
	ck_assert_uint_eq(count_rotations(&key), 0);
}
END_TEST

START_TEST(a_key_is_deleted_with_its_aliases_after_the_waiting_period)
{
	struct kms_key key = add_symmetric_key();
	struct kms_alias alias;

	succeed(kms_alias_create(store, "alias/old", &key, &err));
	succeed(kms_schedule_deletion(store, &key, 7, &err));
	pass_days(6);
	expect_state(&key, KMS_PENDING_DELETION);
	pass_days(1);
	ck_assert(!reload(&key));
	succeed(kms_alias_get(store, REGION, "alias/old", &alias, &err));
	ck_assert_int_eq(alias.number, 0);
}
END_TEST

START_TEST(imported_material_expires)
{
	struct kms_key key = add_key((struct kms_key){.origin = KMS_ORIGIN_EXTERNAL}, false);
	const struct kms_material template = {.expires = store_monotonic_now(store) + 2 * KMS_DAY};

	expect_state(&key, KMS_PENDING_IMPORT);
	succeed(kms_material_generate(store, &key, &template, &err));
	succeed(kms_key_put(store, &key, &err));
	pass_days(1);
	expect_state(&key, KMS_ENABLED);
	pass_days(1);
	expect_state(&key, KMS_PENDING_IMPORT);
}
END_TEST

START_TEST(a_replica_rotates_only_with_its_primary_key)
{
	struct kms_key primary = add_rotating_key(true), replica = add_replica(&primary);

	expect_state(&replica, KMS_CREATING);
	pass_days(PERIOD);
	expect_state(&replica, KMS_ENABLED);
	ck_assert(reload(&primary));
	ck_assert_str_eq(replica.material, primary.material);
	ck_assert_uint_eq(count_rotations(&replica), 1);
	set_disabled(&primary, true);
	pass_days(PERIOD);
	ck_assert_uint_eq(count_rotations(&replica), 1);
}
END_TEST

START_TEST(primary_waiting_period_starts_after_the_last_replica_is_deleted)
{
	struct kms_key primary = add_key((struct kms_key){0}, true),
		       replica = add_replica(&primary);

	succeed(kms_schedule_deletion(store, &primary, 7, &err));
	pass_days(30);
	expect_state(&primary, KMS_PENDING_REPLICA_DELETION);
	ck_assert(reload(&replica));
	succeed(kms_schedule_deletion(store, &replica, 10, &err));
	pass_days(16);
	ck_assert(!reload(&replica));
	expect_state(&primary, KMS_PENDING_DELETION);
	pass_days(1);
	ck_assert(!reload(&primary));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("kms-due");
	TCase *tests = tcase_create("kms-due");

	tcase_add_checked_fixture(tests, open_kms, close_kms);
	tcase_add_test(tests, a_key_rotates_once_in_each_period);
	tcase_add_test(tests, a_disabled_key_does_not_rotate);
	tcase_add_test(tests, a_key_that_missed_rotations_rotates_once_when_it_is_enabled);
	tcase_add_test(tests, a_key_that_missed_no_rotation_keeps_its_schedule);
	tcase_add_test(tests, a_key_that_is_pending_deletion_does_not_rotate);
	tcase_add_test(tests, a_key_is_deleted_with_its_aliases_after_the_waiting_period);
	tcase_add_test(tests, imported_material_expires);
	tcase_add_test(tests, a_replica_rotates_only_with_its_primary_key);
	tcase_add_test(tests, primary_waiting_period_starts_after_the_last_replica_is_deleted);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
