/* JSON trees: what is read, changing, and writing it again. */
#include "json/json.h"

#include "base/bytes.h"
#include "json/writer.h"
#include "unit.h"

#include <math.h>
#include <string.h>

static struct json *parse(const char *text)
{
	char reason[200] = "";
	struct json *json = json_parse(text, strlen(text), reason, sizeof(reason));

	ck_assert_msg(json != NULL, "%s: %s", text, reason);
	return json;
}

static void assert_prints(const struct json *json, unsigned indent, const char *expected)
{
	struct bytes out = BYTES_INIT;

	json_print(json, indent, &out);
	ck_assert(!bytes_failed(&out));
	ck_assert_str_eq(bytes_text(&out), expected);
	bytes_done(&out);
}

START_TEST(reads_every_type)
{
	struct json *json =
	    parse(" {\"o\":{},\"a\":[1,-2.5e1],\"s\":\"x\",\"t\":true,\"n\":null}\r\n");

	ck_assert_int_eq(json_type_of(json), JSON_OBJECT);
	ck_assert_uint_eq(json_count(json), 5);
	ck_assert_int_eq(json_type_of(json_member(json, "o")), JSON_OBJECT);
	ck_assert_int_eq(json_type_of(json_member(json, "a")), JSON_ARRAY);
	ck_assert_double_eq(json_number(json_at(json_member(json, "a"), 1)), -25);
	ck_assert_str_eq(json_string(json_member(json, "s")), "x");
	ck_assert(json_bool(json_member(json, "t")));
	ck_assert_int_eq(json_type_of(json_member(json, "n")), JSON_NULL);
	ck_assert_str_eq(json_name(json_at(json, 3)), "t");
	json_free(json);
	json_free(NULL);
}
END_TEST

START_TEST(asks_wrong_questions)
{
	struct json *json = parse("{\"a\":[1],\"s\":\"x\"}");

	ck_assert_ptr_null(json_member(json, "A"));
	ck_assert_ptr_null(json_member(json_member(json, "s"), "x"));
	ck_assert_ptr_null(json_member(NULL, "x"));
	ck_assert_ptr_null(json_at(json_member(json, "a"), 1));
	ck_assert_ptr_null(json_at(json_member(json, "s"), 0));
	ck_assert_uint_eq(json_count(json_member(json, "s")), 0);
	ck_assert_ptr_null(json_string(json));
	ck_assert_ptr_null(json_string(NULL));
	ck_assert(!json_bool(json));
	ck_assert_double_eq(json_number(json), 0);
	ck_assert_ptr_null(json_name(json));
	json_free(json);
}
END_TEST

START_TEST(walks)
{
	struct json *json = parse("[1,2,3]");
	double sum = 0;

	for (const struct json *at = json_first(json); at; at = json_next(at))
		sum += json_number(at);
	ck_assert_double_eq(sum, 6);
	ck_assert_ptr_null(json_first(json_first(json)));
	json_free(json);
}
END_TEST

/* Texts that come out as they went in, on one line. */
static const char *const kept[] = {
    "null",
    "true",
    "false",
    "0",
    "-1",
    "-0",
    "1.5",
    "0.1",
    "12345678901",
    "9007199254740991",
    "1e+300",
    "1.0",
    "1E2",
    "0.10",
    "-0.0",
    "9007199254740993",
    "0.1000000000000000055511151231257827",
    "{\"1\":[2.50,\"3\\\"4\"],\"-\":-1e3}",
    "\"\"",
    "\"a\\\"b\\\\c/d<e>\\n\\r\\t\\b\\f\\u0001\\u001f\"",
    "\"\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80\"",
    "[]",
    "{}",
    "[[],{},[1]]",
    "{\"b\":1,\"a\":{\"d\":[true,null],\"c\":\"x\"}}",
    "{\"\":1,\"A\":2,\"a\":3,\"\\n\":4}",
};

START_TEST(keeps)
{
	struct json *json = parse(kept[_i]);

	assert_prints(json, 0, kept[_i]);
	json_free(json);
}
END_TEST

static const struct {
	const char *text, *printed;
} rewritten[] = {
    {" [ 1 , 2 ] ", "[1,2]"},
    {"\xef\xbb\xbf[1]", "[1]"},
    {"\"\\u00e4\\ud83d\\ude00\\/\"", "\"\xc3\xa4\xf0\x9f\x98\x80/\""},
    {"\"\x7f\xc2\x80\xc2\x9b\xc2\x9f\xc2\xa0\"", "\"\\u007f\\u0080\\u009b\\u009f\xc2\xa0\""},
};

START_TEST(rewrites)
{
	struct json *json = parse(rewritten[_i].text);

	assert_prints(json, 0, rewritten[_i].printed);
	json_free(json);
}
END_TEST

START_TEST(prints_indented)
{
	struct json *json = parse("{\"a\":[1,{\"b\":[]}],\"c\":{},\"d\":\"x\"}");

	assert_prints(json, 2,
	    "{\n"
	    "  \"a\": [\n"
	    "    1,\n"
	    "    {\n"
	    "      \"b\": []\n"
	    "    }\n"
	    "  ],\n"
	    "  \"c\": {},\n"
	    "  \"d\": \"x\"\n"
	    "}");
	json_free(json);
}
END_TEST

START_TEST(builds)
{
	struct json *json = json_new_object(), *array = json_new_array();

	ck_assert(json_append(array, json_new_number(1)));
	ck_assert(json_append(array, json_new_bool(true)));
	ck_assert(json_append(array, json_new_null()));
	ck_assert(json_set(json, "array", array));
	ck_assert(json_set(json, "text", json_new_string("x")));
	assert_prints(json, 0, "{\"array\":[1,true,null],\"text\":\"x\"}");
	ck_assert(json_set(json, "array", json_new_bool(false)));
	ck_assert(json_set(json, "Array", json_new_object()));
	assert_prints(json, 0, "{\"array\":false,\"text\":\"x\",\"Array\":{}}");
	json_free(json);
}
END_TEST

START_TEST(building_refuses)
{
	struct json *object = json_new_object(), *array = json_new_array();

	ck_assert(!json_set(object, "a", NULL));
	ck_assert(!json_set(array, "a", json_new_null()));
	ck_assert(!json_append(array, NULL));
	ck_assert(!json_append(object, json_new_null()));
	assert_prints(object, 0, "{}");
	assert_prints(array, 0, "[]");
	json_free(object);
	json_free(array);
}
END_TEST

START_TEST(removes_and_copies)
{
	struct json *json = parse("{\"a\":[1,2,3],\"b\":{\"c\":1}}");
	struct json *copy = json_copy(json_member(json, "b"));

	json_remove_at(json_member_mutable(json, "a"), 1);
	json_remove_at(json_member_mutable(json, "a"), 7);
	json_remove(json_member_mutable(json, "b"), "c");
	json_remove(json, "none");
	assert_prints(json, 0, "{\"a\":[1,3],\"b\":{}}");
	assert_prints(copy, 0, "{\"c\":1}");
	ck_assert(json_set(json_at_mutable(json, 1), "d", copy));
	assert_prints(json, 0, "{\"a\":[1,3],\"b\":{\"d\":{\"c\":1}}}");
	json_free(json);
}
END_TEST

START_TEST(whole_numbers)
{
	static const struct {
		const char *text;
		bool is_whole;
		uint64_t number;
	} cases[] = {
	    {"0", true, 0},
	    {"9007199254740991", true, 9007199254740991},
	    {"9007199254740992", false, 7},
	    {"1e3", true, 1000},
	    {"1.5", false, 7},
	    {"-1", false, 7},
	    {"1e300", false, 7},
	    {"\"1\"", false, 7},
	    {"true", false, 7},
	};

	for (size_t i = 0; i < ARRAY_LENGTH(cases); i++) {
		struct json *json = parse(cases[i].text);
		uint64_t number = 7;

		ck_assert_int_eq(json_uint(json, &number), cases[i].is_whole);
		ck_assert_uint_eq(number, cases[i].number);
		json_free(json);
	}
}
END_TEST

START_TEST(type_names)
{
	ck_assert_str_eq(json_type_name(JSON_OBJECT), "an object");
	ck_assert_str_eq(json_type_name(JSON_ARRAY), "an array");
	ck_assert_str_eq(json_type_name(JSON_STRING), "a string");
	ck_assert_str_eq(json_type_name(JSON_NUMBER), "a number");
	ck_assert_str_eq(json_type_name(JSON_BOOL), "a boolean");
	ck_assert_str_eq(json_type_name(JSON_NULL), "null");
}
END_TEST

START_TEST(no_number)
{
	struct json *json = json_new_number((double)INFINITY);

	assert_prints(json, 0, "null");
	json_free(json);
}
END_TEST

START_TEST(writer_writes_as_it_comes)
{
	struct bytes out = BYTES_INIT;
	struct json_writer writer;

	json_writer_init(&writer, &out, 2);
	json_write_object(&writer, NULL);
	json_write_raw(&writer, "error_code", "0");
	json_write_array(&writer, "data");
	json_write_string(&writer, NULL, "a\0b\xff\xc3\xa4\xe2\x82", 8);
	json_write_object(&writer, NULL);
	json_write_end(&writer);
	json_write_end(&writer);
	json_write_array(&writer, "none");
	json_write_end(&writer);
	json_write_end(&writer);
	json_write_end(&writer);
	ck_assert_str_eq(bytes_text(&out),
	    "{\n"
	    "  \"error_code\": 0,\n"
	    "  \"data\": [\n"
	    "    \"a\\u0000b\xef\xbf\xbd\xc3\xa4\xef\xbf\xbd\xef\xbf\xbd\",\n"
	    "    {}\n"
	    "  ],\n"
	    "  \"none\": []\n"
	    "}");
	bytes_done(&out);
}
END_TEST

/* What a terminal would obey or hide is written so that it reads as the same text. */
START_TEST(writer_escapes_what_is_not_seen)
{
	static const char text[] =
	    "\x1b\xc2\x9b\xe2\x80\xae\xe2\x80\xa8\xf3\xa0\x81\x81\xf0\x9f\x94\x91";
	struct bytes out = BYTES_INIT;
	struct json_writer writer;
	struct json *json;

	json_writer_init(&writer, &out, 0);
	json_write_string(&writer, NULL, text, strlen(text));
	ck_assert_str_eq(
	    bytes_text(&out), "\"\\u001b\\u009b\\u202e\\u2028\\udb40\\udc41\xf0\x9f\x94\x91\"");
	json = parse(bytes_text(&out));
	ck_assert_str_eq(json_string(json), text);
	json_free(json);
	bytes_done(&out);
}
END_TEST

START_TEST(writer_fails_beyond_its_depth)
{
	struct bytes out = BYTES_INIT;
	struct json_writer writer;

	json_writer_init(&writer, &out, 0);
	for (int i = 0; i < JSON_WRITER_DEPTH; i++)
		json_write_array(&writer, NULL);
	ck_assert(!bytes_failed(&out));
	for (int i = 0; i < 3; i++)
		json_write_array(&writer, NULL);
	json_write_raw(&writer, NULL, "1");
	for (int i = 0; i < JSON_WRITER_DEPTH + 3; i++)
		json_write_end(&writer);
	ck_assert(bytes_failed(&out));
	bytes_done(&out);
}
END_TEST

/* The same calls make a tree that prints as the text would be. */
START_TEST(writer_makes_a_tree)
{
	struct json_writer writer;
	struct json *value = parse("{\"b\":[1.50,null,\"x\"],\"c\":{}}"), *json;

	json_writer_init_tree(&writer);
	json_write_object(&writer, NULL);
	json_write_raw(&writer, "time", "1502423370.100");
	json_write_raw(&writer, "yes", "true");
	json_write_array(&writer, "texts");
	json_write_string(&writer, NULL, "\xffg\xc3\xa4\xe2", 5);
	json_write_string(&writer, NULL, "", 0);
	json_write_end(&writer);
	json_write_value(&writer, "value", value);
	json_write_end(&writer);
	json = json_writer_take(&writer);
	ck_assert_ptr_nonnull(json);
	assert_prints(json, 0,
	    "{\"time\":1502423370.100,\"yes\":true,\"texts\":["
	    "\"\xef\xbf\xbdg\xc3\xa4\xef\xbf\xbd\","
	    "\"\"],\"value\":{\"b\":[1.50,null,\"x\"],\"c\":{}}}");
	ck_assert_double_eq(json_number(json_member(json, "time")), 1502423370.1);
	ck_assert_ptr_null(json_writer_take(&writer));
	json_free(json);
	json_free(value);
}
END_TEST

/* A search for each new member would make a large object quadratic. */
START_TEST(writer_adds_a_member_without_a_search)
{
	struct json_writer writer;
	struct json *json;

	json_writer_init_tree(&writer);
	json_write_object(&writer, NULL);
	json_write_raw(&writer, "a", "1");
	json_write_raw(&writer, "a", "2");
	json_write_end(&writer);
	json = json_writer_take(&writer);
	ck_assert_uint_eq(json_count(json), 2);
	json_free(json);
}
END_TEST

static const char *const reversals[][2] = {
    {"[]", "[]"}, {"[1]", "[1]"}, {"[1,2]", "[2,1]"}, {"[1,[2,3],4,5]", "[5,4,[2,3],1]"}};

START_TEST(reverses)
{
	struct json *json = parse(reversals[_i][0]);

	json_reverse(json);
	assert_prints(json, 0, reversals[_i][1]);
	json_reverse(json);
	assert_prints(json, 0, reversals[_i][0]);
	json_free(json);
}
END_TEST

START_TEST(writer_makes_no_tree_beyond_its_depth)
{
	struct json_writer writer;

	json_writer_init_tree(&writer);
	for (int i = 0; i < JSON_WRITER_DEPTH + 3; i++)
		json_write_array(&writer, NULL);
	json_write_raw(&writer, NULL, "1");
	for (int i = 0; i < JSON_WRITER_DEPTH + 3; i++)
		json_write_end(&writer);
	ck_assert_ptr_null(json_writer_take(&writer));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("json");
	TCase *tests = tcase_create("json");

	tcase_set_timeout(tests, 30);
	tcase_add_test(tests, reads_every_type);
	tcase_add_test(tests, asks_wrong_questions);
	tcase_add_test(tests, walks);
	tcase_add_loop_test(tests, keeps, 0, ARRAY_LENGTH(kept));
	tcase_add_loop_test(tests, rewrites, 0, ARRAY_LENGTH(rewritten));
	tcase_add_test(tests, prints_indented);
	tcase_add_test(tests, builds);
	tcase_add_test(tests, building_refuses);
	tcase_add_test(tests, removes_and_copies);
	tcase_add_test(tests, whole_numbers);
	tcase_add_test(tests, type_names);
	tcase_add_test(tests, no_number);
	tcase_add_test(tests, writer_writes_as_it_comes);
	tcase_add_test(tests, writer_escapes_what_is_not_seen);
	tcase_add_test(tests, writer_fails_beyond_its_depth);
	tcase_add_test(tests, writer_makes_a_tree);
	tcase_add_test(tests, writer_adds_a_member_without_a_search);
	tcase_add_loop_test(tests, reverses, 0, ARRAY_LENGTH(reversals));
	tcase_add_test(tests, writer_makes_no_tree_beyond_its_depth);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
