/* Validates JSON objects, and reports the line and field of each error. */
#include "lab/apply/place.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/names.h"

#include <inttypes.h>
#include <stdarg.h>

#define MEMBERS_MAX 16

static const char *const type_names[] = {
    [JSON_NULL] = "null",
    [JSON_BOOL] = "true or false",
    [JSON_NUMBER] = "a number",
    [JSON_STRING] = "a string",
    [JSON_ARRAY] = "an array",
    [JSON_OBJECT] = "an object",
};

/* Returns the JSON value at the given location, or NULL if it doesn't exist. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static const struct json *find(const struct place *place)
{
	const struct json *outer, *element;

	if (place->whole)
		return place->whole;
	outer = find(place->within);
	if (!outer || place->name)
		return outer ? json_member(outer, place->name) : NULL;
	element = json_first(outer);
	for (size_t left = place->index; element && left > 0; left--)
		element = json_next(element);
	return element;
}

/*
 * Returns the line number of a value. If the value is missing, uses its nearest existing ancestor.
 */
static size_t line_of(const struct place *place)
{
	const struct json *value = find(place);

	while (!value) {
		place = place->within;
		value = find(place);
	}
	return json_line(value);
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static void append_path(struct bytes *out, const struct place *place)
{
	if (place->whole)
		return;
	append_path(out, place->within);
	if (place->name)
		bytes_append_format(out, "%s%s", out->len > 0 ? "." : "", place->name);
	else
		bytes_append_format(out, "[%zu]", place->index);
}

/* Prefixes the error message with the line number and the path of the field. */
static int prefix_location(const struct place *place, const char *member, struct error *err)
{
	const struct place of_member = {.within = place, .name = member};
	const struct place *at = member ? &of_member : place;
	struct bytes path = BYTES_INIT, name = BYTES_INIT;

	append_path(&path, at);
	bytes_append_format(&name, "line %zu%s", line_of(at), path.len > 0 ? ", " : "");
	bytes_append_text(&name, bytes_text(&path));
	if (name.len > 0)
		error_prefix(err, bytes_text(&name));
	bytes_done(&path);
	bytes_done(&name);
	return error_recode(err, ERR_LAB);
}

int place_refuse_member(
    const struct place *place, const char *member, struct error *err, const char *format, ...)
{
	va_list list;

	va_start(list, format);
	error_vraisef(err, ERR_LAB, format, list);
	va_end(list);
	return prefix_location(place, member, err);
}

int place_blame(const struct place *place, const char *member, struct error *err)
{
	/*
	 * Don't add a line number to internal errors or interrupts, because the user's file didn't
	 * cause them.
	 */
	if (error_is_fault(err->code) || err->code == ERR_INTERRUPTED)
		return (int)err->code;
	return prefix_location(place, member, err);
}

/* The context for reporting errors while a JSON object is parsed. */
struct place_reading {
	const struct place *place;
	const struct json_field *fields;
	size_t count;
	struct error *err;
};

static int reject_unknown_field(const struct place_reading *reading, const char *name)
{
	const char *names[MEMBERS_MAX], *near;
	size_t count = reading->count < MEMBERS_MAX ? reading->count : MEMBERS_MAX;
	struct bytes list = BYTES_INIT;
	int rc;

	for (size_t i = 0; i < count; i++)
		names[i] = reading->fields[i].name;
	near = names_nearest(name, names, count);
	if (near)
		return place_refuse_member(
		    reading->place, name, reading->err, "unknown field. Did you mean '%s'?", near);
	for (size_t i = 0; i < reading->count; i++)
		bytes_append_format(&list, "%s%s", i > 0 ? ", " : "", reading->fields[i].name);
	rc = place_refuse_member(reading->place, name, reading->err,
	    "unknown field. These fields are valid here: %s", bytes_text(&list));
	bytes_done(&list);
	return rc;
}

/* Reports an invalid value by listing the allowed values, such as "FIPS or NON_FIPS". */
static int reject_enum_value(const struct place_reading *reading, const struct json_field *field)
{
	const char *const *words = field->words;
	struct bytes list = BYTES_INIT;
	int rc;

	bytes_append_text(&list, words[0]);
	for (size_t i = 1; words[i]; i++)
		bytes_append_format(&list, "%s%s", words[i + 1] ? ", " : " or ", words[i]);
	rc = place_refuse_member(
	    reading->place, field->name, reading->err, "the value must be %s", bytes_text(&list));
	bytes_done(&list);
	return rc;
}

static int reject_value(const struct place_reading *reading, const struct json_field *field)
{
	if (field->reason)
		return place_refuse_member(
		    reading->place, field->name, reading->err, "%s", field->reason);
	if (field->words)
		return reject_enum_value(reading, field);
	if (field->type == JSON_ARRAY)
		return place_refuse_member(reading->place, field->name, reading->err,
		    "the number of items in this array can't exceed %" PRIu64, field->max);
	return place_refuse_member(reading->place, field->name, reading->err,
	    "the value must be a whole number from %" PRIu64 " to %" PRIu64, field->min,
	    field->max);
}

static int report_json_error(void *context, const struct json_fault *fault)
{
	const struct place_reading *reading = context;

	if (!fault->name)
		return place_refuse(reading->place, reading->err, "the value must be an object");
	switch (fault->kind) {
	case JSON_FAULT_UNKNOWN:
		return reject_unknown_field(reading, fault->name);
	case JSON_FAULT_TYPE:
		return place_refuse_member(reading->place, fault->name, reading->err,
		    "the value must be %s", type_names[fault->field->type]);
	case JSON_FAULT_VALUE:
		return reject_value(reading, fault->field);
	case JSON_FAULT_MISSING:
		break;
	}
	return place_refuse_member(
	    reading->place, fault->name, reading->err, "this field is required");
}

int place_read_object(const struct place *place, const struct json *object,
    const struct json_field *fields, size_t count, void *into, struct error *err)
{
	struct place_reading reading = {place, fields, count, err};
	const struct json_reader reader = {report_json_error, &reading, JSON_STRICT};

	return json_read_object(&reader, object, fields, count, into);
}
