/*
 * Validates a request against the API model, as the AWS CLI does before it calls the service. All
 * problems are reported in one error message.
 */
#include "commands/localhsm/aws/input.h"

#include "base/bytes.h"
#include "base/error.h"
#include "commands/localhsm/aws/python.h"

#include <string.h>

#define FAILED "Parameter validation failed:"
#define SHORT_VALUE_SIZE 64

/* Recursion is safe here, because the types in the API model have a fixed nesting depth. */
/* NOLINTBEGIN(misc-no-recursion) */

/* Collects the validation errors, one per line. */

struct errors {
	struct bytes text;
	bool truncates; /* True to shorten long values, so that every error fits in the message. */
};

static void append_text(const char *value, const struct errors *errors, struct bytes *out)
{
	char shortened[SHORT_VALUE_SIZE];

	sentence_print(shortened, sizeof(shortened), "%s", value);
	bytes_append_text(out, errors->truncates ? shortened : value);
}

static void append_value(const struct json *value, struct errors *errors)
{
	struct bytes text = BYTES_INIT;

	python_append(value, &text);
	append_text(bytes_text(&text), errors, &errors->text);
	errors->text.failed |= text.failed;
	bytes_done(&text);
}

/*
 * Returns the location to name in an error. 'where' is a path such as "TagList[0]", or is empty for
 * the request itself.
 */
static const char *location_of(const char *where)
{
	return where[0] ? where : "input";
}

static bool has_type(const struct json *value, const struct api_shape *shape, const char *where,
    struct errors *errors)
{
	static const char *const valid[] = {
	    [JSON_BOOL] = "<class 'bool'>",
	    [JSON_NUMBER] = "<class 'int'>",
	    [JSON_STRING] = "<class 'str'>",
	    [JSON_ARRAY] = "<class 'list'>, <class 'tuple'>",
	    [JSON_OBJECT] = "<class 'dict'>",
	};
	enum json_type type = shape->type;
	bool is_time = (shape->flags & API_TIME) != 0;
	const char *wanted =
	    is_time ? "<class 'datetime.datetime'>, timestamp-string" : valid[type];

	if (shape->flags & API_BLOB)
		wanted = "<class 'bytes'>, <class 'bytearray'>, file-like object";
	if (json_type_of(value) == type && (type != JSON_NUMBER || is_time || python_is_int(value)))
		return true;
	bytes_append_format(
	    &errors->text, "\nInvalid type for parameter %s, value: ", location_of(where));
	append_value(value, errors);
	bytes_append_format(
	    &errors->text, ", type: %s, valid types: %s", python_class(value), wanted);
	return false;
}

/* Checks the minimum value of a number, or the minimum length of a string or list. */
static void check_size(const struct json *value, const struct api_shape *shape, const char *where,
    struct errors *errors)
{
	unsigned long long min = shape->min;
	uint64_t size = json_string(value) ? strlen(json_string(value)) : json_count(value);

	if (shape->type == JSON_NUMBER) {
		if (json_uint(value, &size) && size >= min)
			return;
		bytes_append_format(
		    &errors->text, "\nInvalid value for parameter %s, value: ", where);
		append_value(value, errors);
		bytes_append_format(&errors->text, ", valid min value: %llu", min);
	} else if (size < min) {
		bytes_append_format(&errors->text,
		    "\nInvalid length for parameter %s, value: %llu, valid min length: %llu", where,
		    (unsigned long long)size, min);
	}
}

/* Collects the error messages for a structure's missing and unknown parameters. */
struct names {
	const struct api_shape *structure;
	const char *where;
	const struct errors *errors;
	struct bytes missing, unknown;
};

static int note_name(void *context, const struct json_fault *fault)
{
	struct names *names = context;
	const struct api_shape *structure = names->structure;

	if (fault->kind == JSON_FAULT_MISSING)
		bytes_append_format(&names->missing, "\nMissing required parameter in %s: \"%s\"",
		    location_of(names->where), fault->name);
	if (fault->kind != JSON_FAULT_UNKNOWN)
		return 0;
	bytes_append_format(
	    &names->unknown, "\nUnknown parameter in %s: \"", location_of(names->where));
	append_text(fault->name, names->errors, &names->unknown);
	bytes_append_text(&names->unknown, "\", must be one of: ");
	for (size_t i = 0; i < structure->n_members; i++)
		bytes_append_format(
		    &names->unknown, "%s%s", i > 0 ? ", " : "", structure->members[i].name);
	return 0;
}

static void check_names(const struct json *value, const struct api_shape *structure,
    const char *where, struct errors *errors)
{
	struct names names = {structure, where, errors, BYTES_INIT, BYTES_INIT};
	const struct json_reader reader = {note_name, &names, JSON_STRICT};
	struct json_field fields[API_MEMBERS_MAX];
	int rc = json_read_object(&reader, value, fields, api_fields(structure, fields), NULL);

	(void)rc; /* json_read_object() can't fail here, because its callback always returns 0. */
	bytes_append_format(
	    &errors->text, "%s%s", bytes_text(&names.missing), bytes_text(&names.unknown));
	errors->text.failed |= names.missing.failed || names.unknown.failed;
	bytes_done(&names.missing);
	bytes_done(&names.unknown);
}

static void check(const struct json *value, const struct api_shape *shape, const char *where,
    struct errors *errors)
{
	size_t i = 0;

	if (!has_type(value, shape, where, errors))
		return;
	if (!(shape->flags & (API_TIME | API_BLOB)))
		check_size(value, shape, where, errors);
	if (shape->members)
		check_names(value, shape, where, errors);
	for (const struct json *at = json_first(value); at; at = json_next(at), i++) {
		const struct api_shape *part =
		    json_name(at) ? api_member_shape(shape, json_name(at)) : shape->elements;
		struct bytes inside = BYTES_INIT;

		if (!part)
			continue;
		if (json_name(at))
			bytes_append_format(
			    &inside, "%s%s%s", where, where[0] ? "." : "", json_name(at));
		else
			bytes_append_format(&inside, "%s[%zu]", where, i);
		check(at, part, bytes_text(&inside), errors);
		bytes_done(&inside);
	}
}
/* NOLINTEND(misc-no-recursion) */

int aws_input_validate(
    const struct json *input, const struct api_shape *structure, struct error *err)
{
	struct errors errors = {BYTES_INIT, false};
	int rc = 0;

	check(input, structure, "", &errors);
	if (strlen(FAILED) + errors.text.len >= ERROR_TEXT_MAX) {
		bytes_clear(&errors.text);
		errors.truncates = true;
		check(input, structure, "", &errors);
	}
	if (bytes_failed(&errors.text))
		rc = error_raise(err, ERR_MEMORY);
	else if (errors.text.len > 0)
		rc = error_raisef(err, ERR_USAGE, FAILED "%s", bytes_text(&errors.text));
	bytes_done(&errors.text);
	return rc;
}
