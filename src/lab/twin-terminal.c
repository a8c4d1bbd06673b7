/* Splits the log of a terminal into lines, without its escape sequences (ECMA-48) and controls. */
#include "twin-text.h"

#include "array.h"

#include <stdlib.h>

static const char *skip_range(const char *at, char first, char last)
{
	while (*at >= first && *at <= last)
		at++;
	return at;
}

/* at is what follows ESC. No sequence goes beyond its line. */
static const char *skip_escape(const char *at)
{
	/* Window titles, and the notes that Jenkins conceals in its logs. */
	if ((*at != '\0' && strchr("]P_k", *at)) || twin_starts_with(at, "[8mha:"))
		return at + strcspn(at, "\a\033\n");
	at = *at == '[' ? skip_range(at + 1, ' ', '?') : skip_range(at, ' ', '/');
	return *at >= '0' && *at <= '~' ? at + 1 : at;
}

static void erase_character(struct bytes *out)
{
	while (out->len > 0 && out->data[out->len - 1] != '\0') {
		if ((out->data[--out->len] & 0xc0) != 0x80)
			break;
	}
}

/* Acts on the control character at at, and returns what follows it. A NUL ends a line of out. */
static const char *apply_control(const char *at, struct bytes *out)
{
	switch (*at) {
	case '\033':
		return skip_escape(at + 1);
	case '\b':
		erase_character(out);
		break;
	case '\t':
		bytes_append_char(out, '\t');
		break;
	case '\r':
		/* Text that a terminal overwrites, such as a pager's prompt, becomes a line. */
		if (at[1] != '\r' && at[1] != '\n' && out->len > 0 &&
		    out->data[out->len - 1] != '\0')
			bytes_append_char(out, '\0');
		break;
	case '\n':
		bytes_append_char(out, '\0');
		break;
	default:
		break;
	}
	return at + 1;
}

static void render(const struct bytes *text, struct bytes *out)
{
	const char *at = bytes_text(text), *end = at + text->len;

	while (at < end) {
		const char *start = at;

		while ((unsigned char)*at >= ' ')
			at++;
		bytes_append(out, start, (size_t)(at - start));
		if (at < end)
			at = apply_control(at, out);
	}
	bytes_append_char(out, '\0');
}

bool twin_split_lines(const struct bytes *text, struct twin_lines *lines)
{
	*lines = (struct twin_lines){0};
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

void twin_lines_done(struct twin_lines *lines)
{
	free(lines->items);
	bytes_done(&lines->text);
}
