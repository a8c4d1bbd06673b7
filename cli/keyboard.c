/* Splits terminal input into keystrokes, and distinguishes pasted text from editing keys. */
#include "cli/keyboard.h"

#include "base/secret.h"
#include "base/utf8.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#define RAW_BYTE 0xdc00U
/* How long to wait for the rest of a multibyte character or an escape sequence. */
#define SEQUENCE_MS 500
/* How long to wait after ESC before concluding that the user pressed the Escape key. */
#define ESCAPE_MS 100
/*
 * These control characters are treated as editing keys, even if they arrive together with other
 * input and so appear to be pasted: Backspace, Delete, Ctrl-C, Ctrl-D, Ctrl-R, Ctrl-U, Ctrl-V,
 * Ctrl-W, and Ctrl-Z.
 */
#define TYPED_AHEAD "\b\177\003\004\022\025\026\027\032"
/*
 * Escape sequences that end with these letters set colors or erase text. No key sends them, so they
 * must come from terminal output that the user pasted.
 */
#define OUTPUT_FINALS "mJK"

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

/*
 * Returns the input byte at offset 'index' without consuming it, or NUL on a timeout. At most one
 * new byte is read, so 'index' must not exceed the number of buffered bytes.
 */
static char peek(struct keyboard *keyboard, size_t index, int milliseconds)
{
	bool is_ready;

	assert(index <= keyboard->n_ahead);
	if (index < keyboard->n_ahead)
		return keyboard->ahead[index];
	if (index == sizeof(keyboard->ahead))
		return '\0';
	/* Retry if a signal interrupts the wait, so that an escape sequence isn't cut short. */
	do {
		errno = 0;
		is_ready = await_input(keyboard->fd, milliseconds);
	} while (!is_ready && errno == EINTR);
	if (!is_ready || read(keyboard->fd, keyboard->ahead + index, 1) != 1)
		return '\0';
	keyboard->n_ahead++;
	return keyboard->ahead[index];
}

static void consume(struct keyboard *keyboard, size_t count)
{
	assert(count <= keyboard->n_ahead);
	keyboard->n_ahead -= count;
	memmove(keyboard->ahead, keyboard->ahead + count, keyboard->n_ahead);
	secret_wipe(keyboard->ahead + keyboard->n_ahead, count);
}

bool keyboard_resume(struct keyboard *keyboard)
{
	char next = peek(keyboard, 0, 0);

	/*
	 * If the user typed Ctrl-D while the previous command was running, the terminal driver
	 * stored it as a NUL byte. Convert that byte back to Ctrl-D.
	 */
	if (keyboard->n_ahead > 0 && next == '\0')
		keyboard->ahead[0] = '\004';
	if (next == '\n' || next == '\r')
		consume(keyboard, 1);
	keyboard->is_in_burst = keyboard->n_ahead > 0 || keyboard_has_input(keyboard->fd);
	/*
	 * If no input is waiting, assume that any bracketed paste has ended. We can't wait for the
	 * end-of-paste marker, because a password prompt may already have consumed it.
	 */
	keyboard->is_bracketed = keyboard->is_bracketed && keyboard->is_in_burst;
	keyboard->follows_edit = false;
	return keyboard->is_in_burst;
}

/*
 * Returns the length of the ESC [ or ESC O sequence at the start of the input, or 0 if there is
 * none. If the sequence is cut off, the length covers the part that arrived.
 */
static size_t sequence_length(struct keyboard *keyboard, int milliseconds)
{
	size_t at = 2;
	char c;

	if (keyboard->ahead[0] != ESCAPE)
		return 0;
	c = peek(keyboard, 1, milliseconds);
	if (c != '[' && c != 'O')
		return 0;
	if (c == '[' && peek(keyboard, at, SEQUENCE_MS) == '[')
		at++;
	while ((c = peek(keyboard, at, SEQUENCE_MS)) >= '0' && c <= '?')
		at++;
	return c >= '!' && c <= '~' ? at + 1 : at;
}

static bool take_bracket(struct keyboard *keyboard, size_t len)
{
	if (len != strlen(PASTE_BEGIN))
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

static bool is_text_byte(char c)
{
	return ((unsigned char)c >= ' ' && c != '\177') || c == '\n' || c == '\r' || c == '\t';
}

/* Returns true if the next character, which is a control character, is part of pasted text. */
static bool is_literal(struct keyboard *keyboard)
{
	const char c = keyboard->ahead[0];

	if (c == '\n' || c == '\r' || c == '\003')
		return false;
	if (keyboard->is_bracketed)
		return true;
	if (c == '\t')
		return text_follows_tabs(keyboard);
	if (c == ESCAPE || (c != '\0' && strchr(TYPED_AHEAD, c)))
		return false;
	/*
	 * Over a slow connection, editing keys can arrive together with other input, just as pasted
	 * text does. So treat a control character as pasted only if it has ordinary text on both
	 * sides.
	 */
	return keyboard->is_in_burst && !keyboard->follows_edit &&
	       is_text_byte(peek(keyboard, 1, 0));
}

/* Returns the length of the next character, or 0 if it isn't valid UTF-8. */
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

int keyboard_wait(int fd)
{
	struct pollfd fds[] = {{.fd = fd, .events = POLLIN}, {.fd = STDOUT_FILENO}};

	if (poll(fds, ARRAY_LENGTH(fds), -1) < 0)
		return -1;
	return fds[1].revents == 0;
}

static int await_byte(struct keyboard *keyboard)
{
	ssize_t n;

	if (keyboard->n_ahead > 0)
		return 1;
	n = keyboard_wait(keyboard->fd);
	if (n > 0)
		n = read(keyboard->fd, keyboard->ahead, 1);
	keyboard->n_ahead = n > 0 ? 1 : 0;
	return (int)n;
}

static void take_character(struct keyboard *keyboard, struct keystroke *key)
{
	const char *next = keyboard->ahead;
	const size_t len = *next == '\0' ? 0 : character_length(keyboard);

	key->kind = KEYSTROKE_CHARACTER;
	key->character =
	    (wchar_t)(len > 0 ? utf8_code(next, len) : RAW_BYTE | (unsigned char)*next);
	if (*next == '\0' && !is_literal(keyboard))
		key->kind = KEYSTROKE_UNKNOWN; /* Ctrl-Space sends NUL, and is ignored. */
	else if (len > 0 && utf8_is_control(next, len) && (len > 1 || is_literal(keyboard)))
		key->kind = KEYSTROKE_LITERAL;
	consume(keyboard, len > 0 ? len : 1);
}

static void take_sequence(struct keyboard *keyboard, size_t len, struct keystroke *key)
{
	const char *sequence = keyboard->ahead;

	if (sequence[1] == '[' && strchr(OUTPUT_FINALS, sequence[len - 1])) {
		*key = (struct keystroke){.kind = KEYSTROKE_LITERAL, .character = ESCAPE};
		len = 1;
	} else if (len == 3 && sequence[1] == 'O' && sequence[2] == 'M') {
		/* The keypad's Enter key sends ESC O M in application keypad mode. */
		*key = (struct keystroke){.kind = KEYSTROKE_CHARACTER, .character = L'\r'};
	} else if (len > 2 && len < sizeof(keyboard->ahead) &&
		   key_sequence_decode(sequence, len, &key->press)) {
		key->kind = KEYSTROKE_SPECIAL;
	} else {
		key->kind = KEYSTROKE_UNKNOWN;
	}
	consume(keyboard, len);
}

/*
 * Adds the Alt modifier to a keystroke that followed Escape. Enter, Ctrl-C, and Ctrl-Z are left
 * unchanged.
 */
static void add_alt(struct keystroke *key)
{
	if (key->kind == KEYSTROKE_SPECIAL)
		key->press.modifiers |= MODIFIER_ALT;
	else if (key->kind == KEYSTROKE_CHARACTER && !wcschr(L"\r\n\003\032", key->character))
		key->kind = KEYSTROKE_ALT;
}

static bool is_editing_key(const struct keystroke *key)
{
	if (key->kind == KEYSTROKE_CHARACTER)
		return key->character < L' ' || key->character == L'\177';
	return key->kind != KEYSTROKE_LITERAL;
}

int keyboard_read(struct keyboard *keyboard, struct keystroke *key)
{
	const int escape_ms = keyboard->escape_is_key ? ESCAPE_MS : -1;
	bool has_alt = false;
	size_t len;

	for (;;) {
		const int result = await_byte(keyboard);

		if (result != 1)
			return result;
		len = sequence_length(keyboard, keyboard->is_bracketed ? SEQUENCE_MS : escape_ms);
		if (take_bracket(keyboard, len)) {
			has_alt = false;
			continue;
		}
		if (len > 0 || keyboard->ahead[0] != ESCAPE || keyboard->is_bracketed ||
		    (keyboard->escape_is_key && keyboard->n_ahead == 1))
			break;
		has_alt = true;
		consume(keyboard, 1);
	}
	*key = (struct keystroke){.kind = KEYSTROKE_UNKNOWN};
	if (len > 0 && !keyboard->is_bracketed)
		take_sequence(keyboard, len, key);
	else
		take_character(keyboard, key);
	if (has_alt)
		add_alt(key);
	keyboard->follows_edit = is_editing_key(key);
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
