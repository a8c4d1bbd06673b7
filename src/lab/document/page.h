/*
 * Writes a report as plain text, Markdown, or HTML. An HTML report is a self-contained file without
 * scripts.
 *
 * A page is a sequence of blocks, such as headings, paragraphs, and list items. Call page_begin()
 * first. Add text to the current block with page_say() and page_quote(), and finish the block with
 * page_end_block(), page_fact(), page_banner(), or page_fold(). Call page_end() last.
 *
 * Always pass user input, such as key labels, through page_quote() or page_say_visible(), so that
 * it can't be interpreted as markup. Plain text is wrapped to the page width, but quoted text is
 * never wrapped at its spaces.
 */
#ifndef LOCALHSM_LAB_DOCUMENT_PAGE_H
#define LOCALHSM_LAB_DOCUMENT_PAGE_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "lab/document.h"

#include <stddef.h>

enum page_block {
	PAGE_HEADING,
	PAGE_SUBHEADING,
	PAGE_PARAGRAPH,
	PAGE_NOTE,   /* A paragraph in small print. */
	PAGE_ITEM,   /* An item in a bulleted list. */
	PAGE_DETAIL, /* An item that is nested under the previous PAGE_ITEM. */
	PAGE_STEP,   /* An item in a numbered list. */
	PAGE_CELL,   /* A cell in the current table. */
	/* The remaining block types are internal. Don't pass them to page_end_block(). */
	PAGE_FACT,
	PAGE_RAW, /* A block that provides its own markup, such as a table or a diagram. */
	PAGE_END,
};

struct page {
	enum page_form form;
	/*
	 * The line width for plain text. Defaults to the terminal's width, or to 100 without a
	 * terminal.
	 */
	size_t width;
	/*
	 * True if plain text is destined for a terminal. The text then includes color codes, and
	 * markers that control line wrapping (see screen_wrap()).
	 */
	bool is_screen;
	const struct cluster_names *names; /* See struct page_medium. */
	struct bytes *out;
	struct bytes block;
	enum page_block last; /* The type of the previous block. */
	bool in_banner;
	size_t n_steps; /* Number of items written so far in the current numbered list. */
	/*
	 * The state of the current table. For plain text, 'cells' buffers the cells as
	 * NUL-terminated strings until the column widths are known.
	 */
	size_t n_cells, n_columns;
	struct bytes cells;
};

/* Starts a page that is appended to 'out'. The title has no user input, and is optional in text. */
void page_begin(struct page *page, struct page_medium medium, const char *title, struct bytes *out);
/* Additional settings for an HTML page. */
struct page_extras {
	const char *style;
	/*
	 * True if a web server sends the Content-Security-Policy header, so the page must not
	 * include its own policy.
	 */
	bool is_served;
};
void page_begin_html(
    struct page *page, const char *title, const struct page_extras *extras, struct bytes *out);
/* Finishes the page and frees its buffers. Marks the output as failed if memory ran out. */
void page_end(struct page *page);
/* Starts plain text that has no title and is not wrapped, for embedding in another format. */
void page_begin_plain(struct page *page, struct bytes *out);
/* Like page_end(), but first writes any unfinished block as a paragraph. */
void page_end_plain(struct page *page);

/*
 * Adds trusted text to the current block. Markdown syntax and control characters are not escaped.
 */
void page_say(struct page *page, const char *format, ...) PRINTF_LIKE(2, 3);
/* Adds untrusted text to the current block. Markdown and HTML display the text as code. */
void page_quote(struct page *page, const char *text);
/* Like page_quote(), but for a cluster ID, which is followed by the cluster's name if it has one.
 */
void page_quote_cluster(struct page *page, const char *cluster_id);
/*
 * Like page_quote(), but for a shell command. The command is never wrapped on a terminal, and only
 * between words in HTML, so that the reader can copy it. It must be the last text in its block.
 */
void page_quote_command(struct page *page, const char *text);
/*
 * Adds sentences that can contain untrusted text, and escapes control characters. In Markdown, any
 * word that could be interpreted as markup is displayed as code.
 */
void page_say_visible(struct page *page, const char *text);
/* Writes the current block as the given type, and starts a new, empty block. */
void page_end_block(struct page *page, enum page_block block);
/* Calls page_say() and then page_end_block(). */
void page_put(struct page *page, enum page_block block, const char *format, ...) PRINTF_LIKE(3, 4);

/* Writes untrusted text, such as a program's output, as a preformatted block. */
void page_put_lines(struct page *page, const char *text);
/*
 * Adds trusted text with emphasis. In HTML, 'tone' selects the text's color. In Markdown, the text
 * is bold if 'tone' is PAGE_BAD.
 */
void page_say_toned(struct page *page, enum page_tone tone, const char *text);

/* Writes the current block as a heading that starts with 'word', in the color for 'tone'. */
void page_toned_heading(struct page *page, enum page_tone tone, const char *word);

/*
 * Writes the current block as the value of 'term' in a definition list. In plain text, the values
 * are aligned if the terms have at most 12 characters.
 */
void page_fact(struct page *page, const char *term);

/*
 * Writes the current block as the headline of a highlighted banner. The following blocks are part
 * of the banner until page_end_banner() is called.
 */
void page_banner(struct page *page, enum page_tone tone);
void page_end_banner(struct page *page);

/* Writes the current block as the title of a collapsible section, which is initially collapsed. */
void page_fold(struct page *page);
void page_end_fold(struct page *page);

/* In HTML, starts a <section> element with the given ID. Other formats ignore sections. */
void page_section(struct page *page, const char *id);
void page_end_section(struct page *page);

/* Inserts a horizontal rule, which becomes a page break when HTML is printed. */
void page_break(struct page *page);

/*
 * Starts a table. Add the cells row by row, and then call page_end_table(). The column headings
 * must not contain quotation marks or ampersands, because they are used in CSS.
 */
void page_table(struct page *page, const char *const *heads, size_t n_columns);
/* Writes untrusted text as a table cell. NULL produces an empty cell. */
void page_put_quoted(struct page *page, const char *text);
void page_end_table(struct page *page);

/*
 * One edge of a key migration diagram. An edge represents a group of keys that have the same source
 * and the same outcome. Its strings must not contain untrusted text, such as key labels.
 */
struct page_flow_edge {
	const char *from, *to;
	const char *label; /* Describes how the keys were moved, such as "wrapped". */
	size_t count;
	enum page_tone tone;
	const char *from_note, *to_note; /* Optional captions, such as "hsm1.medium, FIPS". */
	/*
	 * The total number of keys to display for this edge's source ('from') in the diagram. If it
	 * is 0, the total is the sum of 'count' over all edges from that source. Set it explicitly
	 * if that sum could count a key twice.
	 */
	size_t from_count;
};
/*
 * Writes a key migration diagram in HTML, or an equivalent table in other formats. Consecutive
 * edges with the same source ('from') start at the same box. Edges with a count of 0 are omitted.
 * On paper, each edge takes up about 11 mm of height.
 */
void page_flow(struct page *page, const struct page_flow_edge *edges, size_t n);

/* A request in a plot, or a shaded period if 'is_band' is true. */
struct page_plot_mark {
	unsigned start_ms, duration_ms;
	enum page_tone
	    tone; /* A request is drawn as a dot if it is PAGE_GOOD, or else as a cross. */
	bool is_band;
};
/* Plots requests, with time across and duration up. The page must be HTML. */
void page_plot(struct page *page, const char *label, const struct page_plot_mark *marks, size_t n);

/* Closes the previous block, and returns the output buffer so that the caller can append markup. */
struct bytes *page_raw(struct page *page);
/*
 * Appends trusted text directly to the output. On a terminal, 'tone' selects the text's color. Call
 * page_raw() first.
 */
void page_append_colored(struct page *page, enum page_tone tone, const char *text);

/* The following low-level functions are mainly used to implement the functions above. */

/* Appends trusted text. Only HTML requires any escaping. */
void page_form_say(enum page_form form, const char *text, struct bytes *out);
/* Appends untrusted text, escaped for the given format. */
void page_form_quote(enum page_form form, bool in_table, const char *text, struct bytes *out);
void page_form_command_html(const char *command, struct bytes *out);
/* Appends untrusted lines as a preformatted block. */
void page_form_lines(enum page_form form, const char *text, struct bytes *out);
/* Appends the beginning of the document, up to and including the title. */
void page_form_head(enum page_form form, const char *title, struct bytes *out);
void page_form_head_html(const char *title, const struct page_extras *extras, struct bytes *out);
/*
 * Appends the markup or white space that separates the blocks 'last' and 'next'. Pass PAGE_END for
 * 'last' at the start of the page, and for 'next' at the end.
 */
void page_form_between(
    enum page_form form, enum page_block last, enum page_block next, struct bytes *out);

/* Writes the current block as the next cell of the current table. */
void page_table_add(struct page *page);

/* Returns the name of the CSS class for 'tone'. */
const char *page_tone_class(enum page_tone tone);

#endif
