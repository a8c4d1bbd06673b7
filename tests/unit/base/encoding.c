/* Tests decoding text files in the encodings that editors, Windows, and PowerShell use. */
#include "base/encoding.h"

#include "unit.h"

#include <string.h>

#define GREEN "gr\xc3\xbcn \xe2\x82\xac \xf0\x9f\x98\x80\r\n"

/* The input lengths are explicit because the inputs contain NUL bytes. */
static const struct {
	const char *data;
	size_t len;
	const char *text;
} saved[] = {
    {"", 0, ""},
    {"a", 1, "a"},
    {GREEN, sizeof(GREEN) - 1, GREEN},
    {"\xef\xbb\xbf" GREEN, sizeof(GREEN) + 2, GREEN},
    {"\xef\xbb\xbf", 3, ""},
    {"\xff\xfe", 2, ""},
    {"\xfe\xff", 2, ""},
    {"\xff\xfe{\0}\0\r\0\n\0", 10, "{}\r\n"},
    {"\xfe\xff\0{\0}\0\n", 8, "{}\n"},
    {"\xff\xfe\xfc\0\xac\x20\x3d\xd8\x00\xde", 10, "\xc3\xbc\xe2\x82\xac\xf0\x9f\x98\x80"},
    {"\xfe\xff\0\xfc\x20\xac\xd8\x3d\xde\x00", 10, "\xc3\xbc\xe2\x82\xac\xf0\x9f\x98\x80"},
};

static const struct {
	const char *data;
	size_t len, line;
} refused[] = {
    {"a\ngr\xfcn", 6, 2},
    {"ab\0c", 4, 1},
    /* UTF-16 without a byte order mark, also after UTF-8. */
    {"{\0}\0", 4, 1},
    {"\0{\0}", 4, 1},
    {"{}\n\xff\xfe{\0}\0", 9, 2},
    /* UTF-32, whose little-endian mark begins with that of UTF-16. */
    {"\xff\xfe\0\0{\0\0\0", 8, 1},
    {"\0\0\xfe\xff\0\0\0{", 8, 1},
    /* Invalid UTF-16: unpaired surrogates, and an odd byte at the end. */
    {"\xff\xfe\x3d\xd8", 4, 1},
    {"\xff\xfe\n\0\x3d\xd8x\0", 8, 2},
    {"\xff\xfe\x00\xdex\0", 6, 1},
    {"\xff\xfex\0\n", 5, 1},
};

START_TEST(decodes_each_encoding_to_utf8)
{
	struct decoded text;

	ck_assert_int_eq(decoded_open(&text, saved[_i].data, saved[_i].len), 0);
	ck_assert_uint_eq(text.len, strlen(saved[_i].text));
	ck_assert_mem_eq(text.start, saved[_i].text, text.len);
	ck_assert_uint_eq(decoded_find_bad_line(&text), 0);
	decoded_done(&text);
	ck_assert_uint_eq(text.len, 0);
}
END_TEST

START_TEST(finds_the_first_line_that_is_not_text)
{
	struct decoded text;

	ck_assert_int_eq(decoded_open(&text, refused[_i].data, refused[_i].len), 0);
	ck_assert_uint_eq(decoded_find_bad_line(&text), refused[_i].line);
	decoded_done(&text);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("encoding");
	TCase *cases = tcase_create("encoding");

	tcase_add_loop_test(cases, decodes_each_encoding_to_utf8, 0, ARRAY_LENGTH(saved));
	tcase_add_loop_test(cases, finds_the_first_line_that_is_not_text, 0, ARRAY_LENGTH(refused));
	suite_add_tcase(suite, cases);
	return unit_run(suite);
}
