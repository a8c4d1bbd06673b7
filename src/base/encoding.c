/* Texts in the encodings that programs save them in. */
#include "base/encoding.h"

#include "base/utf8.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

static const unsigned char utf8_mark[] = {0xef, 0xbb, 0xbf};

#define MARK 0xfeffU
#define HALF 0xd800U /* a surrogate, which UTF-8 has no place for */

/* Units of UTF-16 or UTF-32 as they lie in memory. */
struct units {
	const unsigned char *at;
	size_t left; /* bytes */
	size_t size; /* of one: 2 or 4 */
	bool is_little;
};

static uint32_t look(const struct units *units)
{
	uint32_t unit = 0;

	for (size_t i = 0; i < units->size; i++)
		unit = unit << 8 | units->at[units->is_little ? units->size - 1 - i : i];
	return unit;
}

static uint32_t take(struct units *units)
{
	uint32_t unit = look(units);

	units->at += units->size;
	units->left -= units->size;
	return unit;
}

/*
 * Is it UTF-16 or UTF-32? Its mark says so, and so do NULs beside the first character, which no
 * text in UTF-8 has there and each that begins with a character of ASCII has here. The longer units
 * come first: in little-endian their mark begins with that of the shorter ones.
 */
static bool find_units(const unsigned char *data, size_t len, struct units *units)
{
	for (size_t size = 4; size >= 2; size -= 2) {
		for (int little = 0; little <= 1 && len >= size; little++) {
			uint32_t first;

			*units = (struct units){data, len, size, little == 1};
			first = look(units);
			if (first == MARK || (first > 0 && first < 0x80))
				return true;
		}
	}
	return false;
}

/* The next character; HALF where it is none. */
static uint32_t take_character(struct units *units)
{
	uint32_t c;

	if (units->left < units->size) {
		units->left = 0;
		return HALF;
	}
	c = take(units);
	if (c < 0xd800 || (c > 0xdfff && c < 0x110000))
		return c;
	if (units->size == 4 || c > 0xdbff || units->left < 2 || (look(units) & 0xfc00U) != 0xdc00U)
		return HALF;
	return 0x10000 + ((c - 0xd800) << 10) + (take(units) - 0xdc00);
}

static int append_utf8(struct secret *out, uint32_t c)
{
	char character[UTF8_LENGTH_MAX];

	return secret_append(out, character, utf8_write(c, character));
}

int decoded_open(struct decoded *text, const void *data, size_t len)
{
	struct units units;
	int rc = 0;

	*text = (struct decoded){.start = len > 0 ? data : "", .len = len, .copy = SECRET_INIT};
	if (len >= sizeof(utf8_mark) && memcmp(data, utf8_mark, sizeof(utf8_mark)) == 0) {
		text->start += sizeof(utf8_mark);
		text->len -= sizeof(utf8_mark);
		return 0;
	}
	if (len == 0 || !find_units(data, len, &units))
		return 0;
	if (look(&units) == MARK)
		(void)take(&units);
	while (rc == 0 && units.left > 0)
		rc = append_utf8(&text->copy, take_character(&units));
	text->start = secret_text(&text->copy);
	text->len = text->copy.len;
	return rc;
}

void decoded_done(struct decoded *text)
{
	secret_done(&text->copy);
	*text = (struct decoded){.start = "", .len = 0, .copy = SECRET_INIT};
}
