/* Tests word wrapping of messages for a narrow terminal. */
#include "cli/fold.h"

#include "base/attributes.h"
#include "base/bytes.h"
#include "unit.h"

#define COLUMNS 24

static const struct {
	const char *text, *folded;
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
	"Run 'localhsm up \\\n  --hsms 1 --name \"a b\"'\n  now"},
    {"'a label of many words that is no command'", "'a label of many words\n  that is no command'"},
    {"The admin's key and 'an open quote", "The admin's key and 'an\n  open quote"},
};

START_TEST(wraps_text_to_the_terminal_width)
{
	struct bytes out = BYTES_INIT;

	fold_append(&out, texts[_i].text, COLUMNS);
	ck_assert_str_eq(bytes_text(&out), texts[_i].folded);
	bytes_done(&out);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("fold");
	TCase *cases = tcase_create("fold");

	tcase_add_loop_test(cases, wraps_text_to_the_terminal_width, 0, ARRAY_LENGTH(texts));
	suite_add_tcase(suite, cases);
	return unit_run(suite);
}
