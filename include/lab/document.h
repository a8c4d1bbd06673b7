/* The forms in which the tools write a document for people, and how text fits a terminal. */
#ifndef LOCALHSM_LAB_DOCUMENT_H
#define LOCALHSM_LAB_DOCUMENT_H

#include <stdbool.h>
#include <stddef.h>

struct bytes;

enum page_form { PAGE_TEXT, PAGE_MARKDOWN, PAGE_HTML };
enum page_tone { PAGE_NEUTRAL, PAGE_GOOD, PAGE_WARNING, PAGE_BAD };

/* Where a document is read. */
struct page_medium {
	enum page_form form;
	size_t columns; /* of the terminal that shows PAGE_TEXT after screen_fit; 0: none does */
};

#define SCREEN_COLUMNS 80 /* of a terminal whose width is unknown */

/* Marks in text for screen_fit. Text of users cannot have them: see visible.h. */
const char *screen_colour(enum page_tone tone);
#define SCREEN_PLAIN "\033[m"  /* ends a colour */
#define SCREEN_UNBROKEN "\002" /* the rest of the line stays whole, such as a command to copy */

/* Breaks each line that is wider than columns, and removes the marks that are not wanted. */
void screen_fit(struct bytes *text, size_t columns, bool has_colour);

#endif
