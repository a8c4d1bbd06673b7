/* Tests the escaping of control characters in user-supplied text, for terminals and logs. */
#include "base/visible.h"

#include "base/bytes.h"
#include "unit.h"

#include <string.h>

static const struct {
	const char *text, *line, *lines, *record;
} texts[] = {
    {"gr\xc3\xbcn\n\tx", "gr\xc3\xbcn\\n\\tx", "gr\xc3\xbcn\n\tx", "gr\xc3\xbcn\\n\\tx"},
    {"a\\b'\"", "a\\b'\"", "a\\b'\"", "a\\\\b'\""},
    {"\x1b[2J\r\x7f", "\\u{1b}[2J\\r\\u{7f}", "\\u{1b}[2J\\r\\u{7f}", "\\u{1b}[2J\\r\\u{7f}"},
    /* U+009B is escaped because it starts a terminal control sequence. U+00A0 is left unchanged. */
    {"\xc2\x9b\xc2\xa0", "\\u{9b}\xc2\xa0", "\\u{9b}\xc2\xa0", "\\u{9b}\xc2\xa0"},
    /* These invisible characters are escaped: U+202E, U+200B, U+202C, U+2028, and U+E0041. */
    {"\xe2\x80\xae\xe2\x80\x8b\xe2\x80\xac", "\\u{202e}\\u{200b}\\u{202c}",
	"\\u{202e}\\u{200b}\\u{202c}", "\\u{202e}\\u{200b}\\u{202c}"},
    {"\xe2\x80\xa8\xf3\xa0\x81\x81", "\\u{2028}\\u{e0041}", "\\u{2028}\\u{e0041}",
	"\\u{2028}\\u{e0041}"},
    /* Invalid UTF-8: a stray continuation byte, and a truncated character. */
    {"\x9b\xc3", "\xef\xbf\xbd\xef\xbf\xbd", "\xef\xbf\xbd\xef\xbf\xbd", "\\x9b\\xc3"},
};

static void check(enum visible_form form, const char *text, const char *expected)
{
	struct bytes out = BYTES_INIT;

	visible_append(&out, form, text, strlen(text));
	ck_assert_str_eq(bytes_text(&out), expected);
	bytes_done(&out);
}

START_TEST(escapes_control_and_invisible_characters)
{
	check(VISIBLE_LINE, texts[_i].text, texts[_i].line);
	check(VISIBLE_LINES, texts[_i].text, texts[_i].lines);
	check(VISIBLE_RECORD, texts[_i].text, texts[_i].record);
}
END_TEST

START_TEST(escapes_nul_as_a_control_character)
{
	struct bytes out = BYTES_INIT;

	visible_append(&out, VISIBLE_LINE, "a\0b", 3);
	ck_assert_str_eq(bytes_text(&out), "a\\u{0}b");
	bytes_done(&out);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("visible");
	TCase *cases = tcase_create("visible");

	tcase_add_loop_test(
	    cases, escapes_control_and_invisible_characters, 0, ARRAY_LENGTH(texts));
	tcase_add_test(cases, escapes_nul_as_a_control_character);
	suite_add_tcase(suite, cases);
	return unit_run(suite);
}
