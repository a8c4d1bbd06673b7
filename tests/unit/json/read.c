/* Reading of JSON: as people save it, and what is refused, with its place, cause and remedy. */
#include "json/json.h"

#include "base/bytes.h"
#include "json/json-twins.h"
#include "unit.h"

#include <string.h>

#define REASON_MAX 160 /* the least that a caller has room for */

static struct json *parse(const void *data, size_t len, bool is_wrapped)
{
	char reason[REASON_MAX] = "";
	struct json *json = is_wrapped ? json_parse_wrapped(data, len, reason, sizeof(reason))
				       : json_parse(data, len, reason, sizeof(reason));

	ck_assert_msg(json != NULL, "%s", reason);
	return json;
}

static void refuse(const void *data, size_t len, const char *expected)
{
	char reason[REASON_MAX] = "";

	ck_assert_ptr_null(json_parse(data, len, reason, sizeof(reason)));
	ck_assert_str_eq(reason, expected);
}

/* One document, as editors, Windows, PowerShell and jq save it. */
#define PRINTED "{\"a\":[1.50,\"\xc3\xbc\"],\"b\":null}"
#define SAVED(text)                                                                                \
	{                                                                                          \
		text, sizeof(text) - 1                                                             \
	}
static const struct {
	const char *data;
	size_t len;
} saved[] = {
    SAVED(PRINTED),
    SAVED("\xef\xbb\xbf" PRINTED "\r\n"),
    SAVED("{\r\n  \"a\": [\r\n    1.50,\r\n    \"\xc3\xbc\"\r\n  ],\r\n  \"b\": null\r\n}"),
    SAVED("{\r\"a\":[1.50,\"\xc3\xbc\"],\r\"b\":null\r}\r"),
    SAVED("\n\n \t{\"a\" : [1.50 , \"\\u00fc\"] ,  \"b\": null }  \t\n\n\n"),
    SAVED(
	"\xff\xfe{\0\"\0a\0\"\0:\0[\0001\0.\0005\0000\0,\0\"\0\xfc\0\"\0]\0,\0\"\0b\0\"\0:\0n\0u\0"
	"l\0l\0}\0\r\0\n\0"),
    SAVED(
	"\xfe\xff\0{\0\"\0a\0\"\0:\0[\0001\0.\0005\0000\0,\0\"\0\xfc\0\"\0]\0,\0\"\0b\0\"\0:\0n\0u"
	"\0l\0l\0}\0\n"),
};

START_TEST(reads_as_saved)
{
	struct json *json = parse(saved[_i].data, saved[_i].len, false);
	struct bytes out = BYTES_INIT;

	json_print(json, 0, &out);
	ck_assert_str_eq(bytes_text(&out), PRINTED);
	bytes_done(&out);
	json_free(json);
}
END_TEST

#define TEN(x) x x x x x x x x x x
#define DEEP_32(x) TEN(x) TEN(x) TEN(x) x x

static const struct {
	const char *text, *reason;
} refused[] = {
    {"", "line 1, column 1: it is empty"},
    {" \n ", "line 2, column 2: it is empty"},
    {"{", "line 1, column 2: the end is missing: the { of line 1 is not closed, or it was "
	  "cut off"},
    {"[1,", "line 1, column 4: the end is missing: the [ of line 1 is not closed, or it was "
	    "cut off"},
    {"[1,]", "line 1, column 3: there is a comma too many, with nothing behind it: remove it"},
    {"{\"a\":1,}",
	"line 1, column 7: there is a comma too many, with nothing behind it: remove it"},
    {"{\n\t\"a\": 1\n\t\"b\": 2\n}", "line 3, column 2: a comma is missing before this"},
    {"{a:1}", "line 1, column 2: a name stands in double quotes (\")"},
    {"{'a':1}",
	"line 1, column 2: names and strings stand in double quotes (\"), not in single ones"},
    {"{\"a\" 1}",
	"line 1, column 6: the colon between a name and its value is missing before this"},
    {"{\"a\"}", "line 1, column 5: the colon between a name and its value is missing before this"},
    {"[1 2]", "line 1, column 4: a comma is missing before this"},
    {"[1}", "line 1, column 3: the ] that closes the array is missing before this"},
    {"1 2", "line 1, column 3: the JSON ends before this, and only one is taken: remove the rest"},
    {"{} x", "line 1, column 4: the JSON ends before this, and only one is taken: remove the rest"},
    {"// comment\n1", "line 1, column 1: JSON has no comments: remove it"},
    {"tru", "line 1, column 1: strings stand in double quotes (\"), unlike true, false, null and "
	    "numbers"},
    {"trUe", "line 1, column 1: strings stand in double quotes (\"), unlike true, false, null and "
	     "numbers"},
    {"nul1", "line 1, column 1: strings stand in double quotes (\"), unlike true, false, null and "
	     "numbers"},
    {"NaN", "line 1, column 1: JSON has no such number: write null, or a number"},
    {"+1", "line 1, column 1: a number begins with a digit, or with - and a digit"},
    {"01", "line 1, column 2: numbers are decimal and do not begin with 0"},
    {"-", "line 1, column 1: a number begins with a digit, or with - and a digit"},
    {"1.", "line 1, column 3: a digit is missing here"},
    {".5", "line 1, column 1: a number begins with a digit, or with - and a digit"},
    {"1e", "line 1, column 3: a digit is missing here"},
    {"[1e999]", "line 1, column 2: number out of range"},
    {"0.1234567890123456789012345678901234567890123456789012345678901234567890",
	"line 1, column 1: number too long: the limit is 63 characters"},
    {"\"abc", "line 1, column 5: a string has no closing \", or it was cut off"},
    {"\"a\nb\"", "line 1, column 3: the line ends within a string: close it with \", or write \\n"},
    {"\"\\x\"", "line 1, column 3: this cannot follow a \\: a backslash itself is written \\\\"},
    {"\"\\", "line 1, column 3: this cannot follow a \\: a backslash itself is written \\\\"},
    {"\"\\u12\"", "line 1, column 4: four hexadecimal digits follow \\u"},
    {"\"\\u0000\"", "line 1, column 8: the character NUL is not taken: remove it"},
    {"\"\\ud83d\"", "line 1, column 8: this is half of a character: two \\u make one"},
    {"\"\\ud83d\\u0041\"", "line 1, column 14: this is half of a character: two \\u make one"},
    {"\"\\ude00\"", "line 1, column 8: this is half of a character: two \\u make one"},
    {"\"\xc3\xa4\x80\"", "line 1, column 3: the byte 0x80 is not UTF-8: save it as UTF-8"},
    {"\"\xc0\xaf\"", "line 1, column 2: the byte 0xc0 is not UTF-8 (in Latin-1 it is \xc3\x80"
		     "): save it as UTF-8"},
    {"\"\xe0\x80\xaf\"", "line 1, column 2: the byte 0xe0 is not UTF-8 (in Latin-1 it is \xc3\xa0"
			 "): save it as UTF-8"},
    {"\"\xed\xa0\x80\"", "line 1, column 2: half a character is here: save it as UTF-8"},
    {"\"\xf4\x90\x80\x80\"",
	"line 1, column 2: the byte 0xf4 is not UTF-8 (in Latin-1 it is \xc3\xb4"
	"): save it as UTF-8"},
    {"\"\xff\"", "line 1, column 2: the byte 0xff is not UTF-8 (in Latin-1 it is \xc3\xbf"
		 "): save it as UTF-8"},
    {"\"\xe2\x82\"", "line 1, column 2: the byte 0xe2 is not UTF-8 (in Latin-1 it is \xc3\xa2"
		     "): save it as UTF-8"},
    /* Nothing else need be wrong with the file. */
    {"{\"a\": 1, // one\n}", "line 1, column 10: JSON has no comments: remove it"},
    {"{\"a\": /* one */ 1}", "line 1, column 7: JSON has no comments: remove it"},
    {"# hosts\n{}", "line 1, column 1: JSON has no comments: remove it"},
    {"{\r  \"a\": 1,\r}\r",
	"line 2, column 9: there is a comma too many, with nothing behind it: remove it"},
    {"{\r\n  \"a\": 1,\r\n}\r\n",
	"line 2, column 9: there is a comma too many, with nothing behind it: remove it"},
    {"{,}", "line 1, column 2: a name in double quotes (\") is missing before this"},
    {"{\"a\": 1,, \"b\": 2}",
	"line 1, column 9: a name in double quotes (\") is missing before this"},
    {"[1,,2]", "line 1, column 4: a value is missing before this"},
    {"{\"a\": }", "line 1, column 7: a value is missing before this"},
    {"{\"a\" = 1}",
	"line 1, column 6: the colon between a name and its value is missing before this"},
    {"{\"a\": 1; \"b\": 2}",
	"line 1, column 8: a comma or the end of the list is missing before this"},
    {"{\"a\": \"say \"hi\"\"}",
	"line 1, column 13: a comma is missing before this, or a \\ before a \" within the string"},
    {"{\xe2\x80\x9c"
     "a\xe2\x80\x9d: 1}",
	"line 1, column 2: these are typographic quotes: write straight ones (\")"},
    {"{\"a\":\xc2\xa0"
     "1}",
	"line 1, column 6: this is no ordinary blank: type it anew"},
    {"{\"a\": True}", "line 1, column 7: strings stand in double quotes (\"), unlike true, false, "
		      "null and numbers"},
    {"{\"a\": None}", "line 1, column 7: strings stand in double quotes (\"), unlike true, false, "
		      "null and numbers"},
    {"{\"a\": -Infinity}", "line 1, column 7: JSON has no such number: write null, or a number"},
    {"{\"a\": 0x10}", "line 1, column 8: numbers are decimal and do not begin with 0"},
    {"{\"a\": \"C:\\Users\"}",
	"line 1, column 11: this cannot follow a \\: a backslash itself is written \\\\"},
    {"{\"a\": \"x\ty\"}", "line 1, column 9: a tab in a string is written \\t"},
    {"{\"name\": \"J\xfcrgen\"}",
	"line 1, column 12: the byte 0xfc is not UTF-8 (in Latin-1 it is \xc3\xbc"
	"): save it as UTF-8"},
    {"{\"a\": 1}\n{\"a\": 2}\n",
	"line 2, column 1: the JSON ends before this, and only one is taken: remove the rest"},
    {"{\"a\": 1}}", "line 1, column 9: this closes nothing: remove it"},
    {"{}\x1a", "line 1, column 3: there is a control character (0x1a) here: remove it"},
    {"{}\n\xef\xbb\xbf{}",
	"line 2, column 1: this is a byte-order mark within the text: remove it"},
    {"{\n\"a\": {\n\"b\": [1, 2", "line 3, column 11: the end is missing: the [ of line 3 is not "
				  "closed, or it was cut off"},
    {"\n<!DOCTYPE html>\n<html>",
	"line 2, column 1: this is HTML or XML, not JSON: check which file this is"},
    {"<html>", "line 1, column 1: this is HTML or XML, not JSON: check which file this is"},
    {"---\na: 1\n", "line 1, column 1: this is YAML, not JSON: convert it first"},
    {"clusters:\n  - name: one\n", "line 1, column 1: this is YAML, not JSON: convert it first"},
    {"- a\n", "line 1, column 1: this is YAML, not JSON: convert it first"},
    {"-----BEGIN PUBLIC KEY-----\n",
	"line 1, column 1: this is PEM, not JSON: check which file this is"},
    {"{\\rtf1\\ansi {}}", "line 1, column 1: this is rich text, not JSON: save it as plain text"},
    {"```json\n{}\n```\n", "line 1, column 1: this line is Markdown, not JSON: remove it"},
    {"PK\003\004", "line 1, column 1: this is a ZIP archive, not JSON: check which file this is"},
    {"\x1f\x8b\x08",
	"line 1, column 1: this is a gzip archive, not JSON: check which file this is"},
    {DEEP_32("[") "[", "line 1, column 34: nested too deeply: the limit is 32 levels"},
    {"{\"a\":1,\"a\":2}",
	"line 1, column 8: a member of this name is there twice, first on line 1: remove one"},
    {"{\"x\":{\"a\":1,\"b\":[{\"c\":1}]},\n\"y\":{\"a\":1,\"b\":2,\"\\u0061\":3}}",
	"line 2, column 18: a member of this name is there twice, first on line 2: remove one"},
    {"[{\"k\":{}},{\"k\":1,\"\":2,\"\":3}]",
	"line 1, column 23: a member of this name is there twice, first on line 1: remove one"},
};

START_TEST(refuses)
{
	refuse(refused[_i].text, strlen(refused[_i].text), refused[_i].reason);
}
END_TEST

START_TEST(refuses_a_nul_in_the_text)
{
	char reason[20] = "";

	refuse("[1]\0", 4, "line 1, column 4: there is a control character (0x00) here: remove it");
	refuse(
	    "\"a\0b\"", 5, "line 1, column 3: a control character in a string is written \\u00..");
	/* What has no room is cut. */
	ck_assert_ptr_null(json_parse("[1]\0", 4, reason, sizeof(reason)));
	ck_assert_str_eq(reason, "line 1, column 4: t");
	ck_assert_ptr_null(json_parse("[1", 2, reason, sizeof(reason)));
}
END_TEST

/* Places in a text that was in another encoding are those that an editor shows. */
START_TEST(refuses_what_is_wrong_in_utf_16)
{
	static const char late[] = "\xff\xfe[\0\r\0\n\0\xfc\0]\0";
	static const char half[] = "\xff\xfe\"\0\x3d\xd8\"\0";

	refuse(late, sizeof(late) - 1, "line 2, column 1: a value is missing before this");
	refuse(
	    half, sizeof(half) - 1, "line 1, column 2: half a character is here: save it as UTF-8");
}
END_TEST

#define WRAPPED "{\"signature\": \"\nQUJD\r\nRA==\n\", \"n\": 10, \"m\": \"x\"}"

START_TEST(takes_wrapped_base64_where_it_is_expected)
{
	static const char twins[] = "{\"a\nb\":1,\"a\\nb\":2}";
	struct json *json = parse(WRAPPED, strlen(WRAPPED), true);
	char reason[REASON_MAX];

	ck_assert_str_eq(json_string(json_member(json, "signature")), "\nQUJD\r\nRA==\n");
	ck_assert_double_eq(json_number(json_member(json, "n")), 10);
	ck_assert_str_eq(json_string(json_member(json, "m")), "x");
	json_free(json);
	refuse(WRAPPED, strlen(WRAPPED),
	    "line 1, column 16: the line ends within a string: close it with \", or write \\n");
	ck_assert_ptr_null(json_parse_wrapped("\"a-\nb\"", 6, reason, sizeof(reason)));
	ck_assert_ptr_null(json_parse_wrapped("\"a\nb", 4, reason, sizeof(reason)));
	ck_assert_ptr_null(json_parse_wrapped(twins, strlen(twins), reason, sizeof(reason)));
	ck_assert_str_eq(reason,
	    "line 2, column 6: a member of this name is there twice, first on line 1: remove one");
}
END_TEST

/* Earlier releases recorded the encryption context {"A": 1, "a": 2} so. */
START_TEST(a_stored_text_may_have_twins)
{
	struct json *record = json_parse_with_twins("{\"context\": {\"a\": 1, \"a\": 2}}");
	bool found = true;

	ck_assert_uint_eq(json_count(json_member(record, "context")), 2);
	ck_assert(json_find_twins(record, &found) && !found);
	ck_assert(json_find_twins(json_member(record, "context"), &found) && found);
	json_free(record);
}
END_TEST

START_TEST(depth_at_the_limit)
{
	static const char deep[] = DEEP_32("[") DEEP_32("]");

	json_free(parse(deep, sizeof(deep) - 1, false));
}
END_TEST

/* Finding the repeated one among very many names must not take for ever. */
START_TEST(many_members)
{
	struct bytes text = BYTES_INIT;

	bytes_append_text(&text, "{");
	for (int i = 0; i < 100000; i++)
		bytes_append_format(&text, "\"name%d\":%d,\n", i, i);
	bytes_append_text(&text, "\"name77777\":0}");
	refuse(bytes_text(&text), text.len,
	    "line 100001, column 1: a member of this name is there twice, first on line 77778: "
	    "remove one");
	bytes_done(&text);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("json-read");
	TCase *cases = tcase_create("json-read");

	tcase_add_loop_test(cases, reads_as_saved, 0, ARRAY_LENGTH(saved));
	tcase_add_loop_test(cases, refuses, 0, ARRAY_LENGTH(refused));
	tcase_add_test(cases, refuses_a_nul_in_the_text);
	tcase_add_test(cases, refuses_what_is_wrong_in_utf_16);
	tcase_add_test(cases, takes_wrapped_base64_where_it_is_expected);
	tcase_add_test(cases, a_stored_text_may_have_twins);
	tcase_add_test(cases, depth_at_the_limit);
	tcase_add_test(cases, many_members);
	suite_add_tcase(suite, cases);
	return unit_run(suite);
}
