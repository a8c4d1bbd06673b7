/*
 * A document for people, in one of three forms: text for a terminal, Markdown for a ticket, HTML as
 * one file that needs no other and runs no script. Text of users stays text in each.
 *
 * A block is filled by page_say and page_quote, and ended by page_end_block.
 */
#ifndef LOCALHSM_REPORT_PAGE_H
#define LOCALHSM_REPORT_PAGE_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "localhsm/report.h"

#include <stdbool.h>
#include <stddef.h>

enum page_block {
	PAGE_HEADING,
	PAGE_PARAGRAPH,
	PAGE_ITEM,   /* of a list */
	PAGE_DETAIL, /* of the item before */
	PAGE_TABLE,
	PAGE_CELL, /* of the table that is open */
	PAGE_END,
};

struct page {
	enum page_form form;
	struct bytes *out;
	struct bytes block;
	enum page_block last; /* the block that was ended before */
	/* The table that is open: its cells, with the heads of the columns first. */
	char **cells;
	size_t n_cells, n_columns;
};

void page_begin(struct page *page, enum page_form form, const char *title, struct bytes *out);
/* If memory runs out, out is marked as failed. */
void page_end(struct page *page);

void page_say(struct page *page, const char *format, ...) PRINTF_LIKE(2, 3); /* our own words */
void page_quote(struct page *page, const char *text);                        /* anybody's */
void page_end_block(struct page *page, enum page_block block);

/* The cells that follow, up to page_end_table, are rows of so many columns. */
void page_table(struct page *page, const char *const *heads, size_t n_columns);
void page_end_table(struct page *page);

/* page-form.c: what the forms differ in. */

/* Appends words of ours, and text of others, to a block of that form. */
void page_form_say(enum page_form form, const char *text, struct bytes *out);
void page_form_quote(enum page_form form, bool in_table, const char *text, struct bytes *out);
void page_form_head(enum page_form form, const char *title, struct bytes *out);
/* What stands between two blocks; next PAGE_END: after the last. */
void page_form_between(
    enum page_form form, enum page_block last, enum page_block next, struct bytes *out);
/* A row of a table, with the widths of its columns; row 0 has the heads. */
void page_form_row(enum page_form form, size_t row, char *const *cells, const size_t *widths,
    size_t n_columns, struct bytes *out);

#endif
