/*
 * The characters that a terminal sends, for the line editor. Pasted text must not act as editing
 * keys, and no byte may get lost. Text counts as pasted if more input waits after it, or if the
 * terminal brackets it. Nothing is read beyond the end of a line: that is for the next reader.
 */
#ifndef LOCALHSM_CLI_KEYBOARD_H
#define LOCALHSM_CLI_KEYBOARD_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>
#include <wchar.h>

struct secret;

/* Linux cuts a line at this length, unless a line editor is reading it. */
#define TERMINAL_LINE_MAX 4095

#define PASTE_BEGIN "\033[200~"
#define PASTE_END "\033[201~"

struct keyboard {
	int fd;
	char ahead[32]; /* read, and not yet returned */
	size_t n_ahead;
	bool is_bracketed;
	bool is_in_burst; /* input was waiting after the previous key */
};

struct keystroke {
	wchar_t character; /* for NUL and for bytes that are not UTF-8, a lone surrogate */
	bool is_literal;   /* a control character that is text, not a command to the editor */
};

/* Whether input is waiting. */
bool keyboard_has_input(int fd);
/* If fd is a terminal, throws its input away until no more comes. */
void keyboard_discard(int fd);
/*
 * Before each line: whether it was typed ahead. Skips a waiting line break, because a pasted CR LF
 * arrives as two.
 */
bool keyboard_resume(struct keyboard *keyboard);
/* 1; 0 at the end of input; -1 with errno. */
int keyboard_read(struct keyboard *keyboard, struct keystroke *key);
/* Appends the bytes that the characters were made of. ERR_MEMORY. */
MUST_CHECK int keyboard_encode(const wchar_t *characters, size_t count, struct secret *text);

#endif
