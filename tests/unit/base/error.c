/* Errors: the texts that are made from the list, and that the list itself stays as it is. */
#include "base/error.h"

#include "base/hints.h"
#include "base/utf8.h"
#include "unit.h"

#include <stdbool.h>
#include <string.h>

/*
 * Use this function for the text of a struct that a function returns. Such a struct lives only
 * until the end of the statement, and the macro ck_assert_str_eq() expands to several statements.
 */
static void assert_text(const char *actual, const char *expected)
{
	ck_assert_str_eq(actual, expected);
}

static const struct frozen {
	int number;
	const char *name;
} frozen[] = {
#include "error-numbers.h"
};

START_TEST(numbers_do_not_change)
{
	for (size_t i = 0; i < ARRAY_LENGTH(frozen); i++) {
		enum error_code code = (enum error_code)frozen[i].number;

		ck_assert_msg(strcmp(error_name(code), frozen[i].name) == 0,
		    "number %d was %s and is %s now", frozen[i].number, frozen[i].name,
		    error_name(code));
	}
}
END_TEST

START_TEST(numbers_are_frozen_when_new)
{
	for (size_t i = 0; error_at(i) != ERR_OK; i++) {
		bool found = false;

		for (size_t j = 0; j < ARRAY_LENGTH(frozen); j++)
			found = found || (int)error_at(i) == frozen[j].number;
		ck_assert_msg(found, "add {%d, \"%s\"} to error-numbers.h", (int)error_at(i),
		    error_name(error_at(i)));
	}
}
END_TEST

START_TEST(list_ascends_in_its_blocks)
{
	for (size_t i = 1; error_at(i) != ERR_OK; i++) {
		ck_assert_msg(error_at(i) > error_at(i - 1), "%d stands behind %d",
		    (int)error_at(i), (int)error_at(i - 1));
		ck_assert_int_ge((int)error_at(i), 100);
		ck_assert_int_le((int)error_at(i), 999);
	}
}
END_TEST

START_TEST(each_has_name_and_text)
{
	for (size_t i = 0; error_at(i) != ERR_OK; i++) {
		ck_assert_str_ne(error_name(error_at(i)), "");
		ck_assert_str_ne(error_text(error_at(i)), "");
		ck_assert_ptr_nonnull(error_hint(error_at(i)));
	}
}
END_TEST

START_TEST(arguments_are_filled_in)
{
	struct error err = ERROR_INIT;

	ck_assert_int_eq(
	    error_raise(&err, ERR_FILE_READ, "/a", "No such file or directory"), ERR_FILE_READ);
	ck_assert_int_eq(err.code, ERR_FILE_READ);
	ck_assert_str_eq(err.text, "/a: No such file or directory");
	error_raise(&err, ERR_KEY_NOT_SINGLE, "48");
	ck_assert_str_eq(err.text, "Key selection criteria matched 48 keys. "
				   "Refine selection criteria to select a single key.");
	error_raise(&err, ERR_MEMORY);
	ck_assert_str_eq(err.text, "Out of memory");
	ck_assert_int_eq(error_raise(NULL, ERR_MEMORY), ERR_MEMORY);
}
END_TEST

START_TEST(missing_arguments_are_empty)
{
	struct error err = ERROR_INIT;

	error_raise(&err, ERR_FILE_READ, "/a");
	ck_assert_str_eq(err.text, "/a: ");
	error_raise(&err, ERR_FILE_READ);
	ck_assert_str_eq(err.text, ": ");
}
END_TEST

START_TEST(argument_may_be_the_text_before)
{
	struct error err = ERROR_INIT;

	error_raise(&err, ERR_CRYPTO, "x");
	error_raise(&err, ERR_FILE_READ, "/a", err.text);
	ck_assert_str_eq(err.text, "/a: Cryptographic operation failed: x");
	error_raisef(&err, ERR_LAB, "<%s>", err.text);
	ck_assert_str_eq(err.text, "</a: Cryptographic operation failed: x>");
}
END_TEST

START_TEST(placeholders_in_arguments_stay)
{
	struct error err = ERROR_INIT;

	error_raise(&err, ERR_FILE_READ, "{}", "{}%s");
	ck_assert_str_eq(err.text, "{}: {}%s");
}
END_TEST

static const char *repeat(char *text, size_t size, const char *unit)
{
	text[0] = '\0';
	for (size_t at = 0; at + strlen(unit) < size; at += strlen(unit))
		memcpy(text + at, unit, strlen(unit) + 1);
	return text;
}

static void assert_ends_with(const char *text, const char *end)
{
	ck_assert_uint_ge(strlen(text), strlen(end));
	ck_assert_str_eq(text + strlen(text) - strlen(end), end);
	ck_assert(utf8_is_text(text));
}

START_TEST(long_values_leave_the_reason)
{
	static const char *const units[] = {"x", "\xc3\xa4", "a b", "\xf0\x9f\x94\x91"};
	char value[3 * ERROR_TEXT_MAX];
	struct error err = ERROR_INIT;

	repeat(value, sizeof(value), units[_i]);
	error_raise(&err, ERR_FILE_READ, value, "the reason");
	assert_ends_with(err.text, "the reason");
	assert_text(error_reason(&err, value).text, "the reason");
	error_raisef(&err, ERR_LAB, "%d%% of %s and %.*s are %s", 5, value, 2400, value, "wrong");
	error_prefix(&err, value);
	error_append(&err, ". See %s first", value);
	ck_assert_ptr_nonnull(strstr(err.text, ": 5% of "));
	ck_assert_ptr_nonnull(strstr(err.text, " and "));
	ck_assert_ptr_nonnull(strstr(err.text, " are wrong. See "));
	assert_ends_with(err.text, " first");
	error_raisef(&err, ERR_LAB, "%s is wrong", value);
	error_raisef(&err, ERR_LAB, "%s: %s. Try another", value, err.text);
	assert_ends_with(err.text, " is wrong. Try another");
	error_advise(&err, "Remove %s with care.", value);
	assert_ends_with(err.hint, " with care.");
}
END_TEST

START_TEST(a_text_that_fits_is_whole)
{
	char value[ERROR_TEXT_MAX], small[40];
	struct error err = ERROR_INIT;

	error_raisef(&err, ERR_LAB, "%s", repeat(value, sizeof(value), "x"));
	ck_assert_str_eq(err.text, value);
	sentence_print(small, sizeof(small), "<%s> is %s", value, "bad");
	assert_ends_with(small, "x> is bad");
	sentence_print(small, 8, "only our words, %s", value);
	ck_assert_str_eq(small, "only ou");
}
END_TEST

START_TEST(advice_and_promise_are_apart)
{
	struct error err = ERROR_INIT;

	error_raisef(&err, ERR_LAB, "%s is bad{retry}{unchanged}", "a. Nothing was changed");
	error_prefix(&err, "step");
	ck_assert_str_eq(
	    err.text, "step: a. Nothing was changed is bad. Try again. Nothing was changed");
	error_after_change(&err);
	ck_assert_str_eq(err.text, "step: a. Nothing was changed is bad");
	error_raisef(&err, ERR_LAB, "%s is bad{advice}. Fix it", "a. Fix it{advice}");
	assert_text(error_fact(&err).text, "a. Fix it{advice} is bad");
	error_raise(&err, ERR_FILE_READ, "a: b", "c: d");
	assert_text(error_fact(&err).text, err.text);
	assert_text(error_reason(&err, "a: b").text, "c: d");
	assert_text(error_reason(&err, "a").text, err.text);
}
END_TEST

START_TEST(a_new_error_has_no_cause)
{
	struct error err = ERROR_INIT;

	error_classify(&err, error_raise(&err, ERR_ESTATE_BUSY, "x", "1"), CAUSE_HOLDER_STOPPED, 17);
	error_prefix(&err, "step");
	ck_assert_int_eq(err.cause, CAUSE_HOLDER_STOPPED);
	ck_assert_int_eq(err.number, 17);
	error_raise(&err, ERR_MEMORY);
	ck_assert_int_eq(err.cause, CAUSE_NONE);
	ck_assert_int_eq(err.number, 0);
}
END_TEST

START_TEST(hints_fit_the_reader_and_values_stay)
{
	static const char value[] = "x 'user list' configure-cli 'localhsm up' {up}";
	const struct hint_reader reader = {
	    .program = "cmu", .component = "jce", .cluster_id = "cluster-1"};
	struct error err = ERROR_INIT;

	error_raisef(&err, ERR_LAB, "%s: run '{up}'", value);
	error_advise(&err, "%s: '{cli}user list{cluster}', {configure}, {configure-clusters}", value);
	hint_fit(&err, &reader);
	ck_assert_str_eq(err.text,
	    "x 'user list' configure-cli 'localhsm up' {up}: run 'localhsm up --hsm-type luna'");
	ck_assert_str_eq(err.hint,
	    "x 'user list' configure-cli 'localhsm up' {up}: 'cloudhsm-cli user list --cluster-id "
	    "cluster-1', configure-jce, configure-cli");
	error_raisef(&err, ERR_LAB, "%s", value);
	hint_fit(&err, &(struct hint_reader){.foreign_config = "my.cfg"});
	ck_assert_str_eq(err.hint, "");
}
END_TEST

START_TEST(each_placeholder_is_known)
{
	for (size_t i = 0; error_at(i) != ERR_OK; i++) {
		struct error err = ERROR_INIT;

		error_raise(&err, error_at(i));
		ck_assert_msg(!strchr(err.text, '{') && !strchr(error_advice(&err).text, '{'), "%s",
		    error_name(err.code));
	}
}
END_TEST

START_TEST(prefix_and_clear)
{
	struct error err = ERROR_INIT;

	error_prefix(&err, "nothing was raised");
	ck_assert_str_eq(err.text, "");
	error_raisef(&err, ERR_LAB, "%d of %d", 1, 2);
	error_prefix(&err, "cluster-1");
	ck_assert_str_eq(err.text, "cluster-1: 1 of 2");
	error_clear(&err);
	ck_assert_int_eq(err.code, ERR_OK);
	ck_assert_str_eq(err.text, "");
	error_prefix(NULL, "x");
	error_clear(NULL);
}
END_TEST

START_TEST(advice_is_of_the_situation)
{
	struct error err = ERROR_INIT;

	error_raise(&err, ERR_MANY_CLUSTERS);
	assert_text(error_advice(&err).text, error_hint(ERR_MANY_CLUSTERS));
	error_advise(&err, "Add --cluster-id with one of %s.", "a, b");
	assert_text(error_advice(&err).text, "Add --cluster-id with one of a, b.");
	error_prefix(&err, "source");
	assert_text(error_advice(&err).text, "Add --cluster-id with one of a, b.");
	error_raise(&err, ERR_MANY_CLUSTERS);
	assert_text(error_advice(&err).text, error_hint(ERR_MANY_CLUSTERS));
	error_advise(NULL, "nobody listens");
}
END_TEST

START_TEST(unknown_codes_are_internal)
{
	ck_assert_str_eq(error_name((enum error_code)99), "INTERNAL");
	ck_assert_str_eq(error_text((enum error_code)99), error_text(ERR_INTERNAL));
	ck_assert_int_eq(error_class_of((enum error_code)99), CLASS_ANSWER);
}
END_TEST

START_TEST(exit_statuses)
{
	ck_assert_int_eq(error_exit_status(ERR_OK), 0);
	ck_assert_int_eq(error_exit_status(ERR_USAGE), 2);
	ck_assert_int_eq(error_exit_status(ERR_HSM_DISCONNECTED), 1);
	ck_assert_int_eq(error_exit_status(ERR_KEY_NOT_SINGLE), 1);
	ck_assert_int_eq(error_exit_status(ERR_API_NOT_FOUND), 254);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("error");
	TCase *tests = tcase_create("error");

	tcase_add_test(tests, numbers_do_not_change);
	tcase_add_test(tests, numbers_are_frozen_when_new);
	tcase_add_test(tests, list_ascends_in_its_blocks);
	tcase_add_test(tests, each_has_name_and_text);
	tcase_add_test(tests, arguments_are_filled_in);
	tcase_add_test(tests, missing_arguments_are_empty);
	tcase_add_test(tests, argument_may_be_the_text_before);
	tcase_add_test(tests, placeholders_in_arguments_stay);
	tcase_add_loop_test(tests, long_values_leave_the_reason, 0, 4);
	tcase_add_test(tests, a_text_that_fits_is_whole);
	tcase_add_test(tests, advice_and_promise_are_apart);
	tcase_add_test(tests, a_new_error_has_no_cause);
	tcase_add_test(tests, hints_fit_the_reader_and_values_stay);
	tcase_add_test(tests, each_placeholder_is_known);
	tcase_add_test(tests, prefix_and_clear);
	tcase_add_test(tests, advice_is_of_the_situation);
	tcase_add_test(tests, unknown_codes_are_internal);
	tcase_add_test(tests, exit_statuses);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
