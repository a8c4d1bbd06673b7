/* Builds a JSON tree from calls to a struct json_writer. */
#include "json/builder.h"

#include "base/bytes.h"
#include "base/utf8.h"
#include "json/json-twins.h"

#include <cjson/cJSON.h>
#include <stdlib.h>
#include <string.h>

void json_writer_init_tree(struct json_writer *writer)
{
	*writer = (struct json_writer){.out = NULL};
}

struct json *json_writer_take(struct json_writer *writer)
{
	struct json *tree = writer->tree;

	writer->tree = NULL;
	if (!writer->failed)
		return tree;
	json_free(tree);
	return NULL;
}

/* Appends the text, and replaces each byte that isn't valid UTF-8 with U+FFFD. */
static void append_characters(struct bytes *out, const char *text, size_t len)
{
	size_t start = 0, n;

	for (size_t i = 0; i < len; i += n) {
		n = (unsigned char)text[i] < 0x80 ? 1 : utf8_length(text + i, len - i);
		if (n > 0)
			continue;
		bytes_append(out, text + start, i - start);
		bytes_append_text(out, "\xef\xbf\xbd");
		n = 1;
		start = i + n;
	}
	bytes_append(out, text + start, len - start);
}

/*
 * Adds 'value' to the innermost open container, or makes it the root. Takes ownership of 'value'.
 */
static void add(struct json_writer *writer, const char *name, struct json *value)
{
	bool is_inner = !writer->failed && writer->depth > 0;
	struct json *parent = is_inner ? writer->open[writer->depth - 1] : NULL;
	struct bytes characters = BYTES_INIT;

	if (writer->failed || !value || (!parent && writer->tree)) {
		writer->failed = true;
		json_free(value);
	} else if (!parent) {
		writer->tree = value;
	} else if (name) {
		append_characters(&characters, name, strlen(name));
		writer->failed = !json_add_member(parent, bytes_text(&characters), value) ||
				 bytes_failed(&characters);
		bytes_done(&characters);
	} else {
		writer->failed = !json_append(parent, value);
	}
}

void builder_open(struct json_writer *writer, const char *name, enum json_type type)
{
	struct json *container = type == JSON_OBJECT ? json_new_object() : json_new_array();

	writer->failed = writer->failed || writer->depth >= JSON_WRITER_DEPTH;
	add(writer, name, container);
	if (!writer->failed)
		writer->open[writer->depth] = container;
	writer->depth++;
}

void builder_add_text(struct json_writer *writer, const char *name, const char *text, size_t len)
{
	struct bytes characters = BYTES_INIT;

	append_characters(&characters, text, len);
	add(writer, name,
	    bytes_failed(&characters) ? NULL : json_new_string(bytes_text(&characters)));
	bytes_done(&characters);
}

/* Creates a number node that preserves the literal's exact text, as the parser does. */
static struct json *new_number(const char *literal)
{
	cJSON *number = cJSON_CreateRaw(literal);

	if (number)
		number->valuedouble = strtod(literal, NULL);
	return (struct json *)number;
}

void builder_add_literal(struct json_writer *writer, const char *name, const char *literal)
{
	bool is_true = strcmp(literal, "true") == 0;

	if (is_true || strcmp(literal, "false") == 0)
		add(writer, name, json_new_bool(is_true));
	else
		add(writer, name,
		    strcmp(literal, "null") == 0 ? json_new_null() : new_number(literal));
}
