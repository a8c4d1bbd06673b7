/*
 * Tests that the store's cached key counts for an HSM reflect every change, including changes by
 * another process.
 */
#include "base/error.h"
#include "store/rows/partition.h"
#include "store/store.h"
#include "fixed-ports.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static char home[64];
static struct fixed fixed;
static struct ports ports;
static struct store *store, *other;
static struct error err;
static int64_t hsm;

static void succeed(int rc)
{
	ck_assert_msg(rc == 0, "%s", err.text);
}

static void begin(struct store *in)
{
	succeed(store_begin(in, STORE_NO_FLUSH, &err));
}

static void commit(struct store *in)
{
	succeed(store_commit(in, &err));
}

static int64_t make_partition(void)
{
	struct partition_row partition = {.lineage = "lineage"};

	succeed(store_partition_add(store, &partition, &err));
	return partition.id;
}

static void setup(void)
{
	err = (struct error)ERROR_INIT;
	strcpy(home, "/tmp/test-key-count-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(home));
	ports = fixed_ports(&fixed);
	succeed(store_open(home, true, NULL, &ports, &store, &err));
	succeed(store_open(home, false, NULL, &ports, &other, &err));
	begin(store);
	hsm = make_partition();
	commit(store);
}

static void teardown(void)
{
	char command[128];

	store_close(store);
	store_close(other);
	(void)snprintf(command, sizeof(command), "rm -rf %s", home);
	ck_assert_int_eq(system(command), 0);
}

static void put(struct store *in, uint64_t handle, enum key_class class, enum key_type type)
{
	struct key_row row = {.handle = handle, .class = class, .type = type, .owner = "alice"};

	succeed(store_version_add(in, &handle, sizeof(handle), &row.version, &err));
	succeed(store_key_put(in, hsm, &row, &err));
}

static void expect_of(
    struct store *in, int64_t partition, uint64_t total, uint64_t asymmetric, uint64_t des3)
{
	struct key_counts counts = {0};

	succeed(store_key_count(in, partition, &counts, &err));
	ck_assert_uint_eq(counts.total, total);
	ck_assert_uint_eq(counts.asymmetric, asymmetric);
	ck_assert_uint_eq(counts.des3, des3);
}

static void expect(uint64_t total, uint64_t asymmetric, uint64_t des3)
{
	expect_of(store, hsm, total, asymmetric, des3);
}

START_TEST(counts_reflect_changes_by_the_same_store)
{
	begin(store);
	expect(0, 0, 0);
	put(store, 1, KEY_CLASS_SECRET, KEY_AES);
	expect(1, 0, 0);
	put(store, 2, KEY_CLASS_SECRET, KEY_DES3);
	put(store, 3, KEY_CLASS_PUBLIC, KEY_RSA);
	put(store, 4, KEY_CLASS_PRIVATE, KEY_RSA);
	expect(4, 2, 1);
	/* Updating an existing key must not change the counts. */
	put(store, 4, KEY_CLASS_PRIVATE, KEY_RSA);
	expect(4, 2, 1);
	commit(store);
	begin(store);
	succeed(store_key_remove(store, hsm, 2, &err));
	succeed(store_key_remove(store, hsm, 3, &err));
	succeed(store_key_remove(store, hsm, 5, &err));
	expect(2, 1, 0);
	commit(store);
	expect(2, 1, 0);
}
END_TEST

static bool holds(uint64_t handle)
{
	struct key_row row;
	bool found = false;

	succeed(store_key_get(store, hsm, handle, &row, &found, &err));
	return found;
}

START_TEST(cached_lookup_miss_is_invalidated_when_the_key_is_added)
{
	begin(store);
	ck_assert(!holds(1) && !holds(2));
	put(store, 1, KEY_CLASS_SECRET, KEY_AES);
	ck_assert(!holds(2) && holds(1));
	commit(store);
	begin(other);
	put(other, 2, KEY_CLASS_SECRET, KEY_AES);
	commit(other);
	begin(store);
	ck_assert(holds(2));
	succeed(store_key_remove(store, hsm, 2, &err));
	ck_assert(!holds(2));
	store_rollback(store);
	ck_assert(holds(2));
}
END_TEST

START_TEST(counts_reflect_rollbacks)
{
	begin(store);
	put(store, 1, KEY_CLASS_SECRET, KEY_AES);
	expect(1, 0, 0);
	succeed(store_part_begin(store, &err));
	put(store, 2, KEY_CLASS_SECRET, KEY_AES);
	expect(2, 0, 0);
	succeed(store_part_undo(store, &err));
	expect(1, 0, 0);
	store_rollback(store);
	expect(0, 0, 0);

	succeed(store_bundle_begin(store, &err));
	begin(store);
	put(store, 1, KEY_CLASS_SECRET, KEY_AES);
	commit(store);
	begin(store);
	put(store, 2, KEY_CLASS_SECRET, KEY_AES);
	expect(2, 0, 0);
	store_rollback(store);
	expect(1, 0, 0);
	store_bundle_undo(store);
	expect(0, 0, 0);
}
END_TEST

START_TEST(counts_reflect_changes_by_another_store)
{
	begin(store);
	put(store, 1, KEY_CLASS_SECRET, KEY_AES);
	expect(1, 0, 0);
	commit(store);
	for (uint64_t handle = 2; handle < 6; handle++) {
		begin(other);
		put(other, handle, KEY_CLASS_PUBLIC, KEY_RSA);
		expect_of(other, hsm, handle, handle - 1, 0);
		commit(other);
		expect(handle, handle - 1, 0);
	}
	/*
	 * Alternate writes between the two stores, each of which has cached counts from before the
	 * other's write.
	 */
	begin(store);
	put(store, 6, KEY_CLASS_SECRET, KEY_AES);
	commit(store);
	begin(other);
	succeed(store_key_remove(other, hsm, 1, &err));
	expect_of(other, hsm, 5, 4, 0);
	commit(other);
	begin(store);
	put(store, 7, KEY_CLASS_SECRET, KEY_AES);
	expect(6, 4, 0);
	commit(store);
}
END_TEST

START_TEST(counts_are_stable_within_a_read_transaction)
{
	succeed(store_begin_read(store, &err));
	expect(0, 0, 0);
	begin(other);
	put(other, 1, KEY_CLASS_SECRET, KEY_AES);
	commit(other);
	expect(0, 0, 0);
	store_end_read(store);
	expect(1, 0, 0);
}
END_TEST

START_TEST(counts_reflect_partition_copy_clear_and_removal)
{
	int64_t copy;

	begin(store);
	put(store, 1, KEY_CLASS_SECRET, KEY_AES);
	put(store, 2, KEY_CLASS_SECRET, KEY_DES3);
	copy = make_partition();
	expect_of(store, copy, 0, 0, 0);
	succeed(store_key_copy(store, hsm, copy, 1, &err));
	expect_of(store, copy, 1, 0, 0);
	succeed(store_partition_clear(store, copy, &err));
	expect_of(store, copy, 0, 0, 0);
	succeed(store_partition_copy_contents(store, hsm, copy, &err));
	expect_of(store, copy, 2, 0, 1);
	expect(2, 0, 1);
	succeed(store_partition_remove(store, copy, &err));
	expect_of(store, copy, 0, 0, 0);
	commit(store);
}
END_TEST

static uint64_t bound(void)
{
	struct key_counts counts = {0};

	succeed(store_key_count_bound(store, hsm, &counts, &err));
	return counts.total;
}

START_TEST(upper_bound_is_never_below_the_exact_count)
{
	begin(store);
	ck_assert_uint_eq(bound(), 0);
	put(store, 1, KEY_CLASS_SECRET, KEY_AES);
	put(store, 2, KEY_CLASS_SECRET, KEY_AES);
	ck_assert_uint_eq(bound(), 2);
	commit(store);
	begin(other);
	put(other, 3, KEY_CLASS_SECRET, KEY_AES);
	succeed(store_key_remove(other, hsm, 1, &err));
	commit(other);
	ck_assert_uint_eq(bound(), 3);
	expect(2, 0, 0);
	ck_assert_uint_eq(bound(), 2);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("store-key-count");
	TCase *tcase = tcase_create("store-key-count");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, counts_reflect_changes_by_the_same_store);
	tcase_add_test(tcase, cached_lookup_miss_is_invalidated_when_the_key_is_added);
	tcase_add_test(tcase, counts_reflect_rollbacks);
	tcase_add_test(tcase, counts_reflect_changes_by_another_store);
	tcase_add_test(tcase, counts_are_stable_within_a_read_transaction);
	tcase_add_test(tcase, counts_reflect_partition_copy_clear_and_removal);
	tcase_add_test(tcase, upper_bound_is_never_below_the_exact_count);
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
