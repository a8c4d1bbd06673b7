/*
 * Text of users as a terminal or a log shows it: it obeys nothing in it, and hides nothing. What is
 * unsafe (utf8_is_unsafe) is written as in a Rust string, \u{202e}, and a byte that is no character
 * as U+FFFD. Whoever prints such text does it with this, or as JSON, which has escapes of its own.
 */
#ifndef LOCALHSM_BASE_VISIBLE_H
#define LOCALHSM_BASE_VISIBLE_H

#include <stddef.h>

struct bytes;

enum visible_form {
	VISIBLE_LINE,   /* line breaks and tabs are escapes, too: \n */
	VISIBLE_LINES,  /* they stay, for messages of ours that have several lines */
	VISIBLE_RECORD, /* VISIBLE_LINE in which \ is \\, and no character a byte \xff: it can be
			   read back */
};

void visible_append(struct bytes *out, enum visible_form form, const char *text, size_t len);
/* VISIBLE_LINE of a string. */
void visible_append_line(struct bytes *out, const char *text);

#endif
