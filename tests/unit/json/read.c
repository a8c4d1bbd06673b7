/*
 * Tests the JSON parser: the file encodings that it accepts, and its error messages, which give the
 * position, the cause, and a fix.
 */
#include "json/json.h"

#include "base/bytes.h"
#include "json/json-twins.h"
#include "unit.h"

#include <string.h>

#define REASON_MAX 160 /* Size of the smallest error buffer that any caller uses. */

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

/*
 * The same document in the encodings and layouts that editors, Windows, PowerShell, and jq produce.
 */
#define PRINTED "{\"a\":[1.50,\"\xc3\xbc\"],\"b\":null}"
#define SAVED(text) {text, sizeof(text) - 1}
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

START_TEST(accepts_common_encodings_and_layouts)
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
    {"", "line 1, column 1: the input is empty"},
    {" \n ", "line 2, column 2: the input is empty"},
    {"{", "line 1, column 2: the { on line 1 is never closed. The input might be truncated"},
    {"[1,", "line 1, column 4: the [ on line 1 is never closed. The input might be truncated"},
    {"[1,]", "line 1, column 3: JSON doesn't allow a trailing comma. Remove the comma"},
    {"{\"a\":1,}", "line 1, column 7: JSON doesn't allow a trailing comma. Remove the comma"},
    {"{\n\t\"a\": 1\n\t\"b\": 2\n}", "line 3, column 2: a comma is missing here"},
    {"{a:1}", "line 1, column 2: field names must be in double quotes (\")"},
    {"{'a':1}",
	"line 1, column 2: names and strings must be in double quotes (\"), not single quotes"},
    {"{\"a\" 1}", "line 1, column 6: expected a colon between the field name and its value"},
    {"{\"a\"}", "line 1, column 5: expected a colon between the field name and its value"},
    {"[1 2]", "line 1, column 4: a comma is missing here"},
    {"[1}", "line 1, column 3: expected ] to close the array"},
    {"1 2", "line 1, column 3: there is extra text after the end of the JSON value. Remove the "
	    "extra text"},
    {"{} x", "line 1, column 4: there is extra text after the end of the JSON value. Remove the "
	     "extra text"},
    {"// comment\n1", "line 1, column 1: JSON doesn't allow comments. Remove the comment"},
    {"tru", "line 1, column 1: strings must be in double quotes (\"). Only numbers, true, false, "
	    "and null are unquoted"},
    {"trUe", "line 1, column 1: strings must be in double quotes (\"). Only numbers, true, false, "
	     "and null are unquoted"},
    {"nul1", "line 1, column 1: strings must be in double quotes (\"). Only numbers, true, false, "
	     "and null are unquoted"},
    {"NaN", "line 1, column 1: JSON doesn't allow NaN or Infinity. Use a finite number or null"},
    {"+1", "line 1, column 1: a number must start with a digit, or with a minus sign and a digit"},
    {"01", "line 1, column 2: numbers must be decimal and can't have leading zeros"},
    {"-", "line 1, column 1: a number must start with a digit, or with a minus sign and a digit"},
    {"1.", "line 1, column 3: a digit is missing here"},
    {".5", "line 1, column 1: a number must start with a digit, or with a minus sign and a digit"},
    {"1e", "line 1, column 3: a digit is missing here"},
    {"[1e999]", "line 1, column 2: the number is out of range"},
    {"0.1234567890123456789012345678901234567890123456789012345678901234567890",
	"line 1, column 1: the number is too long. The limit is 63 characters"},
    {"\"abc",
	"line 1, column 5: a string is missing its closing quote. The input might be truncated"},
    {"\"a\nb\"", "line 1, column 3: the line ends inside a string. Add the closing quote, or write "
		 "the line break as \\n"},
    {"\"\\x\"",
	"line 1, column 3: this escape sequence is not valid. To include a backslash, write \\\\"},
    {"\"\\",
	"line 1, column 3: this escape sequence is not valid. To include a backslash, write \\\\"},
    {"\"\\u12\"", "line 1, column 4: \\u must be followed by four hexadecimal digits"},
    {"\"\\u0000\"",
	"line 1, column 8: strings can't contain the NUL character. Remove the \\u0000"},
    {"\"\\ud83d\"", "line 1, column 8: this \\u escape is an unpaired UTF-16 surrogate"},
    {"\"\\ud83d\\u0041\"", "line 1, column 14: this \\u escape is an unpaired UTF-16 surrogate"},
    {"\"\\ude00\"", "line 1, column 8: this \\u escape is an unpaired UTF-16 surrogate"},
    {"\"\xc3\xa4\x80\"",
	"line 1, column 3: the byte 0x80 is not valid UTF-8. Save the file as UTF-8"},
    {"\"\xc0\xaf\"", "line 1, column 2: the byte 0xc0 is not valid UTF-8 (in Latin-1, it is "
		     "\xc3\x80). Save the file as UTF-8"},
    {"\"\xe0\x80\xaf\"", "line 1, column 2: the byte 0xe0 is not valid UTF-8 (in Latin-1, it is "
			 "\xc3\xa0). Save the file as UTF-8"},
    {"\"\xed\xa0\x80\"", "line 1, column 2: this is an incomplete or invalid Unicode character. "
			 "Save the file as UTF-8"},
    {"\"\xf4\x90\x80\x80\"", "line 1, column 2: the byte 0xf4 is not valid UTF-8 (in Latin-1, it "
			     "is \xc3\xb4). Save the file as UTF-8"},
    {"\"\xff\"", "line 1, column 2: the byte 0xff is not valid UTF-8 (in Latin-1, it is \xc3\xbf). "
		 "Save the file as UTF-8"},
    {"\"\xe2\x82\"", "line 1, column 2: the byte 0xe2 is not valid UTF-8 (in Latin-1, it is "
		     "\xc3\xa2). Save the file as UTF-8"},
    /* The following inputs show common mistakes in otherwise valid files. */
    {"{\"a\": 1, // one\n}", "line 1, column 10: JSON doesn't allow comments. Remove the comment"},
    {"{\"a\": /* one */ 1}", "line 1, column 7: JSON doesn't allow comments. Remove the comment"},
    {"# hosts\n{}", "line 1, column 1: JSON doesn't allow comments. Remove the comment"},
    {"{\r  \"a\": 1,\r}\r",
	"line 2, column 9: JSON doesn't allow a trailing comma. Remove the comma"},
    {"{\r\n  \"a\": 1,\r\n}\r\n",
	"line 2, column 9: JSON doesn't allow a trailing comma. Remove the comma"},
    {"{,}", "line 1, column 2: expected a field name in double quotes (\")"},
    {"{\"a\": 1,, \"b\": 2}", "line 1, column 9: expected a field name in double quotes (\")"},
    {"[1,,2]", "line 1, column 4: a value is missing here"},
    {"{\"a\": }", "line 1, column 7: a value is missing here"},
    {"{\"a\" = 1}", "line 1, column 6: expected a colon between the field name and its value"},
    {"{\"a\": 1; \"b\": 2}", "line 1, column 8: expected a comma or a closing bracket"},
    {"{\"a\": \"say \"hi\"\"}", "line 1, column 13: a comma is missing here, or a double quote in "
				"the preceding string must be escaped as \\\""},
    {"{\xe2\x80\x9c"
     "a\xe2\x80\x9d: 1}",
	"line 1, column 2: JSON doesn't allow curly quotes. Use straight double quotes (\")"},
    {"{\"a\":\xc2\xa0"
     "1}",
	"line 1, column 6: JSON doesn't allow this Unicode character, which may be invisible. "
	"Replace it with an ordinary space"},
    {"{\"a\": True}", "line 1, column 7: strings must be in double quotes (\"). Only numbers, "
		      "true, false, and null are unquoted"},
    {"{\"a\": None}", "line 1, column 7: strings must be in double quotes (\"). Only numbers, "
		      "true, false, and null are unquoted"},
    {"{\"a\": -Infinity}",
	"line 1, column 7: JSON doesn't allow NaN or Infinity. Use a finite number or null"},
    {"{\"a\": 0x10}", "line 1, column 8: numbers must be decimal and can't have leading zeros"},
    {"{\"a\": \"C:\\Users\"}",
	"line 1, column 11: this escape sequence is not valid. To include a backslash, write \\\\"},
    {"{\"a\": \"x\ty\"}", "line 1, column 9: a tab in a string must be written as \\t"},
    {"{\"name\": \"J\xfcrgen\"}", "line 1, column 12: the byte 0xfc is not valid UTF-8 (in "
				  "Latin-1, it is \xc3\xbc). Save the file as UTF-8"},
    {"{\"a\": 1}\n{\"a\": 2}\n", "line 2, column 1: there is extra text after the end of the JSON "
				 "value. Remove the extra text"},
    {"{\"a\": 1}}",
	"line 1, column 9: this closing bracket has no matching opening bracket. Remove it"},
    {"{}\x1a", "line 1, column 3: there is a control character (0x1a) here. Remove it"},
    {"{}\n\xef\xbb\xbf{}", "line 2, column 1: a byte-order mark is allowed only at the start of "
			   "the file. Remove this one"},
    {"{\n\"a\": {\n\"b\": [1, 2",
	"line 3, column 11: the [ on line 3 is never closed. The input might be truncated"},
    {"\n<!DOCTYPE html>\n<html>",
	"line 2, column 1: this is HTML or XML, not JSON. Check that you specified the right file"},
    {"<html>",
	"line 1, column 1: this is HTML or XML, not JSON. Check that you specified the right file"},
    {"---\na: 1\n", "line 1, column 1: this is YAML, not JSON. Convert it to JSON first"},
    {"clusters:\n  - name: one\n",
	"line 1, column 1: this is YAML, not JSON. Convert it to JSON first"},
    {"- a\n", "line 1, column 1: this is YAML, not JSON. Convert it to JSON first"},
    {"-----BEGIN PUBLIC KEY-----\n",
	"line 1, column 1: this is PEM, not JSON. Check that you specified the right file"},
    {"{\\rtf1\\ansi {}}",
	"line 1, column 1: this is rich text (RTF), not JSON. Save the file as plain text"},
    {"```json\n{}\n```\n",
	"line 1, column 1: this line is a Markdown code fence, not JSON. Remove the line"},
    {"PK\003\004", "line 1, column 1: this is a ZIP archive, not JSON. Check that you specified "
		   "the right file"},
    {"\x1f\x8b\x08", "line 1, column 1: this is a gzip archive, not JSON. Check that you specified "
		     "the right file"},
    {DEEP_32("[") "[", "line 1, column 34: the JSON is nested too deeply. The limit is 32 levels"},
    {"{\"a\":1,\"a\":2}",
	"line 1, column 8: this field is already defined on line 1. Remove one of the two"},
    {"{\"x\":{\"a\":1,\"b\":[{\"c\":1}]},\n\"y\":{\"a\":1,\"b\":2,\"\\u0061\":3}}",
	"line 2, column 18: this field is already defined on line 2. Remove one of the two"},
    {"[{\"k\":{}},{\"k\":1,\"\":2,\"\":3}]",
	"line 1, column 23: this field is already defined on line 1. Remove one of the two"},
};

START_TEST(rejects_invalid_json_with_position_and_cause)
{
	refuse(refused[_i].text, strlen(refused[_i].text), refused[_i].reason);
}
END_TEST

START_TEST(rejects_an_embedded_nul)
{
	char reason[20] = "";

	refuse("[1]\0", 4, "line 1, column 4: there is a NUL byte here. Save the file as UTF-8");
	refuse("[1]\1", 4, "line 1, column 4: there is a control character (0x01) here. Remove it");
	/* UTF-16 without a byte order mark, and UTF-32 with one. */
	refuse("[\0]\0", 4, "line 1, column 2: there is a NUL byte here. Save the file as UTF-8");
	refuse("\xff\xfe\0\0[\0\0\0]\0\0\0", 12,
	    "line 1, column 1: there is a NUL byte here. Save the file as UTF-8");
	refuse("\"a\0b\"", 5,
	    "line 1, column 3: a control character in a string must be written as a \\u escape");
	/* The error message is truncated to fit the buffer. */
	ck_assert_ptr_null(json_parse("[1]\0", 4, reason, sizeof(reason)));
	ck_assert_str_eq(reason, "line 1, column 4: t");
	ck_assert_ptr_null(json_parse("[1", 2, reason, sizeof(reason)));
}
END_TEST

/* For UTF-16 input, errors report the line and column that an editor would show. */
START_TEST(reports_error_positions_in_utf16_input)
{
	static const char late[] = "\xff\xfe[\0\r\0\n\0\xfc\0]\0";
	static const char half[] = "\xff\xfe\"\0\x3d\xd8\"\0";

	refuse(late, sizeof(late) - 1, "line 2, column 1: a value is missing here");
	refuse(half, sizeof(half) - 1,
	    "line 1, column 2: this is an incomplete or invalid Unicode character. Save the file "
	    "as UTF-8");
}
END_TEST

#define WRAPPED "{\"signature\": \"\nQUJD\r\nRA==\n\", \"n\": 10, \"m\": \"x\"}"

START_TEST(accepts_line_breaks_in_base64_only_on_request)
{
	static const char twins[] = "{\"a\nb\":1,\"a\\nb\":2}";
	struct json *json = parse(WRAPPED, strlen(WRAPPED), true);
	char reason[REASON_MAX];

	ck_assert_str_eq(json_string(json_member(json, "signature")), "\nQUJD\r\nRA==\n");
	ck_assert_double_eq(json_number(json_member(json, "n")), 10);
	ck_assert_str_eq(json_string(json_member(json, "m")), "x");
	json_free(json);
	refuse(WRAPPED, strlen(WRAPPED),
	    "line 1, column 16: the line ends inside a string. Add the closing quote, or write the "
	    "line break as \\n");
	ck_assert_ptr_null(json_parse_wrapped("\"a-\nb\"", 6, reason, sizeof(reason)));
	ck_assert_ptr_null(json_parse_wrapped("\"a\nb", 4, reason, sizeof(reason)));
	ck_assert_ptr_null(json_parse_wrapped(twins, strlen(twins), reason, sizeof(reason)));
	ck_assert_str_eq(reason,
	    "line 2, column 6: this field is already defined on line 1. Remove one of the two");
}
END_TEST

/*
 * Stored JSON may have duplicate keys, because earlier releases saved the encryption context {"A":
 * 1, "a": 2} with both keys in lowercase.
 */
START_TEST(stored_json_may_have_duplicate_keys)
{
	struct json *record = json_parse_with_twins("{\"context\": {\"a\": 1, \"a\": 2}}");
	bool found = true;

	ck_assert_uint_eq(json_count(json_member(record, "context")), 2);
	ck_assert(json_find_twins(record, &found) && !found);
	ck_assert(json_find_twins(json_member(record, "context"), &found) && found);
	json_free(record);
}
END_TEST

START_TEST(accepts_the_maximum_nesting_depth)
{
	static const char deep[] = DEEP_32("[") DEEP_32("]");

	json_free(parse(deep, sizeof(deep) - 1, false));
}
END_TEST

/* Detecting a duplicate key must be fast, even in an object with 100,000 fields. */
START_TEST(finds_a_duplicate_key_in_a_large_object)
{
	struct bytes text = BYTES_INIT;

	bytes_append_text(&text, "{");
	for (int i = 0; i < 100000; i++)
		bytes_append_format(&text, "\"name%d\":%d,\n", i, i);
	bytes_append_text(&text, "\"name77777\":0}");
	refuse(bytes_text(&text), text.len,
	    "line 100001, column 1: this field is already defined on line 77778. Remove one of the "
	    "two");
	bytes_done(&text);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("json-read");
	TCase *cases = tcase_create("json-read");

	tcase_add_loop_test(cases, accepts_common_encodings_and_layouts, 0, ARRAY_LENGTH(saved));
	tcase_add_loop_test(
	    cases, rejects_invalid_json_with_position_and_cause, 0, ARRAY_LENGTH(refused));
	tcase_add_test(cases, rejects_an_embedded_nul);
	tcase_add_test(cases, reports_error_positions_in_utf16_input);
	tcase_add_test(cases, accepts_line_breaks_in_base64_only_on_request);
	tcase_add_test(cases, stored_json_may_have_duplicate_keys);
	tcase_add_test(cases, accepts_the_maximum_nesting_depth);
	tcase_add_test(cases, finds_a_duplicate_key_in_a_large_object);
	suite_add_tcase(suite, cases);
	return unit_run(suite);
}
