/*
 * A document for people, in one of three forms: text for a terminal, Markdown for a ticket, HTML as
 * one file that needs no other and runs no script. Text of users stays text in each.
 *
 * Fill a block with page_say and page_quote, and end it with page_end_block, page_fact, page_banner
 * or page_fold. As text, blocks are wrapped at the page's width, but never within quoted text.
 */
#ifndef LOCALHSM_LAB_DOCUMENT_PAGE_H
#define LOCALHSM_LAB_DOCUMENT_PAGE_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "lab/document.h"

#include <stdbool.h>
#include <stddef.h>

enum page_block {
	PAGE_HEADING,
	PAGE_SUBHEADING,
	PAGE_PARAGRAPH,
	PAGE_NOTE,   /* a paragraph in small print */
	PAGE_ITEM,   /* of a list */
	PAGE_DETAIL, /* of the item before */
	PAGE_STEP,   /* an item of a numbered list */
	PAGE_CELL,   /* of the table that is open */
	/* Not for page_end_block: */
	PAGE_FACT,
	PAGE_RAW, /* has its own markup: the title, a table, a picture */
	PAGE_END,
};

struct page {
	enum page_form form;
	size_t width; /* as text: that of the screen, else 100 columns unless the caller sets it */
	bool is_screen; /* as text: it gets the marks for screen_fit */
	struct bytes *out;
	struct bytes block;
	enum page_block last; /* the block that was ended before */
	bool in_banner;
	size_t n_steps; /* the number of the last PAGE_STEP in the open list */
	/* The table that is open. As text, its cells wait for their widths, each with its NUL. */
	size_t n_cells, n_columns;
	struct bytes cells;
};

void page_begin(struct page *page, struct page_medium medium, const char *title, struct bytes *out);
/* What an HTML document has besides the usual. */
struct page_extras {
	const char *style;
	bool is_served; /* its server sends the Content-Security-Policy, and may allow a script */
};
void page_begin_html(
    struct page *page, const char *title, const struct page_extras *extras, struct bytes *out);
/* If memory runs out, out is marked as failed. */
void page_end(struct page *page);
/* Text for another format: it has no title, and is not wrapped. The last block may be left open. */
void page_begin_plain(struct page *page, struct bytes *out);
void page_end_plain(struct page *page);

void page_say(struct page *page, const char *format, ...) PRINTF_LIKE(2, 3); /* our own words */
void page_quote(struct page *page, const char *text);                        /* anybody's */
/* page_quote of a command that the reader will copy. Nothing may follow it in its block. */
void page_quote_command(struct page *page, const char *text);
/* Our own words with anybody's in them. In Markdown, a word that could be markup becomes code. */
void page_say_visible(struct page *page, const char *text);
void page_end_block(struct page *page, enum page_block block);
/* page_say, then page_end_block. */
void page_put(struct page *page, enum page_block block, const char *format, ...) PRINTF_LIKE(3, 4);

/* A block of anybody's lines, such as the output of a program. They are never wrapped. */
void page_put_lines(struct page *page, const char *text);
/* Adds our own words in the colour of a tone in HTML. */
void page_say_toned(struct page *page, enum page_tone tone, const char *text);

/* Ends the block as a heading, behind a word in the colour of the tone. */
void page_toned_heading(struct page *page, enum page_tone tone, const char *word);

/* Ends the block as an entry in a list of facts. Terms of up to 12 characters line up as text. */
void page_fact(struct page *page, const char *term);

/* Ends the block as the headline of a verdict. The blocks up to page_end_banner explain it. */
void page_banner(struct page *page, enum page_tone tone);
void page_end_banner(struct page *page);

/* Ends the block as the title of a section that is closed until the reader opens it. */
void page_fold(struct page *page);
void page_end_fold(struct page *page);

/* In HTML, what follows up to page_end_section is one element with this id. */
void page_section(struct page *page, const char *id);
void page_end_section(struct page *page);

/* In print, a new page begins here. */
void page_break(struct page *page);

/* The cells that follow, up to page_end_table, are rows. No head has a quotation mark or &. */
void page_table(struct page *page, const char *const *heads, size_t n_columns);
/* A cell of page_quote. NULL is an empty text. */
void page_put_quoted(struct page *page, const char *text);
void page_end_table(struct page *page);

/* So many keys go one way. The texts are our own words and ids, not labels of keys. */
struct page_flow_edge {
	const char *from, *to;
	const char *label; /* how: "wrapped" */
	size_t count;
	enum page_tone tone;
	const char *from_note, *to_note; /* "hsm1.medium, FIPS"; may be NULL */
	size_t
	    from_count; /* the keys of the source, if some go several ways; 0: the sum of counts */
};
/*
 * A picture in HTML, otherwise a table. Neighbouring edges with the same from share its box. Edges
 * with a count of 0 are left out. In print, each edge takes about 11 mm.
 */
void page_flow(struct page *page, const struct page_flow_edge *edges, size_t n);

/* Ends the last block, and returns the output for markup that stands by itself. */
struct bytes *page_raw(struct page *page);
/* Appends text to such markup, in the colour of the tone on a screen. */
void page_append_coloured(struct page *page, enum page_tone tone, const char *text);

/* For the files of the page. */

/* page-form.c: appends words of ours, and text of others, to a block of that form. */
void page_form_say(enum page_form form, const char *text, struct bytes *out);
void page_form_quote(enum page_form form, bool in_table, const char *text, struct bytes *out);
/* Appends a block of text to a line that has reached the column, and wraps it with that indent. */
void page_form_wrap(
    const char *text, size_t column, size_t indent, size_t width, struct bytes *out);
void page_form_lines(enum page_form form, const char *text, struct bytes *out);
void page_form_head(enum page_form form, const char *title, struct bytes *out);
void page_form_head_html(const char *title, const struct page_extras *extras, struct bytes *out);
/* What stands between two blocks; PAGE_END stands for none. */
void page_form_between(
    enum page_form form, enum page_block last, enum page_block next, struct bytes *out);

/* page-table.c: ends the block as a cell. */
void page_table_add(struct page *page);

/* page-form.c */
extern const char page_style[]; /* page.css */
const char *page_tone_class(enum page_tone tone);

#endif
