/* Wraps plain text for a terminal, by the rules in base/wrap.h. */
#ifndef LOCALHSM_CLI_TEXT_H
#define LOCALHSM_CLI_TEXT_H

#include <stddef.h>

struct bytes;

#define TEXT_COLUMNS 80

/*
 * Returns the width at which text is wrapped. This is TEXT_COLUMNS, or less on a narrow terminal.
 */
size_t text_columns(void);
/* Returns the number of columns that 'text' occupies. */
size_t text_width(const char *text);
/* Appends 'count' spaces. */
void text_indent(struct bytes *out, size_t count);
/*
 * Appends word-wrapped text, without a final newline. The first line starts at 'column', and later
 * lines are indented by 'indent' spaces.
 */
void text_wrap(struct bytes *out, const char *text, size_t column, size_t indent);
/*
 * Appends word-wrapped paragraphs, followed by a newline. Blank lines separate the paragraphs. A
 * line that starts with a space is copied verbatim, and a line that starts with "- " begins a list
 * item. All other lines are joined and rewrapped.
 */
void text_paragraphs(struct bytes *out, const char *text, size_t indent);

/* The types of block that text_next() returns. */
enum text_kind { TEXT_PROSE, TEXT_ITEM, TEXT_LITERAL, TEXT_BREAK, TEXT_END };
/*
 * Reads the block of text at offset '*at' into 'piece', advances '*at', and returns the block's
 * type. A block is a run of prose, a list item, a verbatim line, or a paragraph break. The lines of
 * a block are joined with spaces, and a list item's "- " marker is removed.
 */
enum text_kind text_next(const char *text, size_t *at, struct bytes *piece);

#endif
