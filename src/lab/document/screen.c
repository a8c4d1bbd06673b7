/* Prepares text for a terminal by wrapping long lines and, if necessary, removing color codes. */
#include "lab/document.h"

#include "base/bytes.h"
#include "base/utf8.h"
#include "base/wrap.h"

#include <string.h>
#include <wchar.h>

/*
 * When a table row wraps, the continuation is indented to line up with the last column. If that
 * leaves fewer than ROOM_MIN characters, it is indented by HANG_DEFAULT instead.
 */
#define ROOM_MIN 18
#define HANG_DEFAULT 4
/* A word of up to this width could be an ID, so it is never split. */
#define WHOLE_WORD_MAX 40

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

/* A unit of wrapping. A quoted command is one word, although it contains spaces. */
struct word {
	const char *end;
	size_t width;
	bool is_whole; /* True for a command, a path, or an ID, which the reader might copy. */
};

static struct word read_word(const char *text)
{
	const size_t len = wrap_word_length(text);
	struct word word = {.end = text};

	while (word.end < text + len)
		word.end += step(word.end, &word.width);
	word.is_whole =
	    word.width <= WHOLE_WORD_MAX || memchr(text, ' ', len) || memchr(text, '/', len);
	return word;
}

struct line {
	struct bytes *out;
	size_t columns, column;
	size_t hang; /* The indentation of continuation lines. */
	bool has_color, has_word, is_unbroken;
};

/* Appends the spaces before a word, or starts a new line if the word fits better there. */
static void put_space(struct line *line, size_t blanks, const struct word *word)
{
	const bool fits_below = line->hang + word->width <= line->columns;
	const size_t start = line->column + blanks;

	if (line->has_word && !line->is_unbroken && start + word->width > line->columns &&
	    (fits_below || word->is_whole || start >= line->columns)) {
		bytes_append_char(line->out, '\n');
		line->column = 0;
		blanks = line->hang;
		/* Give up as much indentation as necessary to fit a word that can't be split. */
		if (!fits_below && word->is_whole)
			blanks = word->width + 2 < line->columns ? line->columns - word->width : 2;
	}
	bytes_append_format(line->out, "%*s", (int)blanks, "");
	line->column += blanks;
}

static void put_word(struct line *line, const char *text, const struct word *word)
{
	for (size_t len; text < word->end; text += len) {
		const size_t before = line->column;

		len = step(text, &line->column);
		if (!line->is_unbroken && !word->is_whole && line->column > line->columns) {
			bytes_append_format(line->out, "\n%*s", (int)line->hang, "");
			line->column = line->hang + line->column - before;
		}
		if (*text == SCREEN_SPACE)
			bytes_append_char(line->out, ' ');
		else if (*text != SCREEN_UNBROKEN[0] && (*text != '\033' || line->has_color))
			bytes_append(line->out, text, len);
	}
	line->has_word = true;
}

/*
 * Wraps the first line of 'text', and returns a pointer to the end of that line. Continuation lines
 * keep the line's indentation. For a table row, they are aligned with the last column instead.
 */
static const char *fit_line(const char *text, size_t columns, bool has_color, struct bytes *out)
{
	struct line line = {.out = out, .columns = columns, .hang = 2, .has_color = has_color};

	while (*text != '\0' && *text != '\n') {
		const size_t blanks = strspn(text, " \t"), start = line.column + blanks;
		const struct word word = read_word(text + blanks);

		text += blanks;
		line.is_unbroken = line.is_unbroken || *text == SCREEN_UNBROKEN[0];
		if (blanks > 1)
			line.hang = start + ROOM_MIN <= columns ? start : HANG_DEFAULT;
		put_space(&line, blanks, &word);
		put_word(&line, text, &word);
		text = word.end;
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
