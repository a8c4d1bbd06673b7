/* Declares the output formats of reports, and the functions that fit text to a terminal. */
#ifndef LOCALHSM_LAB_DOCUMENT_H
#define LOCALHSM_LAB_DOCUMENT_H

#include <stddef.h>

struct bytes;
struct cluster_names;

enum page_form { PAGE_TEXT, PAGE_MARKDOWN, PAGE_HTML };
/* Indicates whether a result is good or bad, which determines its color. */
enum page_tone { PAGE_NEUTRAL, PAGE_GOOD, PAGE_WARNING, PAGE_BAD };

/* The output format of a document, and the width of the terminal that displays it. */
struct page_medium {
	enum page_form form;
	size_t columns; /* Terminal width for PAGE_TEXT, or 0 if the output is not a terminal. */
	/* The names to show next to the cluster IDs in the document's prose and tables, or NULL. */
	const struct cluster_names *names;
};

#define SCREEN_COLUMNS 80 /* The default width, used if the terminal's width is unknown. */

/*
 * Returns the ANSI escape sequence that starts the color for 'tone'. User input can't inject such a
 * sequence, because visible.h escapes control characters.
 */
const char *screen_colour(enum page_tone tone);
#define SCREEN_PLAIN "\033[m" /* Resets the terminal's color. */
/* Tells screen_wrap() not to wrap the rest of the line, so that a command can be copied. */
#define SCREEN_UNBROKEN "\002"
/* Stands for a space at which screen_wrap() must not wrap, such as a space in a path. */
#define SCREEN_SPACE '\003'

/*
 * Wraps each line of 'text' to the given width, and removes the SCREEN_UNBROKEN markers. Also
 * removes the color sequences if 'has_color' is false. A path, an ID, or a quoted command is never
 * split, even if it is wider than the terminal.
 */
void screen_wrap(struct bytes *text, size_t columns, bool has_color);

#endif
