/* Prepares text for a terminal by wrapping long lines and, if necessary, removing color codes. */
#include "lab/document.h"

#include "base/bytes.h"
#include "base/utf8.h"

#include <string.h>
#include <wchar.h>

/*
 * When a table row wraps, the continuation is indented to line up with the last column. If that
 * leaves fewer than ROOM_MIN characters, it is indented by HANG_DEFAULT instead.
 */
#define ROOM_MIN 18
#define HANG_DEFAULT 4

const char *screen_colour(enum page_tone tone)
{
	static const char *const colors[] = {[PAGE_NEUTRAL] = "\033[2m",
	    [PAGE_GOOD] = "\033[32m",
	    [PAGE_WARNING] = "\033[33m",
	    [PAGE_BAD] = "\033[1;31m"};

	return colors[tone];
}

/*
 * Returns the length in bytes of the character or color sequence at the start of 'text'. Adds its
 * display width to '*column'.
 */
static size_t step(const char *text, size_t *column)
{
	const size_t len = utf8_length(text, strnlen(text, UTF8_LENGTH_MAX));

	if (*text == '\033')
		return 1 + strspn(text + 1, "[;0123456789") + (strchr(text, 'm') != NULL);
	*column += len > 1 && wcwidth((wchar_t)utf8_code(text, len)) == 2 ? 2 : 1;
	return len > 0 ? len : 1;
}

/*
 * Wraps the first line of 'text', and returns a pointer to the end of that line. Continuation lines
 * keep the line's indentation. For a table row, they are aligned with the last column instead.
 */
static const char *fit_line(const char *text, size_t columns, bool has_color, struct bytes *out)
{
	size_t column = 0, hang = 2;
	bool is_unbroken = false;

	while (*text != '\0' && *text != '\n') {
		size_t blanks = strspn(text, " \t"), width = 0;
		const char *end = text += blanks;

		is_unbroken = is_unbroken || *text == SCREEN_UNBROKEN[0];
		while (!strchr(" \t\n", *end))
			end += step(end, &width);
		if (blanks > 1)
			hang =
			    column + blanks + ROOM_MIN <= columns ? column + blanks : HANG_DEFAULT;
		/* Move the word to the next line, unless it is too long to fit there either. */
		if (!is_unbroken && column + blanks + width > columns &&
		    (hang + width <= columns || column + blanks >= columns)) {
			bytes_append_char(out, '\n');
			column = 0;
			blanks = hang;
		}
		bytes_append_format(out, "%*s", (int)blanks, "");
		column += blanks;
		for (size_t len; text < end; text += len) {
			const size_t before = column;

			len = step(text, &column);
			if (!is_unbroken && column > columns) {
				bytes_append_format(out, "\n%*s", (int)hang, "");
				column = hang + column - before;
			}
			if (*text != SCREEN_UNBROKEN[0] && (*text != '\033' || has_color))
				bytes_append(out, text, len);
		}
	}
	return text;
}

void screen_wrap(struct bytes *text, size_t columns, bool has_color)
{
	struct bytes out = BYTES_INIT;

	for (const char *at = bytes_text(text); *at != '\0';) {
		at = fit_line(at, columns, has_color, &out);
		if (*at == '\n')
			bytes_append_char(&out, *at++);
	}
	out.failed = out.failed || text->failed;
	bytes_done(text);
	*text = out;
}
