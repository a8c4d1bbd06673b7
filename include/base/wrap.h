/*
 * Wraps text between words. Text in single quotes counts as one word, so that a quoted command
 * stays on one line and can be copied. A word is never split, even if it is wider than the line.
 */
#ifndef LOCALHSM_BASE_WRAP_H
#define LOCALHSM_BASE_WRAP_H

#include <stddef.h>

struct bytes;

/* Returns the length in bytes of the word at the start of 'text'. */
size_t wrap_word_length(const char *text);

/*
 * Appends 'text' to 'out', and wraps each of its lines to 'width' UTF-8 characters. The first line
 * starts at 'column'. A continuation line is indented by 'indent' spaces, in addition to the spaces
 * with which its line starts.
 */
void wrap_append(struct bytes *out, const char *text, size_t column, size_t indent, size_t width);

#endif
