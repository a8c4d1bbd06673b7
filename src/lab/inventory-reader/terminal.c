/*
 * Splits a terminal log into lines. It applies the ECMA-48 control sequences that line editors use
 * to edit a command, and discards all other control sequences.
 */
#include "lab/inventory-reader/text.h"

#include "base/array.h"

#include <stdlib.h>

#define COLUMNS_MAX 512 /* Maximum number of columns that one control sequence can affect. */
#define INSERT_MODE 4

struct replayed_screen {
	struct bytes *out; /* The terminal text before the cursor, as NUL-terminated lines. */
	/* The text after the cursor on the current line, in reverse byte order. */
	struct bytes ahead;
	/*
	 * True if a carriage return is pending. The next input determines whether it ends the line.
	 */
	bool has_return;
	bool is_inserting;
};

static unsigned char last_byte(const struct bytes *bytes)
{
	return bytes->len > 0 ? bytes->data[bytes->len - 1] : '\0';
}

static bool is_continuation(unsigned char byte)
{
	return (byte & 0xc0) == 0x80;
}

static void move_left(struct replayed_screen *screen, size_t count)
{
	for (unsigned char byte; count > 0 && (byte = last_byte(screen->out)); screen->out->len--) {
		bytes_append(&screen->ahead, &byte, 1);
		count -= !is_continuation(byte);
	}
}

/* Removes the character at the cursor, and appends it to 'kept' unless 'kept' is NULL. */
static void remove_character(struct replayed_screen *screen, struct bytes *kept)
{
	while (screen->ahead.len > 0) {
		screen->ahead.len--;
		if (kept)
			bytes_append(kept, screen->ahead.data + screen->ahead.len, 1);
		if (!is_continuation(last_byte(&screen->ahead)))
			break;
	}
}

static void move_right(struct replayed_screen *screen, size_t count)
{
	for (; count > 0; count--) {
		if (screen->ahead.len == 0)
			bytes_append_char(screen->out, ' ');
		remove_character(screen, screen->out);
	}
}

static void end_line(struct replayed_screen *screen)
{
	size_t erased = 0;

	while (erased < screen->ahead.len && screen->ahead.data[erased] == ' ')
		erased++;
	while (screen->ahead.len > erased)
		remove_character(screen, screen->out);
	bytes_append_char(screen->out, '\0');
	screen->ahead.len = 0;
	screen->has_return = false;
}

/*
 * Handles a pending carriage return by starting a new line. A terminal would overwrite the current
 * line, such as a pager's prompt, but this function keeps it.
 */
static void finish_return(struct replayed_screen *screen)
{
	if (screen->has_return && last_byte(screen->out) != '\0')
		end_line(screen);
	screen->has_return = false;
}

static void put_text(struct replayed_screen *screen, const char *text, size_t len)
{
	finish_return(screen);
	for (size_t i = 0; i < len && screen->ahead.len > 0 && !screen->is_inserting; i++) {
		if (!is_continuation((unsigned char)text[i]))
			remove_character(screen, NULL);
	}
	bytes_append(screen->out, text, len);
}

static void edit_line(struct replayed_screen *screen, char function, size_t count)
{
	if (screen->has_return || function == 'G')
		move_left(screen, COLUMNS_MAX);
	screen->has_return = false;
	switch (function) {
	case '@':
		for (; count > 0; count--)
			bytes_append_char(&screen->ahead, ' ');
		break;
	case 'P':
		for (; count > 0; count--)
			remove_character(screen, NULL);
		break;
	case 'D':
		move_left(screen, count);
		break;
	default:
		move_right(screen, function == 'G' ? count - 1 : count);
	}
}

static void apply_sequence(struct replayed_screen *screen, char function, unsigned long number)
{
	if (function == 'G' && number <= 1) {
		screen->has_return = true;
	} else if (strchr("@CDGP", function) && number <= COLUMNS_MAX) {
		edit_line(screen, function, number > 0 ? number : 1);
	} else if (function == 'K') {
		finish_return(screen);
		screen->ahead.len = 0;
	} else if (strchr("hl", function) && number == INSERT_MODE) {
		screen->is_inserting = function == 'h';
	}
}

static const char *skip_range(const char *at, char first, char last)
{
	while (*at >= first && *at <= last)
		at++;
	return at;
}

/*
 * Applies the escape sequence that starts at 'at', just after the ESC byte. Returns the position
 * after the sequence, which never extends past the end of the line.
 */
static const char *apply_escape(struct replayed_screen *screen, const char *at)
{
	const char *end;

	/* Skip window titles, and the hidden annotations that Jenkins adds to its logs. */
	if ((*at != '\0' && strchr("]P_k", *at)) || starts_with(at, "[8mha:"))
		return at + strcspn(at, "\a\033\n");
	end = *at == '[' ? skip_range(at + 1, ' ', '?') : skip_range(at, ' ', '/');
	if (*end < '0' || *end > '~')
		return end;
	if (*at == '[')
		apply_sequence(screen, *end, strtoul(at + 1, NULL, 10));
	return end + 1;
}

/* Applies one control character, and returns the position at which to continue. */
static const char *apply_control(struct replayed_screen *screen, const char *at)
{
	switch (*at) {
	case '\033':
		return apply_escape(screen, at + 1);
	case '\b':
		move_left(screen, 1);
		break;
	case '\r':
		screen->has_return = true;
		break;
	case '\n':
		end_line(screen);
		break;
	default:
		break;
	}
	return at + 1;
}

static void render(const struct bytes *text, struct bytes *out)
{
	const char *at = bytes_text(text), *end = at + text->len;
	struct replayed_screen screen = {.out = out};

	while (at < end) {
		const char *start = at;

		while ((unsigned char)*at >= ' ' || *at == '\t')
			at++;
		if (at > start)
			put_text(&screen, start, (size_t)(at - start));
		else
			at = apply_control(&screen, at);
	}
	end_line(&screen);
	out->failed = out->failed || bytes_failed(&screen.ahead);
	bytes_done(&screen.ahead);
}

bool reader_split_lines(const struct bytes *text, struct reader_lines *lines)
{
	*lines = (struct reader_lines){0};
	render(text, &lines->text);
	if (bytes_failed(text) || bytes_failed(&lines->text))
		return false;
	for (size_t at = 0; at < lines->text.len;) {
		const char **items = array_grow(lines->items, lines->count, sizeof(*items));
		const char *line = bytes_text(&lines->text) + at;

		if (!items)
			return false;
		lines->items = items;
		items[lines->count++] = line;
		at += strlen(line) + 1;
	}
	return true;
}

void reader_lines_done(struct reader_lines *lines)
{
	free(lines->items);
	bytes_done(&lines->text);
}
