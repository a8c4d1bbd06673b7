/*
 * Decodes the escape sequences of cursor and function keys.
 *
 * These sequences vary by terminal. For example, Ctrl-Left is "\e[1;5D" in xterm and tmux, but
 * "\eOd" in rxvt. This module accepts the sequences of xterm, rxvt, screen, tmux, and the Linux
 * console. It converts them all to the xterm form, so that each key needs only one binding.
 */
#ifndef LOCALHSM_CLI_KEY_SEQUENCE_H
#define LOCALHSM_CLI_KEY_SEQUENCE_H

#include <stddef.h>

#define ESCAPE '\033'
#define KEY_SEQUENCE_SIZE 16

enum special_key {
	SPECIAL_UP,
	SPECIAL_DOWN,
	SPECIAL_RIGHT,
	SPECIAL_LEFT,
	SPECIAL_HOME,
	SPECIAL_END,
	SPECIAL_INSERT,
	SPECIAL_DELETE,
	SPECIAL_PAGE_UP,
	SPECIAL_PAGE_DOWN,
	SPECIAL_BACK_TAB,
	SPECIAL_F1,
	SPECIAL_KEYS = SPECIAL_F1 + 12
};

/* Modifier key flags. In an escape sequence, xterm sends the sum of these flags plus 1. */
enum key_modifier {
	MODIFIER_SHIFT = 1U << 0,
	MODIFIER_ALT = 1U << 1,
	MODIFIER_CTRL = 1U << 2,
	MODIFIER_COMBINATIONS = 1U << 3
};

struct key_press {
	enum special_key key;
	unsigned modifiers;
};

/*
 * Decodes a complete escape sequence into a key press. The sequence must start with ESC [ or ESC O,
 * and be at least three bytes long. Returns false if the key is unknown.
 */
bool key_sequence_decode(const char *sequence, size_t len, struct key_press *press);
/* Writes the escape sequence that xterm sends for this key press, as a NUL-terminated string. */
void key_sequence_encode(struct key_press press, char sequence[KEY_SEQUENCE_SIZE]);

#endif
