/*
 * Reads keystrokes from a terminal for the line editor.
 *
 * A keystroke is one character or one complete escape sequence, so the editor never sees a partial
 * sequence.
 *
 * Pasted text is passed on intact, and isn't interpreted as editing keys. A paste is detected by
 * the terminal's bracketed paste markers, or by input that arrives in a burst.
 *
 * Reading stops at the end of each line, because the next line may be meant for a password prompt.
 */
#ifndef LOCALHSM_CLI_KEYBOARD_H
#define LOCALHSM_CLI_KEYBOARD_H

#include "base/attributes.h"
#include "cli/key-sequence.h"

#include <stddef.h>
#include <wchar.h>

struct secret;

/* The longest line that the Linux terminal driver accepts in canonical mode. */
#define TERMINAL_LINE_MAX 4095

#define PASTE_BEGIN "\033[200~"
#define PASTE_END "\033[201~"

struct keyboard {
	int fd;
	char ahead[32]; /* Bytes that were read but not yet returned. */
	size_t n_ahead;
	bool is_bracketed;
	/*
	 * True if more input was already waiting after the previous keystroke, which suggests that
	 * the user is pasting text.
	 */
	bool is_in_burst;
	bool follows_edit; /* True if the previous keystroke was an editing key. */
	/*
	 * The caller sets this field to true if Escape is a key in its own right, as in vi mode. If
	 * it is false, Escape followed by another key is read as Alt plus that key, regardless of
	 * the delay between them.
	 */
	bool escape_is_key;
};

enum keystroke_kind {
	KEYSTROKE_CHARACTER,
	KEYSTROKE_LITERAL, /* A control character in pasted text. */
	KEYSTROKE_ALT,     /* A character typed with Alt, or after Escape. */
	KEYSTROKE_SPECIAL, /* A cursor or function key. */
	KEYSTROKE_UNKNOWN, /* A key that the editor must ignore. */
};

struct keystroke {
	enum keystroke_kind kind;
	/*
	 * The character that was typed. NUL and invalid UTF-8 bytes are mapped to unused code
	 * points in the Unicode surrogate range.
	 */
	wchar_t character;
	struct key_press press; /* Valid only for KEYSTROKE_SPECIAL. */
};

/* Returns true if input is waiting. */
bool keyboard_has_input(int fd);
/* If 'fd' is a terminal, reads and discards its input until the input stops arriving. */
void keyboard_discard(int fd);
/*
 * Prepares to read a new line, and returns true if input is already waiting. A line break at the
 * start of that input is skipped, because it is probably the LF of a pasted CR LF pair.
 */
bool keyboard_resume(struct keyboard *keyboard);
/* Returns 1 once input is ready, 0 if standard output loses its reader, or -1 with errno set. */
int keyboard_wait(int fd);
/*
 * Returns 1 for a keystroke, 0 at the end of input, or -1 with errno set. The input also ends when
 * standard output loses its reader.
 */
int keyboard_read(struct keyboard *keyboard, struct keystroke *key);
/*
 * Converts wide characters back to the bytes that were typed, and appends them to 'text'. Returns 0
 * or ERR_MEMORY.
 */
MUST_CHECK int keyboard_encode(const wchar_t *characters, size_t count, struct secret *text);

#endif
