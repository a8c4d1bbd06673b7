/*
 * Converts JSON to the nested tables ("boxes") that the AWS CLI prints for --output table. Each
 * JSON object or array becomes one box.
 */
#include "cli/style/aws/boxes.h"

#include "base/array.h"
#include "base/bytes.h"
#include "json/json.h"
#include "json/query/query.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The recursion below is safe, because the JSON parser and the output schemas limit nesting. */
/* NOLINTBEGIN(misc-no-recursion) */

static bool is_container(const struct json *value)
{
	return json_type_of(value) == JSON_ARRAY || json_type_of(value) == JSON_OBJECT;
}

/*
 * Returns true if Python treats the value as false. With --output table, the AWS CLI prints no
 * nested table for such a value.
 */
static bool is_falsy(const struct json *value)
{
	switch (json_type_of(value)) {
	case JSON_NULL:
		return true;
	case JSON_BOOL:
		return !json_bool(value);
	case JSON_NUMBER:
		return fpclassify(json_number(value)) == FP_ZERO;
	case JSON_STRING:
		return json_string(value)[0] == '\0';
	case JSON_ARRAY:
	case JSON_OBJECT:
		break;
	}
	return json_count(value) == 0;
}

static void add_cell(struct boxes *table, struct box_row *row, const struct json *value)
{
	struct bytes text = BYTES_INIT;
	char **cells = array_grow(row->cells, row->count, sizeof(*cells));

	if (value)
		json_print_text(value, &text);
	/* Remove the trailing newline that json_print_text() adds. */
	if (text.len > 0)
		text.data[--text.len] = '\0';
	if (cells) {
		row->cells = cells;
		cells[row->count] = bytes_detach(&text, NULL);
		table->failed = table->failed || !cells[row->count];
		row->count += cells[row->count] != NULL;
	}
	table->failed = table->failed || !cells;
	bytes_done(&text);
}

static void add_name(struct boxes *table, struct box_row *row, const char *name)
{
	struct json *text = json_new_string(name);

	table->failed = table->failed || !text;
	add_cell(table, row, text);
	json_free(text);
}

void box_row_done(struct box_row *row)
{
	for (size_t i = 0; i < row->count; i++)
		free(row->cells[i]);
	free(row->cells);
	*row = (struct box_row){NULL, 0};
}

static void new_box(struct boxes *table, const char *title, size_t indent)
{
	struct box *boxes = array_grow(table->boxes, table->count, sizeof(*boxes));

	if (!boxes) {
		table->failed = true;
		return;
	}
	table->boxes = boxes;
	boxes[table->count++] = (struct box){.title = title ? title : "", .indent = indent};
}

size_t box_columns(const struct box *box)
{
	if (box->header.cells)
		return box->header.count;
	return box->n_rows > 0 ? box->rows[0].count : 0;
}

/*
 * Checks that a new row of 'count' cells has the same length as the existing rows. If not, sets
 * 'table->err' to ERR_AWS_TABLE.
 */
static void check_count(struct boxes *table, const struct box *box, size_t count)
{
	char has[24], needs[24];

	if ((!box->header.cells && box->n_rows == 0) || box_columns(box) == count ||
	    table->err->code != ERR_OK)
		return;
	(void)snprintf(has, sizeof(has), "%zu", count);
	(void)snprintf(needs, sizeof(needs), "%zu", box_columns(box));
	error_raise(table->err, ERR_AWS_TABLE, needs, has);
}

/* Appends 'row' to the table's last section, and takes ownership of the row. */
static void add_row(struct boxes *table, struct box_row row)
{
	struct box *box = table->boxes ? &table->boxes[table->count - 1] : NULL;
	struct box_row *rows = box ? array_grow(box->rows, box->n_rows, sizeof(*rows)) : NULL;

	if (!rows) {
		table->failed = true;
		box_row_done(&row);
		return;
	}
	box->rows = rows;
	check_count(table, box, row.count);
	rows[box->n_rows++] = row;
}

/* A sorted set of JSON field names. The strings belong to the JSON objects. */
struct names {
	const char **at;
	size_t count;
};

/*
 * Adds field names from 'object' to the set. If 'containers' is true, adds the fields that are
 * arrays or objects. Otherwise adds the scalar fields.
 */
static void add_names(
    struct boxes *table, struct names *names, const struct json *object, bool containers)
{
	const char **at =
	    reallocarray(names->at, names->count + json_count(object) + 1, sizeof(*at));
	size_t kept = 0;

	if (!at) {
		table->failed = true;
		return;
	}
	names->at = at;
	for (const struct json *member = json_first(object); member; member = json_next(member)) {
		if (is_container(member) == containers)
			at[names->count++] = json_name(member);
	}
	qsort(at, names->count, sizeof(*at), compare_texts);
	for (size_t i = 0; i < names->count; i++) {
		if (kept == 0 || strcmp(at[kept - 1], at[i]) != 0)
			at[kept++] = at[i];
	}
	names->count = kept;
}

static void add_header(struct boxes *table, const struct names *names)
{
	struct box *box = table->boxes ? &table->boxes[table->count - 1] : NULL;

	if (!box)
		return;
	check_count(table, box, names->count);
	box_row_done(&box->header);
	for (size_t i = 0; i < names->count; i++)
		add_name(table, &box->header, names->at[i]);
}

static void add_members(struct boxes *table, const struct json *object, const struct names *names)
{
	struct box_row row = {NULL, 0};

	for (size_t i = 0; i < names->count; i++)
		add_cell(table, &row, json_member(object, names->at[i]));
	add_row(table, row);
}

static void build(struct boxes *table, const char *title, const struct json *value, size_t indent);

static void build_inner(
    struct boxes *table, const struct json *object, const struct names *names, size_t indent)
{
	for (size_t i = 0; i < names->count; i++) {
		const struct json *member = json_member(object, names->at[i]);

		if (member)
			build(table, names->at[i], member, indent + 1);
	}
}

static void build_object(struct boxes *table, const struct json *object, size_t indent)
{
	struct names scalars = {NULL, 0}, containers = {NULL, 0};

	add_names(table, &scalars, object, false);
	add_names(table, &containers, object, true);
	if (scalars.count == 1) {
		struct box_row row = {NULL, 0};

		add_name(table, &row, scalars.at[0]);
		add_cell(table, &row, json_member(object, scalars.at[0]));
		add_row(table, row);
	} else if (scalars.count > 0) {
		add_header(table, &scalars);
		add_members(table, object, &scalars);
	}
	build_inner(table, object, &containers, indent);
	free(scalars.at);
	free(containers.at);
}

/*
 * Adds an array of objects to the table, with a shared header and one row for each object. If any
 * object has nested arrays or objects, each object gets a separate section (box) instead.
 */
static void build_objects(
    struct boxes *table, const char *title, const struct json *array, size_t indent)
{
	struct names scalars = {NULL, 0}, containers = {NULL, 0};

	for (const struct json *at = json_first(array); at; at = json_next(at)) {
		add_names(table, &scalars, at, false);
		add_names(table, &containers, at, true);
	}
	for (const struct json *at = json_first(array); at && !table->failed; at = json_next(at)) {
		if (at != json_first(array) && containers.count > 0)
			new_box(table, title, indent);
		if (at == json_first(array) || containers.count > 0)
			add_header(table, &scalars);
		add_members(table, at, &scalars);
		build_inner(table, at, &containers, indent);
	}
	free(scalars.at);
	free(containers.at);
}

static bool has_containers(const struct json *array)
{
	for (const struct json *at = json_first(array); at; at = json_next(at)) {
		if (is_container(at))
			return true;
	}
	return false;
}

static void build_list(struct boxes *table, const struct json *array)
{
	for (const struct json *at = json_first(array); at; at = json_next(at)) {
		struct box_row row = {NULL, 0};

		if (json_type_of(at) == JSON_ARRAY && has_containers(at)) {
			build(table, NULL, at, 0);
			continue;
		}
		if (!is_container(at))
			add_cell(table, &row, at);
		for (const struct json *cell = json_first(at); cell; cell = json_next(cell)) {
			if (json_name(cell))
				add_name(table, &row, json_name(cell));
			else
				add_cell(table, &row, cell);
		}
		add_row(table, row);
	}
}

static void build(struct boxes *table, const char *title, const struct json *value, size_t indent)
{
	if (is_falsy(value) || table->failed)
		return;
	if (title)
		new_box(table, title, indent);
	if (table->failed)
		return;
	if (json_type_of(value) == JSON_OBJECT)
		build_object(table, value, indent);
	else if (json_type_of(value) == JSON_ARRAY &&
		 json_type_of(json_first(value)) == JSON_OBJECT)
		build_objects(table, title, value, indent);
	else if (json_type_of(value) == JSON_ARRAY)
		build_list(table, value);
}

void boxes_build(struct boxes *table, const char *title, const struct json *value)
{
	build(table, title, value, 0);
}
/* NOLINTEND(misc-no-recursion) */

void boxes_done(struct boxes *table)
{
	for (size_t i = 0; i < table->count; i++) {
		struct box *box = &table->boxes[i];

		box_row_done(&box->header);
		for (size_t j = 0; j < box->n_rows; j++)
			box_row_done(&box->rows[j]);
		free(box->rows);
	}
	free(table->boxes);
	*table = (struct boxes){.err = table->err};
}
