/*
 * Writes tables. Markdown and HTML cells are written immediately. Plain text cells are buffered
 * until the column widths are known.
 */
#include "lab/document/page.h"

#include "base/utf8.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define COLUMN_GAP 2
/*
 * If a plain-text table would be wider than TABLE_WIDTH_MAX, its columns are limited to
 * COLUMN_WIDTH_MAX. A wider cell then pushes the rest of its row to the right.
 */
#define TABLE_WIDTH_MAX 80
#define COLUMN_WIDTH_MAX 40

static void add_html(struct page *page, const char *text, bool is_first, bool is_last)
{
	bool is_head = page->n_cells < page->n_columns;

	bytes_append_text(page->out, is_first ? "<tr>" : "");
	bytes_append_text(page->out, is_head ? "<th>" : "<td>");
	bytes_append_text(page->out, text);
	bytes_append_text(page->out, is_head ? "</th>" : "</td>");
	bytes_append_text(page->out, is_last ? "</tr>\n" : "");
	bytes_append_text(page->out, is_last && is_head ? "</thead>\n<tbody>\n" : "");
}

static void add_markdown(struct page *page, const char *text, bool is_first, bool is_last)
{
	bytes_append_text(page->out, is_first && page->n_cells > 0 ? "\n| " : "| ");
	bytes_append_text(page->out, text);
	bytes_append_text(page->out, is_last ? " |" : " ");
	if (page->n_cells + 1 != page->n_columns)
		return;
	bytes_append_text(page->out, "\n|");
	for (size_t i = 0; i < page->n_columns; i++)
		bytes_append_text(page->out, " --- |");
}

void page_table_add(struct page *page)
{
	const char *text = bytes_text(&page->block);
	size_t column = page->n_cells % page->n_columns;

	if (page->form == PAGE_HTML)
		add_html(page, text, column == 0, column + 1 == page->n_columns);
	else if (page->form == PAGE_MARKDOWN)
		add_markdown(page, text, column == 0, column + 1 == page->n_columns);
	else
		bytes_append(&page->cells, text, strlen(text) + 1);
	page->n_cells++;
	page->out->failed = page->out->failed || page->block.failed;
	bytes_clear(&page->block);
}

void page_table(struct page *page, const char *const *heads, size_t n_columns)
{
	struct bytes *out = page_raw(page);

	if (page->form == PAGE_HTML) {
		/*
		 * Pass the headings to the style sheet, which uses them to label each cell on
		 * narrow screens.
		 */
		bytes_append_text(out, "<div class=\"table\" style='");
		for (size_t i = 0; i < n_columns; i++)
			bytes_append_format(out, "--head%zu:\"%s\";", i + 1, heads[i]);
		bytes_append_text(out, "'><table>\n<thead>\n");
	}
	page->n_columns = n_columns;
	for (size_t i = 0; i < n_columns; i++)
		page_put(page, PAGE_CELL, "%s", heads[i]);
}

/* Fits each column to its cells that are no wider than 'limit'. Returns the table's width. */
static size_t measure(const struct page *page, size_t limit, size_t *widths)
{
	const char *cell = bytes_text(&page->cells);
	size_t total = 0;

	memset(widths, 0, page->n_columns * sizeof(*widths));
	for (size_t i = 0; i < page->n_cells; i++, cell += strlen(cell) + 1) {
		size_t width = utf8_count(cell, strlen(cell));

		if (width > widths[i % page->n_columns] && width <= limit)
			widths[i % page->n_columns] = width;
	}
	for (size_t i = 0; i < page->n_columns; i++)
		total += COLUMN_GAP + widths[i];
	return total;
}

/*
 * Writes the buffered table. Padding is written only before a nonempty cell, to avoid trailing
 * spaces.
 */
static void write_text(const struct page *page, const size_t *widths)
{
	const char *cell = bytes_text(&page->cells);
	size_t blanks = 0;

	for (size_t i = 0; i < page->n_cells; i++, cell += strlen(cell) + 1) {
		size_t column = i % page->n_columns, width = utf8_count(cell, strlen(cell));

		if (column == 0) {
			bytes_append_text(page->out, i > 0 ? "\n" : "");
			blanks = COLUMN_GAP;
		}
		for (; width > 0 && blanks > 0; blanks--)
			bytes_append_char(page->out, ' ');
		bytes_append_text(page->out, cell);
		blanks += COLUMN_GAP + (width < widths[column] ? widths[column] - width : 0);
	}
}

static void end_text(struct page *page)
{
	size_t *widths = calloc(page->n_columns, sizeof(*widths));

	if (widths && !bytes_failed(&page->cells)) {
		if (measure(page, SIZE_MAX, widths) > TABLE_WIDTH_MAX)
			measure(page, COLUMN_WIDTH_MAX, widths);
		write_text(page, widths);
	} else {
		page->out->failed = true;
	}
	free(widths);
	bytes_done(&page->cells);
}

void page_end_table(struct page *page)
{
	if (page->form == PAGE_HTML)
		bytes_append_text(page->out, "</tbody>\n</table></div>\n");
	else if (page->form == PAGE_TEXT)
		end_text(page);
	page->n_cells = page->n_columns = 0;
}

void page_put_quoted(struct page *page, const char *text)
{
	page_quote(page, text ? text : "");
	page_end_block(page, PAGE_CELL);
}
