/* Fuzzes the Client SDK 3 scripts and command lines that 'localhsm translate' reads. */
#include "fuzz.h"

#include "commands/localhsm/old-grammar.h"

#include <string.h>

static const struct translation fresh = {
    &old_grammar, .users = "3=alice,4=bob", .reads_no_files = true};

void fuzz_setup(void)
{
}

/*
 * Translates 'text', and returns true if every command was translated. The output must have no NUL
 * bytes, and an incomplete translation must have a note.
 */
static bool translate(void (*function)(struct translation *, const char *), const char *text)
{
	struct translation result = fresh;
	bool is_complete;

	function(&result, text);
	is_complete = result.n_open == 0;
	REQUIRE(!bytes_failed(&result.text) && !bytes_failed(&result.notes), "");
	REQUIRE(strlen(bytes_text(&result.text)) == result.text.len, bytes_text(&result.text));
	REQUIRE(is_complete || result.notes.len > 0, bytes_text(&result.text));
	translation_done(&result);
	return is_complete;
}

/*
 * Checks that translation leaves a shell script unchanged unless the result calls cloudhsm-cli or
 * configure-cli.
 */
static void check_unchanged(const char *text)
{
	struct translation result = fresh;
	struct bytes script = BYTES_INIT;
	const char *after;

	bytes_append_format(&script, "#!/bin/sh\n%s", text);
	translate_script(&result, bytes_text(&script));
	after = bytes_text(&result.text);
	REQUIRE(fuzz_equal(&script, &result.text) || strstr(after, "cloudhsm-cli") ||
		    strstr(after, "configure-cli"),
	    after);
	translation_done(&result);
	bytes_done(&script);
}

bool fuzz_input(const struct bytes *input)
{
	const char *text = bytes_text(input);

	(void)translate_users_are_valid(text);
	if (!strchr(text, '\n'))
		return translate(translate_line, text);
	check_unchanged(text);
	return translate(translate_script, text);
}
