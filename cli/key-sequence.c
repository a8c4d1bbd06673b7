/*
 * Decodes the escape sequences that common terminals send for special keys, and encodes those keys
 * as xterm does.
 */
#include "cli/key-sequence.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>

#define XTERM_META 8U
#define PARAMETER_MAX 1000U

/*
 * The codes that identify each key in an escape sequence. A sequence ends with either a letter, as
 * in "\e[H", or a number and '~', as in "\e[1~". If a key has both forms, xterm sends the letter.
 */
static const struct {
	char letter;
	unsigned number, rxvt_number;
} keys[SPECIAL_KEYS] = {
    [SPECIAL_UP] = {'A', 0, 0},
    [SPECIAL_DOWN] = {'B', 0, 0},
    [SPECIAL_RIGHT] = {'C', 0, 0},
    [SPECIAL_LEFT] = {'D', 0, 0},
    [SPECIAL_HOME] = {'H', 1, 7},
    [SPECIAL_END] = {'F', 4, 8},
    [SPECIAL_INSERT] = {0, 2, 0},
    [SPECIAL_DELETE] = {0, 3, 0},
    [SPECIAL_PAGE_UP] = {0, 5, 0},
    [SPECIAL_PAGE_DOWN] = {0, 6, 0},
    [SPECIAL_BACK_TAB] = {'Z', 0, 0},
    [SPECIAL_F1] = {'P', 11, 0},
    {'Q', 12, 0},
    {'R', 13, 0},
    {'S', 14, 0},
    {0, 15, 0},
    {0, 17, 0},
    {0, 18, 0},
    {0, 19, 0},
    {0, 20, 0},
    {0, 21, 0},
    {0, 23, 0},
    {0, 24, 0},
};

/* Reads a decimal parameter, and skips the semicolon after it. Returns 0 if it is empty. */
static unsigned read_parameter(const char **at)
{
	unsigned value = 0;

	for (; isdigit((unsigned char)**at); (*at)++) {
		if (value < PARAMETER_MAX)
			value = value * 10 + (unsigned)(**at - '0');
	}
	if (**at == ';')
		(*at)++;
	return value;
}

static unsigned xterm_modifiers(unsigned parameter)
{
	const unsigned bits = parameter > 0 ? parameter - 1 : 0;

	return (bits % MODIFIER_COMBINATIONS) | ((bits & XTERM_META) != 0 ? MODIFIER_ALT : 0);
}

/*
 * Returns the modifier keys that rxvt reports by replacing the sequence's final '~' with '$', '^',
 * or '@'.
 */
static unsigned rxvt_modifiers(char final)
{
	return (final == '$' || final == '@' ? MODIFIER_SHIFT : 0U) |
	       (final == '^' || final == '@' ? MODIFIER_CTRL : 0U);
}

static bool find_letter(char letter, struct key_press *press)
{
	for (press->key = 0; press->key < SPECIAL_KEYS; press->key++) {
		if (keys[press->key].letter == letter)
			return true;
	}
	return false;
}

static bool find_number(unsigned number, struct key_press *press)
{
	for (press->key = 0; number != 0 && press->key < SPECIAL_KEYS; press->key++) {
		if (keys[press->key].number == number || keys[press->key].rxvt_number == number)
			return true;
	}
	return false;
}

bool key_sequence_decode(const char *sequence, size_t len, struct key_press *press)
{
	const char final = sequence[len - 1], *at = sequence + 2;
	const unsigned first = read_parameter(&at), second = read_parameter(&at);

	assert(len > 2);
	/* The Linux console sends F1 to F5 as "\e[[A" to "\e[[E". */
	if (sequence[2] == '[') {
		*press = (struct key_press){(enum special_key)(SPECIAL_F1 + final - 'A'), 0};
		return final >= 'A' && final <= 'E';
	}
	if (at != sequence + len - 1)
		return false;
	/* rxvt sends an arrow key in lowercase: "\e[d" with Shift, and "\eOd" with Ctrl. */
	if (final >= 'a' && final <= 'd') {
		press->modifiers = sequence[1] == 'O' ? MODIFIER_CTRL : MODIFIER_SHIFT;
		return find_letter((char)(final - 'a' + 'A'), press);
	}
	if (final == '~' || rxvt_modifiers(final) != 0) {
		press->modifiers = xterm_modifiers(second) | rxvt_modifiers(final);
		return find_number(first, press);
	}
	/* Older terminals omit the first parameter, and send "\e[5D" for "\e[1;5D". */
	press->modifiers = xterm_modifiers(second != 0 ? second : first);
	return find_letter(final, press);
}

void key_sequence_encode(struct key_press press, char sequence[KEY_SEQUENCE_SIZE])
{
	const char letter = keys[press.key].letter;
	const int number = (unsigned char)keys[press.key].number;
	const int parameter = (int)(press.modifiers % MODIFIER_COMBINATIONS) + 1;

	if (letter != '\0' && press.modifiers != 0)
		(void)snprintf(sequence, KEY_SEQUENCE_SIZE, "\033[1;%d%c", parameter, letter);
	else if (letter != '\0')
		(void)snprintf(sequence, KEY_SEQUENCE_SIZE, "\033%c%c",
		    press.key >= SPECIAL_F1 ? 'O' : '[', letter);
	else if (press.modifiers != 0)
		(void)snprintf(sequence, KEY_SEQUENCE_SIZE, "\033[%d;%d~", number, parameter);
	else
		(void)snprintf(sequence, KEY_SEQUENCE_SIZE, "\033[%d~", number);
}
