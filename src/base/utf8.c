/* Characters of UTF-8. */
#include "base/utf8.h"

#include "base/attributes.h"

#include <string.h>

/*
 * Characters that are not seen, or that change how others are seen: separators of lines, what turns
 * the direction of writing, joiners, fillers, tags, variation selectors. They are Unicode's
 * Default_Ignorable_Code_Point, its separators of lines and paragraphs, and interlinear annotation.
 */
static const struct {
	uint32_t first, last;
} unseen[] = {
    {0xad, 0xad},
    {0x34f, 0x34f},
    {0x61c, 0x61c},
    {0x115f, 0x1160},
    {0x17b4, 0x17b5},
    {0x180b, 0x180f},
    {0x200b, 0x200f},
    {0x2028, 0x202e},
    {0x2060, 0x206f},
    {0x3164, 0x3164},
    {0xfe00, 0xfe0f},
    {0xfeff, 0xfeff},
    {0xffa0, 0xffa0},
    {0xfff0, 0xfffb},
    {0x1bca0, 0x1bca3},
    {0x1d173, 0x1d17a},
    {0xe0000, 0xe0fff},
};

size_t utf8_length(const char *at, size_t len)
{
	unsigned char first = len > 0 ? (unsigned char)at[0] : 0xff;
	size_t n = first < 0x80 ? 1 : first < 0xc2 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
	unsigned char low = 0x80, high = 0xbf;

	if (n == 0 || n > len || first > 0xf4)
		return 0;
	/* Longer than need be, surrogates, beyond U+10FFFF (RFC 3629, section 4). */
	if (first == 0xe0)
		low = 0xa0;
	else if (first == 0xed)
		high = 0x9f;
	else if (first == 0xf0)
		low = 0x90;
	else if (first == 0xf4)
		high = 0x8f;
	for (size_t i = 1; i < n; i++) {
		unsigned char next = (unsigned char)at[i];

		if (next < low || next > high)
			return 0;
		low = 0x80;
		high = 0xbf;
	}
	return n;
}

size_t utf8_count(const char *text, size_t len)
{
	size_t count = 0;

	/* Every byte of a character but the first is 10xxxxxx. */
	for (size_t i = 0; i < len; i++)
		count += ((unsigned char)text[i] & 0xc0U) != 0x80U;
	return count;
}

bool utf8_is_text(const char *text)
{
	size_t len = strlen(text);

	while (len > 0) {
		size_t n = utf8_length(text, len);

		if (n == 0)
			return false;
		text += n;
		len -= n;
	}
	return true;
}

bool utf8_is_control(const char *at, size_t len)
{
	unsigned char first = (unsigned char)at[0];

	if (len == 1)
		return first < ' ' || first == 0x7f;
	/* U+0080 to U+009F obey the same terminals as ESC does. */
	return len == 2 && first == 0xc2 && (unsigned char)at[1] <= 0x9f;
}

uint32_t utf8_code(const char *at, size_t len)
{
	uint32_t code = (unsigned char)at[0];

	if (len > 1)
		code &= 0xffU >> (len + 1);
	for (size_t i = 1; i < len; i++)
		code = code << 6 | ((unsigned char)at[i] & 0x3fU);
	return code;
}

size_t utf8_write(uint32_t code, char character[UTF8_LENGTH_MAX])
{
	static const unsigned char marks[] = {0, 0, 0xc0, 0xe0, 0xf0};
	size_t n = code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;

	for (size_t i = n - 1; i > 0; i--) {
		character[i] = (char)(0x80 | (code & 0x3f));
		code >>= 6;
	}
	character[0] = (char)(marks[n] | code);
	return n;
}

bool utf8_is_unsafe(const char *at, size_t len)
{
	uint32_t code = utf8_code(at, len);

	if (utf8_is_control(at, len))
		return true;
	for (size_t i = 0; i < ARRAY_LENGTH(unseen) && code >= unseen[i].first; i++) {
		if (code <= unseen[i].last)
			return true;
	}
	return false;
}
