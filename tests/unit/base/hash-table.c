/* Tests the hash table. */
#include "base/hash-table.h"
#include "unit.h"

#define ITEMS 16666

struct item {
	unsigned visits;
	struct hash_link link;
};

static struct item items[ITEMS];
static struct hash_table table;

static void fill(uint64_t first, uint64_t step, size_t hashes)
{
	bool has_room = true;

	for (size_t i = 0; i < ITEMS && (has_room = hash_table_reserve(&table)); i++) {
		items[i].visits = 0;
		hash_table_add(&table, &items[i].link, first + i % hashes * step);
	}
	ck_assert(has_room);
}

static void teardown(void)
{
	hash_table_done(&table);
}

static size_t count_found(uint64_t hash)
{
	size_t count = 0;

	for (struct hash_link *at = hash_table_find(&table, hash); at;
	    at = hash_table_find_next(at))
		count++;
	return count;
}

START_TEST(zero_initialized_table_is_empty)
{
	ck_assert_ptr_null(hash_table_find(&table, 0));
	ck_assert_ptr_null(hash_table_walk(&table, NULL));
}
END_TEST

START_TEST(items_may_share_a_hash)
{
	fill(0, 1, 2);
	ck_assert_uint_eq(count_found(0), ITEMS / 2);
	ck_assert_uint_eq(count_found(2), 0);
	hash_table_remove(&table, &items[0].link);
	hash_table_remove(&table, &items[100].link);
	hash_table_remove(&table, &items[ITEMS - 2].link);
	ck_assert_uint_eq(count_found(0), ITEMS / 2 - 3);
	ck_assert_uint_eq(count_found(1), ITEMS / 2);
}
END_TEST

START_TEST(iteration_visits_each_item_once_and_allows_removal)
{
	size_t once = 0;

	fill(0, 1, 1000);
	for (struct hash_link *link = hash_table_walk(&table, NULL), *next; link; link = next) {
		next = hash_table_walk(&table, link);
		HASH_ITEM(link, struct item, link)->visits++;
		hash_table_remove(&table, link);
	}
	for (size_t i = 0; i < ITEMS; i++)
		once += items[i].visits == 1;
	ck_assert_uint_eq(once, ITEMS);
	ck_assert_uint_eq(table.count, 0);
	ck_assert_ptr_null(hash_table_walk(&table, NULL));
}
END_TEST

static const uint64_t steps[] = {1, 2, 4096};

START_TEST(collision_chains_are_short)
{
	size_t passed = 0;

	fill(UINT64_C(1) << 31, steps[_i], ITEMS);
	for (size_t i = 0; i < ITEMS; i++) {
		for (const struct hash_link *at = items[i].link.next; at; at = at->next)
			passed++;
	}
	ck_assert_uint_lt(passed, ITEMS);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("hash-table");
	TCase *tests = tcase_create("hash-table");

	tcase_add_checked_fixture(tests, NULL, teardown);
	tcase_add_test(tests, zero_initialized_table_is_empty);
	tcase_add_test(tests, items_may_share_a_hash);
	tcase_add_test(tests, iteration_visits_each_item_once_and_allows_removal);
	tcase_add_loop_test(tests, collision_chains_are_short, 0, ARRAY_LENGTH(steps));
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
