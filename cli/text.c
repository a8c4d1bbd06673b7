/* Plain text, wrapped. */
#include "cli/text.h"

#include "base/bytes.h"
#include "base/utf8.h"
#include "base/wrap.h"
#include "cli/terminal.h"

#include <string.h>
#include <unistd.h>

size_t text_width(const char *text)
{
	return utf8_count(text, strlen(text));
}

size_t text_columns(void)
{
	const size_t columns = terminal_columns(STDOUT_FILENO);

	return columns > 0 && columns < TEXT_COLUMNS ? columns : TEXT_COLUMNS;
}

void text_indent(struct bytes *out, size_t count)
{
	while (count-- > 0)
		bytes_append_char(out, ' ');
}

void text_wrap(struct bytes *out, const char *text, size_t column, size_t indent)
{
	wrap_append(out, text + strspn(text, " "), column, indent, text_columns());
}

/* Appends one line without its break; returns what follows it. */
static const char *take_line(const char *line, struct bytes *piece)
{
	size_t len = strcspn(line, "\n");

	bytes_append(piece, line, len);
	return line[len] == '\n' ? line + len + 1 : line + len;
}

enum text_kind text_next(const char *text, size_t *at, struct bytes *piece)
{
	const char *line = text + *at;
	enum text_kind kind = TEXT_PROSE;

	bytes_clear(piece);
	if (*line == '\0')
		return TEXT_END;
	if (*line == '\n') {
		*at += strspn(line, "\n");
		return TEXT_BREAK;
	}
	if (*line == ' ' || *line == '\t') {
		*at = (size_t)(take_line(line, piece) - text);
		return TEXT_LITERAL;
	}
	if (strncmp(line, "- ", 2) == 0) {
		kind = TEXT_ITEM;
		line += 2;
	}
	line = take_line(line, piece);
	while (*line != '\0' && !strchr("\n \t", *line) && strncmp(line, "- ", 2) != 0) {
		bytes_append_char(piece, ' ');
		line = take_line(line, piece);
	}
	*at = (size_t)(line - text);
	return kind;
}

void text_paragraphs(struct bytes *out, const char *text, size_t indent)
{
	struct bytes piece = BYTES_INIT;
	size_t at = 0;
	enum text_kind kind;

	while ((kind = text_next(text, &at, &piece)) != TEXT_END) {
		if (kind == TEXT_BREAK) {
			bytes_append_char(out, '\n');
			continue;
		}
		text_indent(out, indent);
		if (kind == TEXT_LITERAL) {
			bytes_append_text(out, bytes_text(&piece));
		} else if (kind == TEXT_ITEM) {
			bytes_append_text(out, "- ");
			text_wrap(out, bytes_text(&piece), indent + 2, indent + 2);
		} else {
			text_wrap(out, bytes_text(&piece), indent, indent);
		}
		bytes_append_char(out, '\n');
	}
	bytes_done(&piece);
}
