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
    /* UTF-16 without a byte order mark. */
    {"{\0}\0", 4, "{}"},
    {"\0{\0}", 4, "{}"},
    {"\xff\xfe\xfc\0\xac\x20\x3d\xd8\x00\xde", 10, "\xc3\xbc\xe2\x82\xac\xf0\x9f\x98\x80"},
    {"\xfe\xff\0\xfc\x20\xac\xd8\x3d\xde\x00", 10, "\xc3\xbc\xe2\x82\xac\xf0\x9f\x98\x80"},
    {"\xff\xfe\0\0{\0\0\0\x00\xf6\x01\0", 12, "{\xf0\x9f\x98\x80"},
    {"\0\0\xfe\xff\0\0\0{\0\x01\xf6\x00", 12, "{\xf0\x9f\x98\x80"},
    {"{\0\0\0}\0\0\0", 8, "{}"},
    {"\0\0\0{\0\0\0}", 8, "{}"},
    {"{\0\0\0\0\0\x11\0}\0", 10, "{\xed\xa0\x80\xed\xa0\x80"},
    /* Invalid UTF-16: unpaired surrogates, and an odd byte at the end. */
    {"\xff\xfe\x3d\xd8", 4, "\xed\xa0\x80"},
    {"\xff\xfe\x3d\xd8x\0", 6, "\xed\xa0\x80x"},
    {"\xff\xfe\x00\xdex\0", 6, "\xed\xa0\x80x"},
    {"\xff\xfex\0\n", 5, "x\xed\xa0\x80"},
    /* Windows-1252 has no byte order mark, so it is left unchanged for the parser to reject. */
    {"gr\xfcn", 4, "gr\xfcn"},
};

START_TEST(decodes_each_encoding_to_utf8)
{
	struct decoded text;

	ck_assert_int_eq(decoded_open(&text, saved[_i].data, saved[_i].len), 0);
	ck_assert_uint_eq(text.len, strlen(saved[_i].text));
	ck_assert_mem_eq(text.start, saved[_i].text, text.len);
	decoded_done(&text);
	ck_assert_uint_eq(text.len, 0);
}
END_TEST

START_TEST(preserves_an_embedded_nul)
{
	struct decoded text;

	ck_assert_int_eq(decoded_open(&text, "ab\0c", 4), 0);
	ck_assert_uint_eq(text.len, 4);
	ck_assert_mem_eq(text.start, "ab\0c", 4);
	decoded_done(&text);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("encoding");
	TCase *cases = tcase_create("encoding");

	tcase_add_loop_test(cases, decodes_each_encoding_to_utf8, 0, ARRAY_LENGTH(saved));
	tcase_add_test(cases, preserves_an_embedded_nul);
	suite_add_tcase(suite, cases);
	return unit_run(suite);
}
