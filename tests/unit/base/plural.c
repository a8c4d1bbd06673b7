/* Tests the helpers that choose singular or plural wording for a count. */
#include "base/plural.h"

#include "unit.h"

#include <stdio.h>

START_TEST(only_one_is_singular)
{
	char text[64];

	(void)snprintf(text, sizeof(text), "%zu %s, %zu %s, %zu %s", COUNTED(0, "key"),
	    COUNTED(1, "key"), COUNTED(2, "key"));
	ck_assert_str_eq(text, "0 keys, 1 key, 2 keys");
}
END_TEST

START_TEST(and_more_suffix_counts_the_omitted_items)
{
	struct and_more_text words = plural_and_more(10, 3);

	ck_assert_str_eq(words.text, " and 7 more");
	words = plural_and_more(UINT64_MAX, 0);
	ck_assert_str_eq(words.text, " and 18446744073709551615 more");
	ck_assert(plural_and_more(3, 3).text[0] == '\0');
	ck_assert(plural_and_more(2, 3).text[0] == '\0');
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("plural");
	TCase *tests = tcase_create("plural");

	tcase_add_test(tests, only_one_is_singular);
	tcase_add_test(tests, and_more_suffix_counts_the_omitted_items);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
