/* Prints JSON trees. */
#include "json/json-typed.h"
#include "json/json.h"

#include "json/writer.h"

#include <cjson/cJSON.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NUMBER_SIZE 40

/*
 * Writes a double with the lowest precision, from 15 to 17 digits, that parses back to the same
 * value.
 */
static void write_double(struct json_writer *writer, const char *name, double value)
{
	char text[NUMBER_SIZE];

	if (!isfinite(value)) {
		json_write_raw(writer, name, "null");
		return;
	}
	for (int digits = 15; digits <= 17; digits++) {
		(void)snprintf(text, sizeof(text), "%.*g", digits, value);
		if (!islessgreater(strtod(text, NULL), value))
			break;
	}
	/* A double represents integers below 2^53 exactly, so print them without an exponent. */
	if (fabs(value) < 9007199254740992.0 && !islessgreater((double)(int64_t)value, value))
		(void)snprintf(text, sizeof(text), "%.0f", value);
	json_write_raw(writer, name, text);
}

/* Python uses the fewest digits that read back as 'value', and always a point or an exponent. */
static void format_as_python(double value, char text[NUMBER_SIZE])
{
	int decimals = -1, exponent;

	do
		(void)snprintf(text, NUMBER_SIZE, "%.*e", ++decimals, value);
	while (decimals < 16 && islessgreater(strtod(text, NULL), value));
	exponent = (int)strtol(text + strcspn(text, "e") + 1, NULL, 10);
	if (exponent >= -4 && exponent < 16)
		(void)snprintf(text, NUMBER_SIZE, "%.*f",
		    decimals > exponent ? decimals - exponent : 1, value);
}

/* The recursion depth is limited by the depth of the tree. */
/* NOLINTNEXTLINE(misc-no-recursion) */
bool json_respell_floats(struct json *json)
{
	cJSON *node = (cJSON *)json;
	char *text;

	for (cJSON *child = node->child; child; child = child->next) {
		if (!json_respell_floats((struct json *)child))
			return false;
	}
	if (!cJSON_IsRaw(node) || !strpbrk(node->valuestring, ".eE") ||
	    !isfinite(node->valuedouble))
		return true;
	text = cJSON_malloc(NUMBER_SIZE);
	if (!text)
		return false;
	format_as_python(node->valuedouble, text);
	cJSON_free(node->valuestring);
	node->valuestring = text;
	return true;
}

static void write_number(struct json_writer *writer, const char *name, const cJSON *node)
{
	if (cJSON_IsRaw(node))
		json_write_raw(writer, name, node->valuestring);
	else
		write_double(writer, name, node->valuedouble);
}

/* The recursion depth is limited by the depth of the tree. */
/* NOLINTNEXTLINE(misc-no-recursion) */
void json_write_value(struct json_writer *writer, const char *name, const struct json *json)
{
	switch (json_type_of(json)) {
	case JSON_NULL:
		json_write_raw(writer, name, "null");
		return;
	case JSON_BOOL:
		json_write_bool(writer, name, json_bool(json));
		return;
	case JSON_NUMBER:
		write_number(writer, name, (const cJSON *)json);
		json_copy_tags(writer, name, json);
		return;
	case JSON_STRING:
		json_write_text(writer, name, json_string(json));
		json_copy_tags(writer, name, json);
		return;
	case JSON_ARRAY:
		json_write_array(writer, name);
		break;
	case JSON_OBJECT:
		json_write_object(writer, name);
		break;
	}
	for (const cJSON *child = ((const cJSON *)json)->child; child; child = child->next)
		json_write_value(writer, child->string, (const struct json *)child);
	json_write_end(writer);
}

void json_print(const struct json *json, unsigned indent, struct bytes *out)
{
	struct json_writer writer;

	json_writer_init(&writer, out, indent);
	json_write_value(&writer, NULL, json);
}

void json_print_string(const char *text, struct bytes *out)
{
	struct json_writer writer;

	json_writer_init(&writer, out, 0);
	json_write_text(&writer, NULL, text);
}
