/* Characters of UTF-8, and bytes that look like them. */
#include "base/utf8.h"

#include "base/attributes.h"
#include "unit.h"

#include <string.h>

static const struct {
	const char *bytes;
	size_t length;
	bool control;
} characters[] = {
    {"", 0, false},
    {"a", 1, false},
    {"\x1b", 1, true},
    {"\x7f", 1, true},
    {"~", 1, false},
    {"\xc2\x80", 2, true},
    {"\xc2\x9f", 2, true},
    {"\xc2\xa0", 2, false},
    {"\xc3\xbc", 2, false},
    {"\xe2\x82\xac", 3, false},
    {"\xf0\x9f\x98\x80", 4, false},
    {"\xf4\x8f\xbf\xbf", 4, false},
    {"\x9b", 0, false},
    {"\xff", 0, false},
    {"\xc0\xaf", 0, false},
    {"\xc3", 0, false},
    {"\xe0\x80\xaf", 0, false},
    {"\xed\xa0\x80", 0, false},
    {"\xe2\x82", 0, false},
    {"\xf0\x80\x80\xaf", 0, false},
    {"\xf4\x90\x80\x80", 0, false},
    {"\xf5\x80\x80\x80", 0, false},
};

START_TEST(tells_characters)
{
	const char *bytes = characters[_i].bytes;
	size_t n = utf8_length(bytes, strlen(bytes));

	ck_assert_uint_eq(n, characters[_i].length);
	if (n > 0)
		ck_assert_int_eq(utf8_is_control(bytes, n), characters[_i].control);
	ck_assert_int_eq(utf8_is_text(bytes), n > 0 || *bytes == '\0');
}
END_TEST

START_TEST(counts_characters_and_not_bytes)
{
	ck_assert_uint_eq(utf8_count("", 0), 0);
	ck_assert_uint_eq(utf8_count("gr\xc3\xbcn \xe2\x82\xac", 9), 6);
	ck_assert_uint_eq(utf8_count("gr\xc3\xbcn", 2), 2);
}
END_TEST

START_TEST(tells_texts)
{
	ck_assert(utf8_is_text("gr\xc3\xbcn \xe2\x82\xac\n"));
	ck_assert(!utf8_is_text("gr\xfcn"));
	ck_assert(!utf8_is_text("gr\xc3"));
	/* Nothing behind the bytes that are there is looked at. */
	ck_assert_uint_eq(utf8_length("\xc3\xbc", 1), 0);
}
END_TEST

static const struct {
	const char *bytes;
	uint32_t code;
	bool unsafe;
} shown[] = {
    {"a", 'a', false},
    {"\n", '\n', true},
    {"\t", '\t', true},
    {"\x1b", 0x1b, true},
    {"\xc2\x9b", 0x9b, true},
    {"\xc2\xa0", 0xa0, false},
    {"\xc2\xac", 0xac, false},
    {"\xc2\xad", 0xad, true},
    {"\xc3\xbc", 0xfc, false},
    {"\xd7\xa9", 0x5e9, false}, /* Hebrew, which is written from right to left */
    {"\xe2\x80\x8a", 0x200a, false},
    {"\xe2\x80\x8b", 0x200b, true},
    {"\xe2\x80\xa8", 0x2028, true},
    {"\xe2\x80\xae", 0x202e, true},
    {"\xe2\x80\xaf", 0x202f, false},
    {"\xe2\x81\xa6", 0x2066, true},
    {"\xe2\x82\xac", 0x20ac, false},
    {"\xef\xbb\xbf", 0xfeff, true},
    {"\xf0\x9f\x98\x80", 0x1f600, false},
    {"\xf3\xa0\x81\x81", 0xe0041, true}, /* a tag: an A that nobody sees */
    {"\xf4\x8f\xbf\xbf", 0x10ffff, false},
};

START_TEST(tells_what_is_not_shown_as_it_is)
{
	const char *bytes = shown[_i].bytes;
	char written[UTF8_LENGTH_MAX];

	ck_assert_uint_eq(utf8_code(bytes, strlen(bytes)), shown[_i].code);
	ck_assert_uint_eq(utf8_write(shown[_i].code, written), strlen(bytes));
	ck_assert_mem_eq(written, bytes, strlen(bytes));
	ck_assert_int_eq(utf8_is_unsafe(bytes, strlen(bytes)), shown[_i].unsafe);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("utf8");
	TCase *cases = tcase_create("utf8");

	tcase_add_loop_test(cases, tells_characters, 0, ARRAY_LENGTH(characters));
	tcase_add_test(cases, counts_characters_and_not_bytes);
	tcase_add_test(cases, tells_texts);
	tcase_add_loop_test(cases, tells_what_is_not_shown_as_it_is, 0, ARRAY_LENGTH(shown));
	suite_add_tcase(suite, cases);
	return unit_run(suite);
}
