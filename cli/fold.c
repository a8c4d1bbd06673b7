/* Wraps the lines of hints, warnings, and error messages. */
#include "cli/fold.h"

#include "base/bytes.h"
#include "base/utf8.h"
#include "cli/terminal.h"
#include "cli/text.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

#define HANGING_INDENT 2
#define CONTINUATION " \\"

struct wrapper {
	struct bytes *out;
	size_t columns, indent, column;
	bool has_word;
};

/*
 * If 'word' starts with a single quote, returns the length of the quoted text, including any
 * punctuation after the closing quote. Otherwise returns 0.
 */
static size_t quoted_length(const char *word, const char *end)
{
	if (*word != '\'')
		return 0;
	for (const char *at = word + 1; at < end; at++) {
		if (*at == '\'' && !isalnum((unsigned char)at[1]))
			return (size_t)(at - word) + strcspn(at, " \n");
	}
	return 0;
}

/*
 * Appends the text 'piece' to the current line, if it fits with 'reserved' columns to spare.
 * Otherwise, ends the line with 'line_end' and puts the text on a new line.
 */
static void put_piece(struct wrapper *wrapper, size_t n_spaces, const char *piece, size_t len,
    size_t reserved, const char *line_end)
{
	const size_t width = utf8_count(piece, len);

	if (wrapper->has_word && wrapper->column + n_spaces + width + reserved > wrapper->columns) {
		bytes_append_format(wrapper->out, "%s\n", line_end);
		wrapper->column = 0;
		n_spaces = wrapper->indent;
	}
	text_indent(wrapper->out, n_spaces);
	bytes_append(wrapper->out, piece, len);
	wrapper->column += n_spaces + width;
	wrapper->has_word = true;
}

/*
 * Appends a shell command that is too long for one line. Lines are broken only before an option,
 * because any other space might be inside a quoted value.
 */
static void put_command(struct wrapper *wrapper, size_t n_spaces, const char *at, const char *end)
{
	for (const char *line_end = ""; at < end; line_end = CONTINUATION, n_spaces = 1) {
		const char *next = memmem(at, (size_t)(end - at), " -", 2);

		put_piece(wrapper, n_spaces, at, (size_t)((next ? next : end) - at),
		    next ? strlen(CONTINUATION) : 0, line_end);
		at = next ? next + 1 : end;
	}
}

static void fold_line(struct bytes *out, const char *at, const char *end, size_t columns)
{
	struct wrapper wrapper = {
	    .out = out, .columns = columns, .indent = strspn(at, " ") + HANGING_INDENT};

	while (at < end) {
		const size_t n_spaces = strspn(at, " ");
		size_t len = quoted_length(at += n_spaces, end);
		const bool fits = wrapper.indent + utf8_count(at, len) <= columns;

		if (!fits && memmem(at, len, " -", 2)) {
			put_command(&wrapper, n_spaces, at, at + len);
		} else {
			len = len > 0 && fits ? len : strcspn(at, " \n");
			put_piece(&wrapper, n_spaces, at, len, 0, "");
		}
		at += len;
	}
}

void fold_append(struct bytes *out, const char *text, size_t columns)
{
	while (*text != '\0') {
		const char *end = text + strcspn(text, "\n");

		fold_line(out, text, end, columns);
		if (*end == '\n')
			bytes_append_char(out, *end++);
		text = end;
	}
}

void fold_message(struct bytes *message)
{
	const size_t columns = terminal_columns(STDERR_FILENO);
	struct bytes folded = BYTES_INIT;

	if (columns == 0)
		return;
	fold_append(&folded, bytes_text(message), columns);
	bytes_done(bytes_failed(&folded) ? &folded : message);
	if (folded.len > 0)
		*message = folded;
}
