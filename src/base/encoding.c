/* Turns the contents of a file into UTF-8 text. */
#include "base/encoding.h"

#include "base/error.h"
#include "base/utf8.h"

#include <errno.h>
#include <iconv.h>
#include <stdint.h>
#include <string.h>

#define UTF16_BOM_LENGTH 2
/* U+D800 is invalid in UTF-8, so readers report an error where the conversion stopped. */
#define LONE_SURROGATE "\xed\xa0\x80"

size_t utf8_bom_length(const void *data, size_t len)
{
	const size_t bom_len = strlen(UTF8_BOM);

	return len >= bom_len && memcmp(data, UTF8_BOM, bom_len) == 0 ? bom_len : 0;
}

static bool has_utf16_bom(const void *data, size_t len)
{
	return len >= UTF16_BOM_LENGTH && (memcmp(data, "\xff\xfe", UTF16_BOM_LENGTH) == 0 ||
					      memcmp(data, "\xfe\xff", UTF16_BOM_LENGTH) == 0);
}

/* Converts UTF-16 that begins with a byte order mark. */
static int convert(const void *data, size_t len, struct secret *out)
{
	size_t room = len / 2 * 3; /* Two bytes of UTF-16 need at most three bytes of UTF-8. */
	char *from = (char *)(uintptr_t)data, *to; /* NOLINT(performance-no-int-to-ptr) */
	iconv_t converter;
	int rc = secret_resize(out, room);

	if (rc != 0)
		return rc;
	to = (char *)out->data;
	converter = iconv_open("UTF-8", "UTF-16");
	if ((intptr_t)converter != -1) {
		(void)iconv(converter, &from, &len, &to, &room);
		(void)iconv_close(converter);
	} else if (errno == ENOMEM) {
		return ERR_MEMORY;
	}
	rc = secret_resize(out, out->len - room);
	return rc == 0 && len > 0 ? secret_append(out, LONE_SURROGATE, strlen(LONE_SURROGATE)) : rc;
}

int decoded_open(struct decoded *text, const void *data, size_t len)
{
	const size_t bom_len = utf8_bom_length(data, len);
	int rc;

	*text = (struct decoded){
	    len > 0 ? (const char *)data + bom_len : "", len - bom_len, SECRET_INIT};
	/* iconv_open() loads a module, also inside applications, so call it only when necessary. */
	if (!has_utf16_bom(data, len))
		return 0;
	rc = convert(data, len, &text->copy);
	text->start = secret_text(&text->copy);
	text->len = text->copy.len;
	return rc;
}

size_t decoded_find_bad_line(const struct decoded *text)
{
	size_t line = 1;

	for (size_t at = 0, size; at < text->len; at += size) {
		const unsigned char byte = (unsigned char)text->start[at];

		size = byte < 0x80 ? 1 : utf8_length(text->start + at, text->len - at);
		if (byte == '\0' || size == 0)
			return line;
		line += byte == '\n';
	}
	return 0;
}

int decoded_open_file(
    struct decoded *text, const char *path, const void *data, size_t len, struct error *err)
{
	size_t line;

	if (decoded_open(text, data, len) != 0)
		return error_raise(err, ERR_MEMORY);
	line = decoded_find_bad_line(text);
	return line == 0
		   ? 0
		   : error_raisef(err, ERR_LAB, "%s, line %zu: The line " NOT_UTF8, path, line);
}

void decoded_done(struct decoded *text)
{
	secret_done(&text->copy);
	*text = (struct decoded){.start = "", .len = 0, .copy = SECRET_INIT};
}
