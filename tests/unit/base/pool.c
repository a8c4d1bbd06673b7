/* Tests memory pools, which own strings and arrays that are freed together. */
#include "base/pool.h"

#include "base/bytes.h"
#include "base/error.h"
#include "unit.h"

#include <stdint.h>
#include <string.h>

struct row {
	const char *name;
	size_t *numbers, n_numbers;
};

START_TEST(strings_of_every_length_remain_valid)
{
	struct pool pool = {0};
	const char *texts[1200];
	char letters[ARRAY_LENGTH(texts)];

	memset(letters, 'x', sizeof(letters));
	for (size_t i = 0; i < ARRAY_LENGTH(texts); i++)
		texts[i] = pool_copy(&pool, letters, i);
	for (size_t i = 0; i < ARRAY_LENGTH(texts); i++)
		ck_assert_uint_eq(strlen(texts[i]), i);
	ck_assert_str_eq(pool_format(&pool, "%s %d", texts[2], 7), "xx 7");
	ck_assert_str_eq(pool_text(&pool, "a"), "a");
	ck_assert_ptr_null(pool_text(&pool, NULL));
	ck_assert_int_eq(pool_check(&pool, NULL), 0);
	pool_done(&pool);
}
END_TEST

START_TEST(interleaved_arrays_grow_with_few_reallocations)
{
	struct pool first = {0}, pool;
	struct row *rows = pool_array(&first, 3, sizeof(*rows));
	size_t count = 0, moves = 0;

	pool = first;
	for (size_t i = 0; i < 1000; i++) {
		const uintptr_t before = (uintptr_t)rows;
		struct row *row = POOL_ADD(&pool, rows, count);

		moves += (uintptr_t)rows != before;
		ck_assert(!row->name && !row->numbers && row->n_numbers == 0);
		for (size_t n = 0; n <= i % 5; n++)
			*POOL_ADD(&pool, row->numbers, row->n_numbers) = i;
	}
	ck_assert_uint_eq(count, 1000);
	for (size_t i = 0; i < count; i++)
		ck_assert_uint_eq(rows[i].numbers[i % 5], i);
	ck_assert_uint_le(moves, 9);
	pool_done(&pool);
}
END_TEST

START_TEST(an_empty_array_is_not_null_and_can_grow)
{
	struct pool pool = {0};
	size_t *numbers = pool_array(&pool, 0, sizeof(*numbers)), count = 0;

	ck_assert_ptr_nonnull(numbers);
	*POOL_ADD(&pool, numbers, count) = 7;
	ck_assert_uint_eq(numbers[0], 7);
	pool_done(&pool);
}
END_TEST

START_TEST(allocation_failure_is_sticky_and_preserves_existing_data)
{
	struct pool pool = {0};
	struct row *rows = NULL, *spare;
	size_t count = 0;

	POOL_ADD(&pool, rows, count)->name = pool_text(&pool, "kept");
	ck_assert_ptr_null(pool_array(&pool, SIZE_MAX / 2, 4));
	spare = POOL_ADD(&pool, rows, count);
	spare->name = pool_format(&pool, "%d", 7);
	*POOL_ADD(&pool, spare->numbers, spare->n_numbers) = 7;
	ck_assert_str_eq(spare->name, "");
	ck_assert_uint_eq(spare->n_numbers, 0);
	ck_assert_uint_eq(count, 1);
	ck_assert(rows && strcmp(rows[0].name, "kept") == 0);
	ck_assert_int_eq(pool_check(&pool, NULL), ERR_MEMORY);
	pool_done(&pool);
	ck_assert_int_eq(pool_check(&pool, NULL), 0);
}
END_TEST

START_TEST(pool_take_transfers_the_text_or_the_failure_of_a_buffer)
{
	struct pool pool = {0};
	struct bytes text = BYTES_INIT;

	ck_assert_str_eq(pool_take(&pool, &text), "");
	bytes_append_text(&text, "words");
	ck_assert_str_eq(pool_take(&pool, &text), "words");
	ck_assert_uint_eq(text.len, 0);
	text.failed = true;
	ck_assert_str_eq(pool_take(&pool, &text), "");
	ck_assert_int_eq(pool_check(&pool, NULL), ERR_MEMORY);
	pool_done(&pool);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("pool");
	TCase *tests = tcase_create("pool");

	tcase_add_test(tests, strings_of_every_length_remain_valid);
	tcase_add_test(tests, interleaved_arrays_grow_with_few_reallocations);
	tcase_add_test(tests, an_empty_array_is_not_null_and_can_grow);
	tcase_add_test(tests, allocation_failure_is_sticky_and_preserves_existing_data);
	tcase_add_test(tests, pool_take_transfers_the_text_or_the_failure_of_a_buffer);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
