/*
 * Tests joining the steps of a repair command into one shell line, and splitting that line again.
 */
#include "lab/steps.h"

#include "base/bytes.h"
#include "unit.h"

#include <string.h>

START_TEST(steps_are_joined)
{
	struct bytes line = BYTES_INIT;

	steps_add(&line, "one", "a b");
	steps_add(&line, "two");
	quoted_append_words(&line, "c");
	ck_assert_str_eq(bytes_text(&line), "one 'a b' && two c");
	bytes_done(&line);
}
END_TEST

START_TEST(the_last_step_also_runs_after_a_failure)
{
	struct bytes line = BYTES_INIT;

	steps_add(&line, "off");
	steps_finally(&line, "");
	steps_finally(&line, "on");
	ck_assert_str_eq(bytes_text(&line), "off && on || { on; false; }");
	bytes_done(&line);
}
END_TEST

static const char *const labels[] = {
    "plain", "a && b", "it's && so", "'", "\" && \"", "\\' && \\", "new\nline && 'x'", ""};

START_TEST(separator_inside_a_quoted_label_does_not_split_a_step)
{
	struct bytes line = BYTES_INIT;
	const char *rest;
	size_t len;

	steps_add(&line, "one", labels[_i]);
	len = line.len;
	steps_add(&line, "two", labels[_i]);
	rest = bytes_text(&line);
	ck_assert_uint_eq(steps_take(&rest), len + strlen(" && "));
	ck_assert_mem_eq(rest, "two ", 4);
	ck_assert_uint_eq(steps_take(&rest), len);
	ck_assert_str_eq(rest, "");
	bytes_done(&line);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("steps");
	TCase *tests = tcase_create("steps");

	tcase_add_test(tests, steps_are_joined);
	tcase_add_test(tests, the_last_step_also_runs_after_a_failure);
	tcase_add_loop_test(
	    tests, separator_inside_a_quoted_label_does_not_split_a_step, 0, ARRAY_LENGTH(labels));
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
