/*
 * Tests simulated Luna appliances: slots, cloning domains, storage limits, cloning, and cascading
 * deletes.
 */
#include "base/error.h"
#include "localhsm/luna-group.h"
#include "localhsm/luna-object.h"
#include "localhsm/luna.h"
#include "store/rows/luna.h"
#include "store/snapshot.h"
#include "fixed-ports.h"
#include "unit.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define OK(call) ck_assert_msg((call) == 0, "%s", err.text)

static char home[64];
static struct fixed fixed;
static struct ports ports;
static struct store *store;
static struct error err;
static struct secret password;
static struct luna_so so;
static struct luna_partition first;

static int create(const char *name, uint64_t size, struct luna_partition *partition)
{
	const struct luna_new_partition wanted = {name, &password, NULL, size};

	return luna_partition_create(store, &so, &wanted, partition, &err);
}

static void setup(void)
{
	struct luna_appliance appliance;

	(void)snprintf(home, sizeof(home), "/tmp/test-luna-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(home));
	ports = fixed_ports(&fixed);
	OK(store_open(home, true, NULL, &ports, &store, &err));
	OK(store_setting_set(store, "password-cost", "fast", &err));
	OK(secret_set_text(&password, "password"));
	OK(luna_appliance_create(store, "10.0.0.4", 0, &appliance, &err));
	OK(luna_hsm_init(store, appliance.serial, "hsm", &password, &password, &err));
	OK(luna_so_login(store, appliance.serial, &password, &so, &err));
	OK(create("first", 0, &first));
}

static void teardown(void)
{
	secret_done(&password);
	store_close(store);
	OK(store_remove(home, NULL, &ports, &err));
	(void)rmdir(home);
}

static size_t slots_of(const char *host)
{
	struct luna_partition *slots = NULL;
	size_t count = 0;

	OK(luna_client_slots(store, host, &slots, &count, &err));
	free(slots);
	return count;
}

static void add_object(const struct luna_partition *partition)
{
	struct luna_row row = {.kind = LUNA_ROW_OBJECT, .owner = partition->row, .size = 100};
	struct bytes record = BYTES_INIT;

	OK(store_luna_write(store, &row, &record, &err));
}

static uint64_t bytes_of(const struct luna_partition *partition)
{
	uint64_t objects = 0, bytes = 0;

	OK(luna_partition_usage(store, partition, &objects, &bytes, &err));
	return bytes;
}

START_TEST(client_sees_only_assigned_and_reachable_partitions)
{
	OK(luna_client_register(store, so.serial, "me", "127.0.0.1", &err));
	ck_assert_uint_eq(slots_of("localhost"), 0);
	OK(luna_client_assign(store, "me", first.serial, &err));
	ck_assert_int_eq(luna_client_assign(store, "me", first.serial, &err), ERR_LUNA_EXISTS);
	ck_assert_uint_eq(slots_of("localhost"), 1);
	ck_assert_uint_eq(slots_of("other"), 0);
	OK(luna_appliance_fault(store, so.serial, LUNA_FAULT_UNREACHABLE, &err));
	ck_assert_uint_eq(slots_of("localhost"), 0);
}
END_TEST

START_TEST(recreated_partition_has_no_old_objects_or_clients)
{
	struct luna_partition second;

	add_object(&first);
	OK(luna_client_register(store, so.serial, "me", "localhost", &err));
	OK(luna_client_assign(store, "me", first.serial, &err));
	OK(luna_partition_delete(store, &so, first.serial, &err));
	OK(create("first", 0, &second));
	ck_assert_uint_eq(bytes_of(&first) + bytes_of(&second), 0);
	ck_assert_uint_eq(slots_of("localhost"), 0);
	ck_assert_int_eq(luna_partition_get(store, first.serial, &second, &err), ERR_LUNA_MISSING);
}
END_TEST

START_TEST(clear_empties_one_partition_and_factory_reset_empties_all)
{
	struct luna_partition second;

	OK(create("second", 0, &second));
	add_object(&first);
	add_object(&second);
	OK(luna_partition_clear(store, first.serial, &password, &err));
	ck_assert_uint_eq(bytes_of(&first), 0);
	ck_assert_uint_eq(bytes_of(&second), 100);
	OK(luna_hsm_factory_reset(store, so.serial, &err));
	ck_assert_uint_eq(bytes_of(&second), 0);
}
END_TEST

START_TEST(partition_size_is_bounded_by_its_objects_and_free_storage)
{
	struct luna_partition second;

	add_object(&first);
	ck_assert_int_eq(luna_partition_resize(store, &so, first.serial, 99, &err), ERR_LUNA_INPUT);
	OK(luna_partition_resize(store, &so, first.serial, 100, &err));
	OK(create("second", LUNA_ALL_FREE_STORAGE, &second));
	ck_assert_int_eq(create("third", LUNA_ALL_FREE_STORAGE, &second), ERR_LUNA_STORAGE);
	ck_assert_int_eq(
	    luna_partition_resize(store, &so, first.serial, 101, &err), ERR_LUNA_STORAGE);
}
END_TEST

START_TEST(reinitializing_keeps_the_domain_and_ends_the_login)
{
	struct luna_partition second;

	OK(luna_hsm_init(store, so.serial, "again", &password, NULL, &err));
	ck_assert_int_eq(create("second", 0, &second), ERR_LUNA_LOGIN);
	OK(luna_so_login(store, so.serial, &password, &so, &err));
	OK(create("second", 0, &second));
	ck_assert_int_eq(memcmp(first.domain, second.domain, sizeof(first.domain)), 0);
}
END_TEST

START_TEST(crypto_user_lockout_does_not_affect_the_crypto_officer)
{
	struct secret wrong = SECRET_INIT;

	OK(secret_set_text(&wrong, "wrong-one"));
	OK(luna_partition_reset_pin(store, &so, first.serial, LUNA_CRYPTO_USER, &password, &err));
	for (int i = 0; i < 10; i++)
		ck_assert_int_eq(
		    luna_partition_login(store, first.serial, LUNA_CRYPTO_USER, &wrong, &err),
		    ERR_LUNA_PIN);
	ck_assert_int_eq(
	    luna_partition_login(store, first.serial, LUNA_CRYPTO_USER, &password, &err),
	    ERR_LUNA_LOCKED);
	OK(luna_partition_login(store, first.serial, LUNA_CRYPTO_OFFICER, &password, &err));
	secret_done(&wrong);
}
END_TEST

static void generate_keys(size_t count)
{
	const struct luna_slot slot = {.serial = first.serial};
	struct luna_template template = {0};
	struct luna_session *session = NULL;
	uint64_t handle = 0;

	OK(luna_client_register(store, so.serial, "client", "host", &err));
	OK(luna_client_assign(store, "client", first.serial, &err));
	OK(luna_session_open(store, "host", &slot, &session, &err));
	OK(luna_session_login(session, LUNA_CRYPTO_OFFICER, &password, &err));
	luna_set_number(&template, LUNA_CKA_KEY_TYPE, LUNA_CKK_DES3);
	luna_set_flag(&template, LUNA_CKA_TOKEN, true);
	for (size_t i = 0; i < count; i++)
		OK(luna_generate_key(session, &template, &handle, &err));
	luna_template_done(&template);
	luna_session_close(session);
}

START_TEST(cloning_copies_all_objects_or_none)
{
	struct luna_partition second;
	size_t cloned = 0;

	generate_keys(3);
	OK(create("second", bytes_of(&first) - 1, &second));
	ck_assert_int_eq(
	    luna_clone(store, first.serial, second.serial, &cloned, &err), ERR_LUNA_REFUSED);
	ck_assert_str_eq(luna_return_of(&err)->name, "CKR_DEVICE_MEMORY");
	ck_assert_uint_eq(bytes_of(&second), 0);
	OK(luna_partition_resize(store, &so, second.serial, bytes_of(&first), &err));
	OK(luna_clone(store, first.serial, second.serial, &cloned, &err));
	ck_assert_uint_eq(cloned, 3);
	OK(luna_clone(store, second.serial, first.serial, &cloned, &err));
	ck_assert_uint_eq(cloned, 0);
}
END_TEST

START_TEST(group_has_at_most_16_distinct_members)
{
	struct luna_partition member;
	struct luna_group group;

	OK(luna_group_create(store, "group", &group, &err));
	group.members[0] = group.members[1] = first.serial;
	group.n_members = 2;
	ck_assert_int_eq(luna_group_update(store, &group, &err), ERR_LUNA_EXISTS);
	for (size_t i = 1; i < 16; i++) {
		const char name[] = {(char)('a' + i), '\0'};

		OK(create(name, 0, &member));
		group.members[i] = member.serial;
	}
	group.n_members = 16;
	OK(luna_group_update(store, &group, &err));
	group.n_members = 17;
	ck_assert_int_eq(luna_group_update(store, &group, &err), ERR_LUNA_INPUT);
	OK(luna_partition_delete(store, &so, first.serial, &err));
	OK(luna_group_get(store, group.serial, &group, &err));
	ck_assert_uint_eq(group.n_members, 15);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("luna-appliance");
	TCase *tcase = tcase_create("luna-appliance");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_set_timeout(tcase, 60);
	tcase_add_test(tcase, client_sees_only_assigned_and_reachable_partitions);
	tcase_add_test(tcase, recreated_partition_has_no_old_objects_or_clients);
	tcase_add_test(tcase, clear_empties_one_partition_and_factory_reset_empties_all);
	tcase_add_test(tcase, partition_size_is_bounded_by_its_objects_and_free_storage);
	tcase_add_test(tcase, reinitializing_keeps_the_domain_and_ends_the_login);
	tcase_add_test(tcase, crypto_user_lockout_does_not_affect_the_crypto_officer);
	tcase_add_test(tcase, cloning_copies_all_objects_or_none);
	tcase_add_test(tcase, group_has_at_most_16_distinct_members);
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
