/* Collects blocks of a document, and the cells of tables, whose columns can only then be measured.
 */
#include "report/page.h"

#include "base/array.h"
#include "base/utf8.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void page_begin(struct page *page, enum page_form form, const char *title, struct bytes *out)
{
	*page = (struct page){.form = form, .out = out, .last = PAGE_CELL};
	page_form_head(form, title, out);
}

void page_end(struct page *page)
{
	page_form_between(page->form, page->last, PAGE_END, page->out);
	page->out->failed = page->out->failed || page->block.failed;
	bytes_done(&page->block);
}

void page_say(struct page *page, const char *format, ...)
{
	char *text = NULL;
	va_list values;
	int len;

	va_start(values, format);
	len = vasprintf(&text, format, values);
	va_end(values);
	if (len < 0) {
		page->block.failed = true;
		return;
	}
	page_form_say(page->form, text, &page->block);
	free(text);
}

void page_quote(struct page *page, const char *text)
{
	page_form_quote(page->form, page->cells != NULL, text, &page->block);
}

static void add_cell(struct page *page, const char *text)
{
	char **grown = array_grow(page->cells, page->n_cells, sizeof(*grown));
	char *copy = strdup(text);

	if (grown)
		page->cells = grown;
	if (!grown || !copy) {
		page->block.failed = true;
		free(copy);
		return;
	}
	grown[page->n_cells++] = copy;
}

void page_end_block(struct page *page, enum page_block block)
{
	page->out->failed = page->out->failed || page->block.failed;
	if (block == PAGE_CELL) {
		add_cell(page, bytes_text(&page->block));
	} else {
		page_form_between(page->form, page->last, block, page->out);
		bytes_append_text(page->out, bytes_text(&page->block));
		page->last = block;
	}
	bytes_clear(&page->block);
}

void page_table(struct page *page, const char *const *heads, size_t n_columns)
{
	page->n_columns = n_columns;
	for (size_t i = 0; i < n_columns; i++)
		add_cell(page, heads[i]);
}

static void measure(const struct page *page, size_t *widths)
{
	for (size_t i = 0; i < page->n_cells; i++) {
		size_t width = utf8_count(page->cells[i], strlen(page->cells[i]));

		if (width > widths[i % page->n_columns])
			widths[i % page->n_columns] = width;
	}
}

void page_end_table(struct page *page)
{
	size_t *widths = calloc(page->n_columns, sizeof(*widths));

	page_form_between(page->form, page->last, PAGE_TABLE, page->out);
	if (widths)
		measure(page, widths);
	else
		page->out->failed = true;
	for (size_t i = 0; widths && i + page->n_columns <= page->n_cells; i += page->n_columns)
		page_form_row(page->form, i / page->n_columns, &page->cells[i], widths,
		    page->n_columns, page->out);
	for (size_t i = 0; i < page->n_cells; i++)
		free(page->cells[i]);
	free(page->cells);
	free(widths);
	page->cells = NULL;
	page->n_cells = 0;
	page->last = PAGE_TABLE;
}
