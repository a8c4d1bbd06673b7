/* Plain text for a terminal: words stay whole, and a character of UTF-8 counts as one column. */
#ifndef LOCALHSM_CLI_TEXT_H
#define LOCALHSM_CLI_TEXT_H

#include <stddef.h>

struct bytes;

#define TEXT_COLUMNS 80

/* Where text is wrapped: at TEXT_COLUMNS, or earlier on a narrow terminal. */
size_t text_columns(void);
/* The columns that text takes. */
size_t text_width(const char *text);
/* Appends count blanks. */
void text_indent(struct bytes *out, size_t count);
/*
 * Appends text broken between words. column is where the first line stands already; the following
 * lines are indented. Without a line break at the end.
 */
void text_wrap(struct bytes *out, const char *text, size_t column, size_t indent);
/*
 * Appends paragraphs, which an empty line divides in text and in out. Line breaks within one are
 * blanks, except a line that begins with a blank, which stays as it is, and one that begins with
 * "- ", an item of a list. Ends with a line break.
 */
void text_paragraphs(struct bytes *out, const char *text, size_t indent);

/* The paragraphs' lines, for whoever renders them in another way. */
enum text_kind { TEXT_PROSE, TEXT_ITEM, TEXT_LITERAL, TEXT_BREAK, TEXT_END };
/*
 * The next piece of text at *at: one run of prose or one item (its lines joined by blanks, the "- "
 * left out), one literal line, or a break between paragraphs. piece is cleared first.
 */
enum text_kind text_next(const char *text, size_t *at, struct bytes *piece);

#endif
