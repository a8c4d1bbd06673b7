/* Decodes the input of a terminal, and tells pasted text from editing keys. */
#include "cli/keyboard.h"

#include "base/secret.h"
#include "base/utf8.h"

#include <poll.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#define RAW_BYTE 0xdc00U
/* How long the rest of a character or of an escape sequence may take. */
#define SEQUENCE_MS 500
/* Keys that people also type ahead: Backspace, Delete, and Ctrl with C, D, R, U, V, W or Z. */
#define TYPED_AHEAD "\b\177\003\004\022\025\026\027\032"
/* The last bytes of what cursor and function keys send. */
#define KEY_FINALS "ABCDFHZ~"

static bool await_input(int fd, int milliseconds)
{
	struct pollfd pollfd = {.fd = fd, .events = POLLIN};

	return poll(&pollfd, 1, milliseconds) > 0;
}

bool keyboard_has_input(int fd)
{
	return await_input(fd, 0);
}

void keyboard_discard(int fd)
{
	char chunk[TERMINAL_LINE_MAX];

	while (isatty(fd) && await_input(fd, SEQUENCE_MS) && read(fd, chunk, sizeof(chunk)) > 0)
		secret_wipe(chunk, sizeof(chunk));
	tcflush(fd, TCIFLUSH);
}

/* The byte at index, which is at most one past those already read; NUL if none comes in time. */
static char peek(struct keyboard *keyboard, size_t index, int milliseconds)
{
	if (index < keyboard->n_ahead)
		return keyboard->ahead[index];
	if (index == sizeof(keyboard->ahead) || !await_input(keyboard->fd, milliseconds) ||
	    read(keyboard->fd, keyboard->ahead + index, 1) != 1)
		return '\0';
	keyboard->n_ahead++;
	return keyboard->ahead[index];
}

static void consume(struct keyboard *keyboard, size_t count)
{
	keyboard->n_ahead -= count;
	memmove(keyboard->ahead, keyboard->ahead + count, keyboard->n_ahead);
	secret_wipe(keyboard->ahead + keyboard->n_ahead, count);
}

bool keyboard_resume(struct keyboard *keyboard)
{
	char next = peek(keyboard, 0, 0);

	/* A terminal keeps a Ctrl-D that was typed while a command ran as NUL. */
	if (keyboard->n_ahead > 0 && next == '\0')
		keyboard->ahead[0] = '\004';
	if (next == '\n' || next == '\r')
		consume(keyboard, 1);
	keyboard->is_in_burst = keyboard->n_ahead > 0 || keyboard_has_input(keyboard->fd);
	/* A password prompt may have read the closing bracket. */
	keyboard->is_bracketed = keyboard->is_bracketed && keyboard->is_in_burst;
	return keyboard->is_in_burst;
}

/* The last byte of the control sequence (ECMA-48) that comes next; NUL if there is none. */
static char sequence_final(struct keyboard *keyboard)
{
	size_t at = 2;
	char c;

	if (keyboard->ahead[0] != '\033' || peek(keyboard, 1, SEQUENCE_MS) != '[')
		return '\0';
	while ((c = peek(keyboard, at, SEQUENCE_MS)) >= '0' && c <= '?')
		at++;
	return c;
}

static bool take_bracket(struct keyboard *keyboard)
{
	size_t len = strlen(PASTE_BEGIN);

	if (sequence_final(keyboard) != '~')
		return false;
	if (memcmp(keyboard->ahead, PASTE_BEGIN, len) == 0)
		keyboard->is_bracketed = true;
	else if (memcmp(keyboard->ahead, PASTE_END, len) == 0)
		keyboard->is_bracketed = false;
	else
		return false;
	consume(keyboard, len);
	return true;
}

static bool text_follows_tabs(struct keyboard *keyboard)
{
	size_t at = 1;

	while (peek(keyboard, at, 0) == '\t')
		at++;
	return at < keyboard->n_ahead || at == sizeof(keyboard->ahead);
}

/* Whether the control character that comes next is text. */
static bool is_literal(struct keyboard *keyboard)
{
	char c = keyboard->ahead[0], final = sequence_final(keyboard);

	if (c == '\n' || c == '\r' || c == '\003')
		return false;
	if (keyboard->is_bracketed)
		return true;
	if (c == '\t')
		return text_follows_tabs(keyboard);
	if (final != '\0')
		return !strchr(KEY_FINALS, final);
	if (strchr(TYPED_AHEAD, c) || (c == '\033' && peek(keyboard, 1, 0) == 'O'))
		return false;
	return keyboard->is_in_burst && peek(keyboard, 1, 0) != '\0';
}

/* The length of the character that comes next; 0 for a byte that begins none. */
static size_t character_length(struct keyboard *keyboard)
{
	size_t len = 1;

	while (utf8_length(keyboard->ahead, len) == 0) {
		if (len == UTF8_LENGTH_MAX ||
		    ((unsigned char)peek(keyboard, len, SEQUENCE_MS) & 0xc0U) != 0x80U)
			return 0;
		len++;
	}
	return len;
}

static int await_byte(struct keyboard *keyboard)
{
	ssize_t n;

	if (keyboard->n_ahead > 0)
		return 1;
	n = await_input(keyboard->fd, -1) ? read(keyboard->fd, keyboard->ahead, 1) : -1;
	keyboard->n_ahead = n > 0 ? 1 : 0;
	return (int)n;
}

int keyboard_read(struct keyboard *keyboard, struct keystroke *key)
{
	const char *next = keyboard->ahead;
	size_t len;

	do {
		int result = await_byte(keyboard);

		if (result != 1)
			return result;
	} while (take_bracket(keyboard));
	len = *next == '\0' ? 0 : character_length(keyboard);
	key->character =
	    (wchar_t)(len > 0 ? utf8_code(next, len) : RAW_BYTE | (unsigned char)*next);
	key->is_literal =
	    len > 0 && utf8_is_control(next, len) && (len > 1 || is_literal(keyboard));
	consume(keyboard, len > 0 ? len : 1);
	keyboard->is_in_burst = keyboard->n_ahead > 0 || keyboard_has_input(keyboard->fd);
	return 1;
}

int keyboard_encode(const wchar_t *characters, size_t count, struct secret *text)
{
	int rc = 0;

	for (size_t i = 0; i < count && rc == 0; i++) {
		uint32_t code = (uint32_t)characters[i];
		char bytes[UTF8_LENGTH_MAX] = {(char)(code & 0xffU)};

		rc = secret_append(
		    text, bytes, (code & ~0xffU) == RAW_BYTE ? 1 : utf8_write(code, bytes));
	}
	return rc;
}
