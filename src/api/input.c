/* Holds inputs of operations to the model. */
#include "api/private.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/utf8.h"

#include <ctype.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#define PLACE_MAX 160
#define INTEGER_MAX 2147483647.0

/* Checking */

static const char *token_of(const struct json *value)
{
	switch (json_type_of(value)) {
	case JSON_BOOL:
		return json_bool(value) ? "TRUE_VALUE" : "FALSE_VALUE";
	case JSON_NUMBER:
		return "NUMBER_VALUE";
	case JSON_STRING:
	case JSON_NULL:
	case JSON_ARRAY:
	case JSON_OBJECT:
		break;
	}
	return "STRING_VALUE";
}

/* The class of Java that AWS's reader of JSON makes of a value. */
static const char *class_of(const struct api_shape *shape)
{
	switch (shape->type) {
	case JSON_BOOL:
		return "Boolean";
	case JSON_NUMBER:
		return "Integer";
	case JSON_ARRAY:
		return "List";
	case JSON_OBJECT:
		return shape->elements ? "Map" : "Structure";
	case JSON_STRING:
	case JSON_NULL:
		break;
	}
	return "String";
}

/* The sentences of that reader. */
static int wrong_type(const struct json *value, const struct api_shape *shape, struct error *err)
{
	if (json_type_of(value) == JSON_ARRAY)
		return error_raisef(
		    err, ERR_API_SERIALIZATION, "Start of list found where not expected");
	if (json_type_of(value) == JSON_OBJECT)
		return error_raisef(err, ERR_API_SERIALIZATION,
		    "Start of structure or map found where not expected.");
	return error_raisef(err, ERR_API_SERIALIZATION, "%s cannot be converted to %s",
	    token_of(value), class_of(shape));
}

/* What breaks a limit: all of it is told at once, as the service does. */
struct violations {
	struct bytes text;
	unsigned count;
};

/* value is NULL where it is not to be shown. */
static void add_violation(
    struct violations *violations, const char *value, const char *place, const char *constraint)
{
	struct bytes *text = &violations->text;

	if (violations->count++ > 0)
		bytes_append_text(text, "; ");
	bytes_append_text(text, "Value ");
	if (value)
		bytes_append_format(text, "%s ", value);
	bytes_append_format(text, "at '%s' failed to satisfy constraint: %s", place, constraint);
}

/* "ClusterId" as the service's validation has it: "clusterId". */
static void member_place(const char *within, const char *name, char place[PLACE_MAX])
{
	(void)snprintf(place, PLACE_MAX, "%s%s%c%s", within, within[0] ? "." : "",
	    tolower((unsigned char)name[0]), name + 1);
}

/* Limits */

static void add_bound(struct violations *violations, const struct api_shape *shape,
    const struct json *value, const char *place, bool is_too_much)
{
	static const char *const of[] = {[JSON_NUMBER] = "value",
	    [JSON_STRING] = "length",
	    [JSON_ARRAY] = "length",
	    [JSON_OBJECT] = "length"};
	bool is_shown = (shape->flags & (API_SECRET | API_BLOB)) == 0;
	struct bytes shown = BYTES_INIT;
	char constraint[96];

	(void)snprintf(constraint, sizeof(constraint),
	    "Member must have %s %s than or equal to %llu", of[shape->type],
	    is_too_much ? "less" : "greater",
	    (unsigned long long)(is_too_much ? shape->max : shape->min));
	if (is_shown && shape->type == JSON_STRING)
		bytes_append_format(&shown, "'%s'", json_string(value));
	else if (is_shown && shape->type == JSON_NUMBER)
		bytes_append_format(&shown, "'%.0f'", json_number(value));
	add_violation(violations, shown.len > 0 ? bytes_text(&shown) : NULL, place, constraint);
	bytes_done(&shown);
}

/* Bytes of base64, characters of another text, elements of all else. */
static uint64_t size_of(const struct api_shape *shape, const struct json *value)
{
	const char *text = json_string(value);
	size_t len, padding;

	if (!text)
		return json_count(value);
	len = strlen(text);
	if (!(shape->flags & API_BLOB))
		return utf8_count(text, len);
	padding = len > 1 && text[len - 1] == '=' ? 1U + (text[len - 2] == '=') : 0;
	return len / 4 * 3 - (len >= 4 ? padding : 0);
}

static void check_words(struct violations *violations, const struct api_shape *shape,
    const char *word, const char *place)
{
	struct bytes constraint = BYTES_INIT, shown = BYTES_INIT;

	for (size_t i = 0; shape->words[i]; i++) {
		if (strcmp(shape->words[i], word) == 0)
			return;
	}
	bytes_append_text(&constraint, "Member must satisfy enum value set: [");
	for (size_t i = 0; shape->words[i]; i++)
		bytes_append_format(&constraint, "%s%s", i > 0 ? ", " : "", shape->words[i]);
	bytes_append_text(&constraint, "]");
	bytes_append_format(&shown, "'%s'", word);
	add_violation(violations, bytes_text(&shown), place, bytes_text(&constraint));
	bytes_done(&constraint);
	bytes_done(&shown);
}

static void add_mismatch(struct violations *violations, const struct api_shape *shape,
    const char *text, const char *place)
{
	struct bytes shown = BYTES_INIT;

	if (!(shape->flags & API_SECRET))
		bytes_append_format(&shown, "'%s'", text);
	add_violation(violations, shown.len > 0 ? bytes_text(&shown) : NULL, place,
	    "Member must satisfy regular expression pattern: ");
	bytes_append_text(&violations->text, shape->pattern);
	bytes_done(&shown);
}

/* Of a value that has its type. */
static void check_limits(struct violations *violations, const struct api_shape *shape,
    const struct json *value, const char *place)
{
	uint64_t size;

	if (shape->words)
		check_words(violations, shape, json_string(value), place);
	if (!api_shape_matches(shape, json_string(value)))
		add_mismatch(violations, shape, json_string(value), place);
	if (shape->max == 0 || shape->type == JSON_NUMBER)
		return;
	size = size_of(shape, value);
	if (size < shape->min || size > shape->max)
		add_bound(violations, shape, value, place, size > shape->max);
}

/* A structure that is being checked; place is "tagList.member", or "" for the input itself. */
struct checking {
	const struct api_shape *structure;
	const char *place;
	struct violations *violations;
	struct error *err;
};

static int note_fault(void *context, const struct json_fault *fault)
{
	const struct checking *checking = context;
	const struct api_member *member = checking->structure->members;
	double number = fault->value ? json_number(fault->value) : 0;
	char place[PLACE_MAX];

	while (strcmp(member->name, fault->name) != 0)
		member++;
	member_place(checking->place, member->name, place);
	if (fault->kind == JSON_FAULT_MISSING)
		add_violation(checking->violations, "null", place, "Member must not be null");
	else if (fault->kind == JSON_FAULT_TYPE || !(fabs(number) <= INTEGER_MAX) ||
		 number != trunc(number))
		return wrong_type(fault->value, member->shape, checking->err);
	else
		add_bound(checking->violations, member->shape, fault->value, place,
		    member->shape->max != 0 && number > (double)member->shape->max);
	return 0;
}

/* What calls itself here goes no deeper than the model. */
/* NOLINTBEGIN(misc-no-recursion) */
static int check_parts(const struct checking *checking, const struct api_shape *shape,
    const struct json *value, const char *place);

static int check_structure(const struct checking *within, const struct api_shape *structure,
    const struct json *object, const char *place)
{
	struct checking checking = {structure, place, within->violations, within->err};
	const struct json_reader reader = {note_fault, &checking, JSON_NULL_IS_NONE};
	struct json_field fields[API_MEMBERS_MAX];
	size_t count = api_fields(structure, fields);
	int rc = json_read_object(&reader, object, fields, count, NULL);

	for (size_t i = 0; i < count && rc == 0; i++) {
		const struct json *value = input_value(object, fields[i].name);
		char at[PLACE_MAX];

		member_place(place, fields[i].name, at);
		if (value)
			rc = check_parts(&checking, structure->members[i].shape, value, at);
	}
	return rc;
}

/* Elements of a list, or the values of a map. */
static int check_elements(const struct checking *checking, const struct api_shape *shape,
    const struct json *container, const char *place)
{
	bool is_map = shape->type == JSON_OBJECT;
	char of_element[PLACE_MAX];
	unsigned number = 0;
	int rc = 0;

	for (const struct json *at = json_first(container); at && rc == 0; at = json_next(at)) {
		/* Lists that the service limits are those whose elements it counts. */
		number++;
		if (shape->max > 0)
			(void)snprintf(
			    of_element, sizeof(of_element), "%s.%u.member", place, number);
		else
			(void)snprintf(of_element, sizeof(of_element), "%s.member", place);
		if (is_map && json_type_of(at) == JSON_NULL)
			continue;
		if (json_type_of(at) != shape->elements->type)
			rc = wrong_type(at, shape->elements, checking->err);
		else
			rc = check_parts(checking, shape->elements, at, of_element);
	}
	return rc;
}

/* The value itself has its type, except for times. */
static int check_parts(const struct checking *checking, const struct api_shape *shape,
    const struct json *value, const char *place)
{
	if (json_type_of(value) != shape->type)
		return wrong_type(value, shape, checking->err);
	check_limits(checking->violations, shape, value, place);
	if (shape->elements)
		return check_elements(checking, shape, value, place);
	return shape->members ? check_structure(checking, shape, value, place) : 0;
}
/* NOLINTEND(misc-no-recursion) */

int input_check(const struct api_shape *structure, const struct json *input, struct error *err)
{
	struct violations violations = {.text = BYTES_INIT};
	const struct checking checking = {.violations = &violations, .err = err};
	int rc;

	if (json_type_of(input) != JSON_OBJECT)
		return error_raisef(err, ERR_API_SERIALIZATION, "Expected a structure");
	rc = check_structure(&checking, structure, input, "");
	if (rc == 0 && violations.count > 0)
		rc = error_raisef(err, ERR_API_INVALID_REQUEST,
		    "%u validation error%s detected: %s", violations.count,
		    violations.count == 1 ? "" : "s", bytes_text(&violations.text));
	bytes_done(&violations.text);
	return rc;
}
