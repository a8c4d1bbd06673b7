/*
 * Escapes untrusted text for terminals and logs, so that it can't contain control sequences or
 * hidden characters. Unsafe characters are written in Rust syntax, such as \u{202e}, and invalid
 * bytes become U+FFFD. Always print user input through this module or as JSON.
 */
#ifndef LOCALHSM_BASE_VISIBLE_H
#define LOCALHSM_BASE_VISIBLE_H

#include <stddef.h>

struct bytes;

enum visible_form {
	VISIBLE_LINE,  /* escapes newlines and tabs, so the output is a single line */
	VISIBLE_LINES, /* preserves newlines and tabs, for multiline messages */
	/*
	 * Like VISIBLE_LINE, but reversible: backslashes are doubled, and invalid bytes are written
	 * as \xHH.
	 */
	VISIBLE_RECORD,
};

/* Appends 'len' bytes of untrusted text, escaped as 'form' specifies. */
void visible_append(struct bytes *out, enum visible_form form, const char *text, size_t len);
/* Appends a NUL-terminated string, escaped so that it prints safely on a single line. */
void visible_append_line(struct bytes *out, const char *text);

#endif
