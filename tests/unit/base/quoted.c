/* Tests shell quoting for commands that localhsm prints for the user to run in bash or zsh. */
#include "base/quoted.h"

#include "base/bytes.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct {
	const char *word, *quoted, *in_sentence;
} words[] = {
    {"key", "key", "key"},
    {"0x01", "0x01", "0x01"},
    {"", "''", "$''"},
    {"a b", "'a b'", "$'a\\x20b'"},
    {"it's", "'it'\\''s'", "$'it\\x27s'"},
    {"=ls", "'=ls'", "$'=ls'"},
    {"$(id)`id`", "'$(id)`id`'", "$'\\x24\\x28id\\x29\\x60id\\x60'"},
    {"a\\nb", "'a\\nb'", "$'a\\x5cnb'"},
    {"gr\xc3\xbcn", "'gr\xc3\xbcn'", "$'gr\\xc3\\xbcn'"},
    {"x\nquit", "$'x\\nquit'", "$'x\\nquit'"},
    {"\t'!\\\x1b[2J", "$'\\t\\x27\\x21\\x5c\\x1b[2J'", "$'\\t\\x27\\x21\\x5c\\x1b\\x5b2J'"},
    {"a\xe2\x80\x8bz", "$'a\\xe2\\x80\\x8bz'", "$'a\\xe2\\x80\\x8bz'"},
    {"\xff\xc3", "$'\\xff\\xc3'", "$'\\xff\\xc3'"},
};

START_TEST(quotes_each_argument)
{
	struct bytes line = BYTES_INIT;

	quoted_append_word(&line, words[_i].word);
	ck_assert_str_eq(bytes_text(&line), words[_i].quoted);
	bytes_clear(&line);
	quoted_append_inner(&line, words[_i].word);
	ck_assert_str_eq(bytes_text(&line), words[_i].in_sentence);
	bytes_done(&line);
}
END_TEST

START_TEST(joins_arguments_and_options)
{
	struct bytes line = BYTES_INIT;

	quoted_append_words(&line, "key", "delete");
	quoted_append_option(&line, "--value", "a b");
	quoted_append_option(&line, "--value", "-b");
	bytes_append_text(&line, "\n");
	quoted_append_words(&line, "end");
	ck_assert_str_eq(bytes_text(&line), "key delete --value 'a b' --value=-b\nend");
	bytes_done(&line);
}
END_TEST

/* Asserts that the shell, running in 'locale', parses the quoted form of 'word' back to 'word'. */
static void expect_read_by(const char *shell, const char *locale, const char *word)
{
	struct bytes command = BYTES_INIT, script = BYTES_INIT;
	char read[64];
	size_t len;
	FILE *pipe;

	quoted_append_words(&script, "printf", "%s", word);
	/*
	 * Pass the script in an environment variable, because popen() uses /bin/sh, which may not
	 * support $'...' quoting.
	 */
	ck_assert_int_eq(setenv("SCRIPT", bytes_text(&script), 1), 0);
	bytes_append_format(&command, "LC_ALL=%s %s -c \"$SCRIPT\"", locale, shell);
	pipe = popen(bytes_text(&command), "r");
	ck_assert_ptr_nonnull(pipe);
	len = fread(read, 1, sizeof(read) - 1, pipe);
	read[len] = '\0';
	ck_assert_int_eq(pclose(pipe), 0);
	ck_assert_str_eq(read, word);
	bytes_done(&command);
	bytes_done(&script);
}

START_TEST(bash_and_zsh_parse_quoted_arguments_correctly)
{
	static const char *const shells[] = {"bash", "zsh"};

	for (size_t i = 0; i < ARRAY_LENGTH(shells); i++) {
		char look[64];

		(void)snprintf(look, sizeof(look), "command -v %s >/dev/null", shells[i]);
		if (system(look) != 0)
			continue;
		expect_read_by(shells[i], "C", words[_i].word);
		expect_read_by(shells[i], "C.UTF-8", words[_i].word);
	}
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("quoted");
	TCase *cases = tcase_create("quoted");

	tcase_add_loop_test(cases, quotes_each_argument, 0, ARRAY_LENGTH(words));
	tcase_add_test(cases, joins_arguments_and_options);
	tcase_add_loop_test(
	    cases, bash_and_zsh_parse_quoted_arguments_correctly, 0, ARRAY_LENGTH(words));
	suite_add_tcase(suite, cases);
	return unit_run(suite);
}
