/* Tests growable arrays and binary search. */
#include "base/array.h"

#include "unit.h"

#include <stdint.h>

START_TEST(growing_preserves_the_items)
{
	size_t *items = NULL, moves = 0;

	for (size_t i = 0; i < 1000; i++) {
		size_t *grown = array_grow(items, i, sizeof(*items));

		ck_assert_ptr_nonnull(grown);
		moves += grown != items;
		items = grown;
		items[i] = i;
	}
	for (size_t i = 0; i < 1000; i++)
		ck_assert_uint_eq(items[i], i);
	ck_assert_uint_le(moves, 11);
	free(items);
}
END_TEST

START_TEST(added_items_are_zeroed)
{
	size_t *items = NULL, count = 0;

	for (size_t i = 0; i < 100; i++) {
		size_t *grown = array_add(items, &count, sizeof(*items));

		ck_assert_ptr_nonnull(grown);
		ck_assert_uint_eq(count, i + 1);
		ck_assert_uint_eq(grown[i], 0);
		items = grown;
		items[i] = i + 1;
	}
	for (size_t i = 0; i < 100; i++)
		ck_assert_uint_eq(items[i], i + 1);
	free(items);
}
END_TEST

START_TEST(size_overflow_is_rejected)
{
	char item = 'x', *items = malloc(1);

	ck_assert_ptr_nonnull(items);
	items[0] = item;
	ck_assert_ptr_null(array_grow(items, 1, SIZE_MAX));
	ck_assert_int_eq(items[0], item);
	free(items);
}
END_TEST

START_TEST(lower_bound_finds_the_first_item_not_less_than_the_key)
{
	static const uint64_t items[] = {1, 3, 3, 3, 5};
	static const size_t bounds[] = {0, 0, 1, 1, 4, 4, 5};

	for (uint64_t wanted = 0; wanted < ARRAY_LENGTH(bounds); wanted++) {
		ck_assert_uint_eq(array_lower_bound(&wanted, items, ARRAY_LENGTH(items),
				      sizeof(*items), compare_references),
		    bounds[wanted]);
		ck_assert_uint_eq(array_lower_bound(&wanted, NULL, 0, 1, compare_references), 0);
	}
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("array");
	TCase *tests = tcase_create("array");

	tcase_add_test(tests, growing_preserves_the_items);
	tcase_add_test(tests, added_items_are_zeroed);
	tcase_add_test(tests, size_overflow_is_rejected);
	tcase_add_test(tests, lower_bound_finds_the_first_item_not_less_than_the_key);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
