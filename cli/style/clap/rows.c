/* Prints JSON as text: fields as lines, and arrays of objects as aligned tables. */
#include "cli/rows.h"

#include "base/array.h"
#include "base/bytes.h"
#include "base/visible.h"
#include "cli/text.h"
#include "json/json.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define COLUMN_GAP 2

struct columns {
	const char **names; /* borrowed from the rows */
	size_t *widths;
	size_t count;
	bool failed;
};

static bool is_plain(const struct json *value)
{
	enum json_type type = json_type_of(value);

	return type != JSON_ARRAY && type != JSON_OBJECT;
}

static bool is_rows(const struct json *value)
{
	if (json_type_of(value) != JSON_ARRAY)
		return false;
	for (const struct json *at = json_first(value); at; at = json_next(at)) {
		if (json_type_of(at) != JSON_OBJECT)
			return false;
	}
	return true;
}

static void append_plain(const struct json *value, struct bytes *out)
{
	if (json_type_of(value) == JSON_STRING)
		visible_append_line(out, json_string(value));
	else if (json_type_of(value) != JSON_NULL)
		json_print(value, 0, out);
}

/* The text of one cell; "-" where there is nothing to show. */
static void append_cell(const struct json *value, struct bytes *out)
{
	size_t before = out->len;

	if (value && is_plain(value)) {
		append_plain(value, out);
	} else if (value && json_count(value) > 0 && !is_plain(json_at(value, 0))) {
		bytes_append_format(out, "%zu", json_count(value));
	} else if (value) {
		for (const struct json *at = json_first(value); at; at = json_next(at)) {
			if (at != json_first(value))
				bytes_append_char(out, ',');
			append_plain(at, out);
		}
	}
	if (out->len == before)
		bytes_append_char(out, '-');
}

static void add_column(struct columns *columns, const char *name)
{
	const char **names;
	size_t *widths;

	for (size_t i = 0; i < columns->count; i++) {
		if (strcmp(columns->names[i], name) == 0)
			return;
	}
	names = array_grow(columns->names, columns->count, sizeof(*names));
	if (names)
		columns->names = names;
	widths = array_grow(columns->widths, columns->count, sizeof(*widths));
	if (widths)
		columns->widths = widths;
	if (!names || !widths) {
		columns->failed = true;
		return;
	}
	columns->names[columns->count] = name;
	columns->widths[columns->count++] = text_width(name);
}

static void measure(const struct json *rows, struct columns *columns)
{
	struct bytes cell = BYTES_INIT;

	for (const struct json *row = json_first(rows); row; row = json_next(row)) {
		for (const struct json *at = json_first(row); at && !columns->failed; at = json_next(at))
			add_column(columns, json_name(at));
	}
	for (const struct json *row = json_first(rows); row; row = json_next(row)) {
		for (size_t j = 0; j < columns->count; j++) {
			size_t width;

			bytes_clear(&cell);
			append_cell(json_member(row, columns->names[j]), &cell);
			width = text_width(bytes_text(&cell));
			if (width > columns->widths[j])
				columns->widths[j] = width;
		}
	}
	bytes_done(&cell);
}

/* row NULL: the head. */
static void append_row(const struct json *row, const struct columns *columns, struct bytes *out)
{
	struct bytes cell = BYTES_INIT;

	for (size_t i = 0; i < columns->count; i++) {
		bytes_clear(&cell);
		if (row)
			append_cell(json_member(row, columns->names[i]), &cell);
		for (const char *c = columns->names[i]; !row && *c != '\0'; c++)
			bytes_append_char(&cell, (char)toupper((unsigned char)*c));
		out->failed = out->failed || bytes_failed(&cell);
		bytes_append_text(out, bytes_text(&cell));
		if (i + 1 < columns->count)
			text_indent(
			    out, columns->widths[i] - text_width(bytes_text(&cell)) + COLUMN_GAP);
	}
	bytes_done(&cell);
}

static void append_rows(const struct json *rows, struct bytes *out)
{
	struct columns columns = {NULL};

	if (json_count(rows) == 0) {
		bytes_append_text(out, "no rows");
		return;
	}
	measure(rows, &columns);
	out->failed = out->failed || columns.failed;
	append_row(NULL, &columns, out);
	for (const struct json *row = json_first(rows); row; row = json_next(row)) {
		bytes_append_char(out, '\n');
		append_row(row, &columns, out);
	}
	free(columns.names);
	free(columns.widths);
}

static bool is_block(const struct json *member)
{
	return json_type_of(member) == JSON_OBJECT || (is_rows(member) && json_count(member) > 0);
}

/* Appends "name: value". The values of a list are aligned below each other. */
static void append_field(const struct json *member, struct bytes *out)
{
	visible_append_line(out, json_name(member));
	bytes_append_text(out, ": ");
	if (is_plain(member)) {
		append_cell(member, out);
		return;
	}
	if (json_count(member) == 0)
		bytes_append_text(out, "none");
	for (const struct json *at = json_first(member); at; at = json_next(at)) {
		if (at != json_first(member))
			bytes_append_format(out, "\n%*s  ", (int)text_width(json_name(member)), "");
		append_cell(at, out);
	}
}

static void append_members(const struct json *data, struct bytes *out)
{
	const size_t start = out->len;

	for (const struct json *member = json_first(data); member; member = json_next(member)) {
		if (is_block(member))
			continue;
		bytes_append_text(out, out->len > start ? "\n" : "");
		append_field(member, out);
	}
	for (const struct json *member = json_first(data); member; member = json_next(member)) {
		if (!is_block(member))
			continue;
		bytes_append_text(out, out->len > start ? "\n\n" : "");
		if (is_rows(member)) {
			append_rows(member, out);
		} else {
			bytes_append_format(out, "%s:\n", json_name(member));
			append_members(member, out);
		}
	}
}

void rows_print(const struct json *data, struct bytes *out)
{
	if (is_rows(data))
		append_rows(data, out);
	else if (json_type_of(data) == JSON_OBJECT)
		append_members(data, out);
	else
		append_cell(data, out);
}
