/*
 * Decodes the escape sequences of cursor and function keys.
 *
 * Terminals disagree about these sequences: Ctrl-Left is "\e[1;5D" in xterm and tmux, and "\eOd" in
 * rxvt. This module accepts the forms of xterm, rxvt, screen, tmux and the Linux console, and
 * translates them to xterm's, so that each key needs only one binding.
 */
#ifndef LOCALHSM_CLI_KEY_SEQUENCE_H
#define LOCALHSM_CLI_KEY_SEQUENCE_H

#include <stdbool.h>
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

/* The bits of xterm's modifier parameter, after subtracting 1. */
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
 * Decodes a complete sequence that starts with ESC [ or ESC O, and has at least one more byte.
 * Returns false for an unknown key.
 */
bool key_sequence_decode(const char *sequence, size_t len, struct key_press *press);
/* Writes xterm's sequence for the key as a string. */
void key_sequence_encode(struct key_press press, char sequence[KEY_SEQUENCE_SIZE]);

#endif
