/* Reads a JSON object into a struct, using a table that describes the allowed members. */
#include "json/json-object.h"

#include "base/text.h"

#include <string.h>

struct reading {
	const struct json_reader *reader;
	const struct json_field *fields;
	size_t count;
	char *into;
};

static int report(const struct reading *reading, enum json_fault_kind kind, const char *name,
    const struct json_field *field, const struct json *value)
{
	const struct json_fault fault = {kind, name, field, value};

	return reading->reader->fault(reading->reader->context, &fault);
}

static bool is_within(uint64_t number, const struct json_field *field)
{
	return field->max == 0 || (number >= field->min && number <= field->max);
}

/*
 * Returns true if the value satisfies the field's constraints. For a numeric field, also sets
 * '*number'.
 */
static bool is_allowed(const struct json *value, const struct json_field *field, uint64_t *number)
{
	if (field->flags & JSON_ANY_TYPE)
		return true;
	if (field->type == JSON_NUMBER)
		return json_uint(value, number) && is_within(*number, field);
	if (field->type == JSON_ARRAY)
		return is_within(json_count(value), field);
	return field->type != JSON_STRING || !field->words ||
	       text_is_among(json_string(value), field->words, SIZE_MAX);
}

static void store(
    const struct json *value, const struct json_field *field, uint64_t number, void *place)
{
	enum json_type type = field->flags & JSON_ANY_TYPE ? JSON_OBJECT : field->type;

	if (type == JSON_STRING)
		*(const char **)place = json_string(value);
	else if (type == JSON_BOOL)
		*(bool *)place = json_bool(value);
	else if (type == JSON_NUMBER)
		*(uint64_t *)place = number;
	else
		*(const struct json **)place = value;
}

static int read_value(
    const struct reading *reading, const struct json_field *field, const struct json *value)
{
	bool has_place = reading->into && field->place != JSON_NOWHERE;
	void *place = has_place ? reading->into + field->place : NULL;
	uint64_t number = 0;

	if (!(field->flags & JSON_ANY_TYPE) && json_type_of(value) != field->type)
		return report(reading, JSON_FAULT_TYPE, field->name, field, value);
	if (!is_allowed(value, field, &number) ||
	    (place && field->take && !field->take(value, place)))
		return report(reading, JSON_FAULT_VALUE, field->name, field, value);
	if (place && !field->take)
		store(value, field, number, place);
	return 0;
}

static const struct json *find_value(
    const struct reading *reading, const struct json *object, const struct json_field *field)
{
	const struct json *value = json_member(object, field->name);
	bool is_none = value && json_type_of(value) == JSON_NULL &&
		       (reading->reader->flags & JSON_NULL_IS_NONE);

	return is_none ? NULL : value;
}

static int read_missing(
    const struct reading *reading, const struct json *object, const struct json_field *field)
{
	if (!(field->flags & JSON_REQUIRED) || find_value(reading, object, field))
		return 0;
	return report(reading, JSON_FAULT_MISSING, field->name, field, NULL);
}

static int read_by_table(const struct reading *reading, const struct json *object)
{
	int rc = 0;

	for (size_t i = 0; i < reading->count && rc == 0; i++) {
		const struct json_field *field = &reading->fields[i];
		const struct json *value = find_value(reading, object, field);

		rc = value ? read_value(reading, field, value)
			   : read_missing(reading, object, field);
	}
	return rc;
}

static const struct json_field *find_field(const struct reading *reading, const char *name)
{
	for (size_t i = 0; i < reading->count; i++) {
		if (strcmp(reading->fields[i].name, name) == 0)
			return &reading->fields[i];
	}
	return NULL;
}

static int read_by_document(const struct reading *reading, const struct json *object)
{
	int rc = 0;

	for (const struct json *at = json_first(object); at && rc == 0; at = json_next(at)) {
		const struct json_field *field = find_field(reading, json_name(at));

		if (!field)
			rc = report(reading, JSON_FAULT_UNKNOWN, json_name(at), NULL, at);
		else if (json_type_of(at) != JSON_NULL ||
			 !(reading->reader->flags & JSON_NULL_IS_NONE))
			rc = read_value(reading, field, at);
	}
	for (size_t i = 0; i < reading->count && rc == 0; i++)
		rc = read_missing(reading, object, &reading->fields[i]);
	return rc;
}

int json_read_object(const struct json_reader *reader, const struct json *object,
    const struct json_field *fields, size_t count, void *into)
{
	const struct reading reading = {reader, fields, count, into};

	if (json_type_of(object) != JSON_OBJECT)
		return report(&reading, JSON_FAULT_TYPE, NULL, NULL, object);
	return reader->flags & JSON_STRICT ? read_by_document(&reading, object)
					   : read_by_table(&reading, object);
}
