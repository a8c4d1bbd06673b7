/* Wraps the text of help, messages, and reports. */
#include "base/wrap.h"

#include "base/bytes.h"
#include "base/utf8.h"

#include <ctype.h>
#include <string.h>

/* Returns the end of the quotation that starts at 'text', or 'text' if there is no quotation. */
static const char *skip_quotation(const char *text)
{
	if (*text != '\'')
		return text;
	for (const char *at = text + 1; *at != '\0' && *at != '\n'; at++) {
		/* Neither an apostrophe nor an opening quotation mark ends the quotation. */
		if (*at == '\'' && at[-1] != ' ' && !isalnum((unsigned char)at[1]))
			return at;
	}
	return text;
}

size_t wrap_word_length(const char *text)
{
	const char *rest = skip_quotation(text + strspn(text, "(\""));

	return (size_t)(rest - text) + strcspn(rest, " \n");
}

/* Appends the first line of 'text', and returns the end of that line. */
static const char *append_line(
    struct bytes *out, const char *text, size_t column, size_t indent, size_t width)
{
	for (bool is_first = true;; is_first = false) {
		size_t blanks = strspn(text, " ");
		const char *word = text + blanks;
		const size_t len = wrap_word_length(word), word_width = utf8_count(word, len);

		if (len == 0)
			return word;
		if (!is_first && column + blanks + word_width > width) {
			bytes_append_char(out, '\n');
			column = 0;
			blanks = indent;
		}
		bytes_append_format(out, "%*s%.*s", (int)blanks, "", (int)len, word);
		column += blanks + word_width;
		text = word + len;
	}
}

void wrap_append(struct bytes *out, const char *text, size_t column, size_t indent, size_t width)
{
	for (; *text != '\0'; column = 0) {
		text = append_line(out, text, column, indent + strspn(text, " "), width);
		if (*text == '\n')
			bytes_append_char(out, *text++);
	}
}
