/* Escapes untrusted text, so that it is safe to print to a terminal or a log. */
#include "base/visible.h"

#include "base/bytes.h"
#include "base/utf8.h"

#include <inttypes.h>
#include <string.h>

/*
 * Returns the output for a character that has a short escape, such as \n. Returns NULL for all
 * other characters.
 */
static const char *short_escape(enum visible_form form, char c)
{
	switch (c) {
	case '\n':
		return form == VISIBLE_LINES ? "\n" : "\\n";
	case '\t':
		return form == VISIBLE_LINES ? "\t" : "\\t";
	case '\r':
		return "\\r";
	case '\\':
		return form == VISIBLE_RECORD ? "\\\\" : NULL;
	default:
		return NULL;
	}
}

void visible_append(struct bytes *out, enum visible_form form, const char *text, size_t len)
{
	for (size_t i = 0, n; i < len; i += n) {
		const char *escape = short_escape(form, text[i]);
		size_t known = utf8_length(text + i, len - i);

		n = known > 0 ? known : 1;
		if (escape)
			bytes_append_text(out, escape);
		else if (known == 0 && form == VISIBLE_RECORD)
			bytes_append_format(out, "\\x%02x", (unsigned char)text[i]);
		else if (known == 0)
			bytes_append_text(out, "\xef\xbf\xbd");
		else if (utf8_is_unsafe(text + i, n))
			bytes_append_format(out, "\\u{%" PRIx32 "}", utf8_code(text + i, n));
		else
			bytes_append(out, text + i, n);
	}
}

void visible_append_line(struct bytes *out, const char *text)
{
	visible_append(out, VISIBLE_LINE, text, strlen(text));
}
