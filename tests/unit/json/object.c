/*
 * Tests reading a JSON object into a struct with a table of fields, and the errors that are
 * reported.
 */
#include "json/json-object.h"

#include "base/bytes.h"
#include "unit.h"

#include <string.h>

enum mode { MODE_NONE, MODE_FIPS, MODE_OTHER };

struct server {
	const char *hostname;
	uint64_t port;
	bool enable;
	const struct json *options, *tags, *extra;
	enum mode mode;
};

static bool take_mode(const struct json *value, void *place)
{
	enum mode *mode = place;

	*mode = strcmp(json_string(value), "FIPS") == 0 ? MODE_FIPS : MODE_NONE;
	return *mode != MODE_NONE;
}

static const char *const levels[] = {"warn", "info", NULL};

static const struct json_field fields[] = {
    {"hostname", JSON_STRING, JSON_REQUIRED, offsetof(struct server, hostname)},
    {"port", JSON_NUMBER, 0, offsetof(struct server, port), .min = 1, .max = 65535},
    {"enable", JSON_BOOL, 0, offsetof(struct server, enable)},
    {"options", JSON_OBJECT, 0, offsetof(struct server, options)},
    {"tags", JSON_ARRAY, 0, offsetof(struct server, tags), .min = 1, .max = 2},
    {"extra", JSON_NULL, JSON_ANY_TYPE, offsetof(struct server, extra)},
    {"mode", JSON_STRING, 0, offsetof(struct server, mode), .take = take_mode},
    {"level", JSON_STRING, 0, JSON_NOWHERE, .words = levels},
};

/*
 * 'faults' collects the reported errors, such as "type port, missing hostname". 'left' is the
 * number of errors until the callback stops the reader.
 */
static struct bytes faults = BYTES_INIT;
static unsigned left;

static int note(void *context, const struct json_fault *fault)
{
	static const char *const kinds[] = {
	    [JSON_FAULT_MISSING] = "missing",
	    [JSON_FAULT_UNKNOWN] = "unknown",
	    [JSON_FAULT_TYPE] = "type",
	    [JSON_FAULT_VALUE] = "value",
	};

	ck_assert_ptr_eq(context, &faults);
	ck_assert((fault->value == NULL) == (fault->kind == JSON_FAULT_MISSING));
	ck_assert((fault->field == NULL) == (fault->kind == JSON_FAULT_UNKNOWN || !fault->name));
	bytes_append_format(&faults, "%s%s %s", faults.len > 0 ? ", " : "", kinds[fault->kind],
	    fault->name ? fault->name : "-");
	return --left == 0 ? 7 : 0;
}

static struct json *document;

/*
 * Parses 'text' and reads it into 'into'. Reading stops at error number 'last', or continues to the
 * end if 'last' is 0.
 */
static int read_text(const char *text, unsigned flags, unsigned last, void *into)
{
	const struct json_reader reader = {note, &faults, flags};
	char reason[160] = "";

	json_free(document);
	document = json_parse(text, strlen(text), reason, sizeof(reason));
	ck_assert_msg(document != NULL, "%s", reason);
	bytes_clear(&faults);
	left = last;
	return json_read_object(&reader, document, fields, ARRAY_LENGTH(fields), into);
}

static void teardown(void)
{
	json_free(document);
	document = NULL;
	bytes_done(&faults);
}

START_TEST(values_are_stored_in_their_struct_fields)
{
	struct server server = {.port = 2223, .enable = true};

	ck_assert_int_eq(
	    read_text("{\"hostname\": \"10.0.2.4\", \"options\": {\"a\": 1}, \"tags\": [1, 2], "
		      "\"extra\": 5, \"mode\": \"FIPS\", \"level\": \"info\", \"unknown\": {}}",
		0, 0, &server),
	    0);
	ck_assert_uint_eq(faults.len, 0);
	ck_assert_str_eq(server.hostname, "10.0.2.4");
	ck_assert_uint_eq(json_count(server.options), 1);
	ck_assert_uint_eq(json_count(server.tags), 2);
	ck_assert_double_eq(json_number(server.extra), 5);
	ck_assert_int_eq(server.mode, MODE_FIPS);
	/* Fields that are missing from the JSON keep their previous values. */
	ck_assert_uint_eq(server.port, 2223);
	ck_assert(server.enable);
	ck_assert_int_eq(
	    read_text("{\"hostname\": \"\", \"port\": 65535, \"enable\": false}", 0, 0, &server),
	    0);
	ck_assert_uint_eq(server.port, 65535);
	ck_assert(!server.enable);
}
END_TEST

static const struct {
	const char *text;
	unsigned flags;
	const char *faults;
} wrong[] = {
    {"[]", 0, "type -"},
    {"{}", 0, "missing hostname"},
    {"{\"hostname\": null}", 0, "type hostname"},
    {"{\"hostname\": null, \"port\": null}", JSON_NULL_IS_NONE, "missing hostname"},
    {"{\"hostname\": null, \"port\": null}", JSON_NULL_IS_NONE | JSON_STRICT, "missing hostname"},
    {"{\"hostname\": \"a\", \"port\": 0}", 0, "value port"},
    {"{\"hostname\": \"a\", \"port\": 65536}", 0, "value port"},
    {"{\"hostname\": \"a\", \"port\": 1.5}", 0, "value port"},
    {"{\"hostname\": \"a\", \"port\": -1}", 0, "value port"},
    {"{\"hostname\": \"a\", \"port\": \"1\"}", 0, "type port"},
    {"{\"hostname\": \"a\", \"tags\": []}", 0, "value tags"},
    {"{\"hostname\": \"a\", \"tags\": [1, 2, 3]}", 0, "value tags"},
    {"{\"hostname\": \"a\", \"mode\": \"fips\"}", 0, "value mode"},
    {"{\"hostname\": \"a\", \"level\": \"loud\"}", 0, "value level"},
    /*
     * Errors are reported in table order. With JSON_STRICT, they are in document order, and missing
     * fields come last.
     */
    {"{\"enable\": 1, \"port\": {}, \"other\": 1}", 0, "missing hostname, type port, type enable"},
    {"{\"enable\": 1, \"port\": {}, \"other\": 1}", JSON_STRICT,
	"type enable, type port, unknown other, missing hostname"},
};

START_TEST(errors_are_reported)
{
	struct server server = {.port = 2223};

	ck_assert_int_eq(read_text(wrong[_i].text, wrong[_i].flags, 0, &server), 0);
	ck_assert_str_eq(bytes_text(&faults), wrong[_i].faults);
	/* Invalid values must not be stored. */
	ck_assert_uint_eq(server.port, 2223);
	ck_assert_ptr_null(server.tags);
	/* Reading stops at the first error if the callback returns a nonzero value. */
	ck_assert_int_eq(read_text(wrong[_i].text, wrong[_i].flags, 1, &server), 7);
	ck_assert_ptr_null(strchr(bytes_text(&faults), ','));
}
END_TEST

START_TEST(validates_without_storing)
{
	ck_assert_int_eq(read_text("{\"hostname\": \"a\", \"port\": 1}", JSON_STRICT, 0, NULL), 0);
	ck_assert_uint_eq(faults.len, 0);
	ck_assert_int_eq(read_text("{\"hostname\": \"a\", \"port\": 0}", JSON_STRICT, 1, NULL), 7);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("json-object");
	TCase *cases = tcase_create("json-object");

	tcase_add_checked_fixture(cases, NULL, teardown);
	tcase_add_test(cases, values_are_stored_in_their_struct_fields);
	tcase_add_loop_test(cases, errors_are_reported, 0, ARRAY_LENGTH(wrong));
	tcase_add_test(cases, validates_without_storing);
	suite_add_tcase(suite, cases);
	return unit_run(suite);
}
