/* Tests word wrapping for a narrow terminal. */
#include "base/wrap.h"

#include "base/attributes.h"
#include "base/bytes.h"
#include "unit.h"

#define COLUMNS 24
#define INDENT 2

static const struct {
	const char *text, *wrapped;
} texts[] = {
    {"", ""},
    {"Hint: this one just fits\n", "Hint: this one just fits\n"},
    {"Hint: this one is too long\n\n  tip: and so is this line",
	"Hint: this one is too\n  long\n\n  tip: and so is this\n    line"},
    {"Gr\xc3\xbc\xc3\x9f"
     "e count by letter, yes",
	"Gr\xc3\xbc\xc3\x9f"
	"e count by letter,\n  yes"},
    {"See /a/path/that/no/line/can/hold now", "See\n  /a/path/that/no/line/can/hold\n  now"},
    {"To begin, run 'localhsm up', then go", "To begin, run\n  'localhsm up', then go"},
    {"Run 'localhsm up --hsms 1 --name \"a b\"' now",
	"Run\n  'localhsm up --hsms 1 --name \"a b\"'\n  now"},
    {"It is broken (see 'localhsm check')", "It is broken (see\n  'localhsm check')"},
    {"It is still broken ('key list' fails)", "It is still broken\n  ('key list' fails)"},
    {"Please enter 'login --username o'brien'.", "Please enter\n  'login --username o'brien'."},
    {"An 'open quote ends with its line\nand the users' keys",
	"An 'open quote ends with\n  its line\nand the users' keys"},
    {"The admin's key and 'an open quote", "The admin's key and 'an\n  open quote"},
};

START_TEST(wraps_text_to_the_terminal_width)
{
	struct bytes out = BYTES_INIT;

	wrap_append(&out, texts[_i].text, 0, INDENT, COLUMNS);
	ck_assert_str_eq(bytes_text(&out), texts[_i].wrapped);
	bytes_done(&out);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("wrap");
	TCase *cases = tcase_create("wrap");

	tcase_add_loop_test(cases, wraps_text_to_the_terminal_width, 0, ARRAY_LENGTH(texts));
	suite_add_tcase(suite, cases);
	return unit_run(suite);
}
