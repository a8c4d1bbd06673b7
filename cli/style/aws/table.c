/*
 * Draws the AWS CLI's --output table format. Column widths and text alignment use the same
 * arithmetic as the AWS CLI, including its rounding.
 */
#include "cli/style/aws/render.h"

#include "base/bytes.h"
#include "base/utf8.h"
#include "cli/style/aws/boxes.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define CELL_PADDING 4
#define BORDERS 2

/*
 * Returns the display width of 'text' as the AWS CLI calculates it, which counts a newline as one
 * column.
 */
static size_t width_of(const char *text)
{
	static const unsigned wide[][2] = {
#include "cli/wide.def"
	};
	size_t width = 0, left = strlen(text);

	while (left > 0) {
		size_t len = utf8_length(text, left);
		uint32_t code = len > 0 ? utf8_code(text, len) : 0;

		len = len > 0 ? len : 1;
		text += len;
		left -= len;
		width++;
		for (size_t i = 0; code >= wide[0][0] && i < ARRAY_LENGTH(wide); i++)
			width += code >= wide[i][0] && code <= wide[i][1];
	}
	return width;
}

/* Returns the width of the widest cell in a column. */
static size_t column_width(const struct box *box, size_t column)
{
	size_t need = box->header.cells ? width_of(box->header.cells[column]) : 0;

	for (size_t i = 0; i < box->n_rows; i++) {
		size_t width = width_of(box->rows[i].cells[column]);

		need = width > need ? width : need;
	}
	return need;
}

static size_t total_width(const struct box *box)
{
	size_t total = BORDERS + 2 * box->indent;
	size_t title = total + width_of(box->title);

	for (size_t i = 0; i < box_columns(box); i++)
		total += column_width(box, i) + CELL_PADDING;
	return title > total ? title : total;
}

static size_t widest(const struct boxes *table)
{
	size_t width = 0;

	for (size_t i = 0; i < table->count; i++) {
		size_t total = total_width(&table->boxes[i]);

		width = total > width ? total : width;
	}
	return width;
}

/*
 * Divides 'width' among the table's columns in proportion to the width of their text. If rounding
 * leaves the total too small, widens the last columns. If it leaves the total too large, narrows
 * the first columns.
 */
static void distribute_width(const struct box *box, size_t width, long *widths)
{
	size_t count = box_columns(box);
	double needed = 0;
	long excess = -(long)width;

	if (count == 0)
		return;
	for (size_t i = 0; i < count; i++)
		needed += (double)(column_width(box, i) + CELL_PADDING);
	for (size_t i = 0; i < count; i++) {
		widths[i] =
		    lrint((double)width / needed * (double)(column_width(box, i) + CELL_PADDING));
		excess += widths[i];
	}
	for (size_t i = 0; excess > 0; i = (i + 1) % count, excess--)
		widths[i]--;
	for (size_t i = 0; excess < 0; i = (i + 1) % count, excess++)
		widths[count - 1 - i]++;
}

static void append_repeated(char c, long count, struct bytes *out)
{
	for (; count > 0; count--)
		bytes_append_char(out, c);
}

static void begin_line(const struct box *box, struct bytes *out)
{
	append_repeated('|', (long)box->indent, out);
}

static void end_line(const struct box *box, struct bytes *out)
{
	append_repeated('|', (long)box->indent, out);
	bytes_append_char(out, '\n');
}

/*
 * Appends one cell and its right border. 'has_left_border' adds the left border too, and 'padding'
 * is the number of spaces before the text.
 */
static void append_text(
    const char *text, long width, bool has_left_border, long padding, struct bytes *out)
{
	long after = width - 1 - has_left_border - padding - (long)width_of(text);

	bytes_append_text(out, has_left_border ? "|" : "");
	append_repeated(' ', padding, out);
	bytes_append_text(out, text);
	append_repeated(' ', after, out);
	bytes_append_char(out, '|');
}

static void append_centered(const char *text, long width, bool has_left_border, struct bytes *out)
{
	append_text(text, width, has_left_border, width / 2 - (long)width_of(text) / 2 - 1, out);
}

static void append_left(const char *text, long width, bool has_left_border, struct bytes *out)
{
	long spare = width - 1 - has_left_border - (long)width_of(text);

	append_text(text, width, has_left_border, spare >= 2 ? 2 : 0, out);
}

static void draw_line(const struct box *box, const long *widths, size_t count, struct bytes *out)
{
	begin_line(box, out);
	for (size_t i = 0; i < count; i++) {
		bytes_append_text(out, i == 0 ? "+" : "");
		append_repeated('-', widths[i] - 1 - (i == 0), out);
		bytes_append_char(out, '+');
	}
	end_line(box, out);
}

static void draw_row(const struct box *box, const struct box_row *row, const long *widths,
    void (*append)(const char *text, long width, bool has_left_border, struct bytes *out),
    struct bytes *out)
{
	begin_line(box, out);
	for (size_t i = 0; i < row->count; i++)
		append(row->cells[i], widths[i], i == 0, out);
	end_line(box, out);
}

static void draw_box(const struct box *box, size_t width, struct bytes *out)
{
	size_t count = box_columns(box);
	long *widths = calloc(count + 1, sizeof(*widths)), whole = (long)(width - 2 * box->indent);

	if (!widths) {
		out->failed = true;
		return;
	}
	if (box->title[0]) {
		begin_line(box, out);
		append_centered(box->title, whole, true, out);
		end_line(box, out);
	}
	if (box->title[0] && !box->header.cells && box->n_rows == 0)
		draw_line(box, &whole, 1, out);
	if (count > 0) {
		distribute_width(box, (size_t)whole, widths);
		draw_line(box, widths, count, out);
	}
	if (box->header.cells) {
		draw_row(box, &box->header, widths, append_centered, out);
		draw_line(box, widths, count, out);
	}
	for (size_t i = 0; i < box->n_rows && count > 0; i++)
		draw_row(box, &box->rows[i], widths, append_left, out);
	if (count > 0)
		draw_line(box, widths, count, out);
	free(widths);
}

/*
 * Transposes a table section that has a header and one data row. Each column becomes a row that
 * contains a name and a value.
 */
static void transpose(struct boxes *table, struct box *box)
{
	struct box transposed = {.title = box->title, .indent = box->indent};
	size_t count = box->header.count;

	if (box->n_rows != 1 || !box->header.cells)
		return;
	transposed.rows = calloc(count, sizeof(*transposed.rows));
	for (size_t i = 0; i < count && transposed.rows; i++) {
		struct box_row *row = &transposed.rows[transposed.n_rows];

		row->cells = calloc(2, sizeof(*row->cells));
		if (!row->cells)
			break;
		transposed.n_rows++;
		row->count = 2;
		row->cells[0] = box->header.cells[i];
		row->cells[1] = box->rows[0].cells[i];
		box->header.cells[i] = box->rows[0].cells[i] = NULL;
	}
	table->failed = table->failed || transposed.n_rows != count;
	box_row_done(&box->header);
	box_row_done(&box->rows[0]);
	free(box->rows);
	*box = transposed;
}

static void draw(struct boxes *table, size_t columns, struct bytes *out)
{
	size_t width = widest(table);

	if (width > columns) {
		for (size_t i = 0; i < table->count; i++)
			transpose(table, &table->boxes[i]);
		if (table->failed)
			return;
		width = widest(table);
	}
	append_repeated('-', (long)width, out);
	bytes_append_char(out, '\n');
	for (size_t i = 0; i < table->count; i++)
		draw_box(&table->boxes[i], width, out);
}

int render_aws_table(const char *title, const struct json *value, size_t columns, struct bytes *out,
    struct error *err)
{
	struct boxes table = {.err = err};
	bool failed;

	boxes_build(&table, title, value);
	if (!table.failed && err->code == ERR_OK && table.count > 0)
		draw(&table, columns, out);
	failed = table.failed;
	boxes_done(&table);
	return failed ? error_raise(err, ERR_MEMORY) : (int)err->code;
}
