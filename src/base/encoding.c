/* Detects UTF-16 and UTF-32 input, and converts it to UTF-8. */
#include "base/encoding.h"

#include "base/utf8.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#define BYTE_ORDER_MARK 0xfeffU
/*
 * Invalid UTF-16 or UTF-32 input is converted to this code point, which is also invalid in UTF-8. A
 * later UTF-8 check then finds the error at the right position in the text.
 */
#define LONE_SURROGATE 0xd800U

/* A cursor over UTF-16 or UTF-32 code units. */
struct units {
	const unsigned char *at;
	size_t remaining; /* number of bytes left to read */
	size_t size;      /* size of a code unit: 2 or 4 bytes */
	bool is_little_endian;
};

static uint32_t peek_unit(const struct units *units)
{
	uint32_t unit = 0;

	for (size_t i = 0; i < units->size; i++)
		unit = unit << 8 | units->at[units->is_little_endian ? units->size - 1 - i : i];
	return unit;
}

static uint32_t read_unit(struct units *units)
{
	uint32_t unit = peek_unit(units);

	units->at += units->size;
	units->remaining -= units->size;
	return unit;
}

/*
 * Returns true and initializes 'units' if the data is UTF-16 or UTF-32. The encoding is recognized
 * by a byte-order mark, or by the zero bytes in an initial ASCII character. UTF-32 is tried first,
 * because its little-endian byte-order mark starts with that of UTF-16.
 */
static bool detect_encoding(const unsigned char *data, size_t len, struct units *units)
{
	for (size_t size = 4; size >= 2; size -= 2) {
		for (int little = 0; little <= 1 && len >= size; little++) {
			uint32_t first;

			*units = (struct units){data, len, size, little == 1};
			first = peek_unit(units);
			if (first == BYTE_ORDER_MARK || (first > 0 && first < 0x80))
				return true;
		}
	}
	return false;
}

/* Returns the next code point, or LONE_SURROGATE if the input is invalid. */
static uint32_t read_character(struct units *units)
{
	uint32_t c;

	if (units->remaining < units->size) {
		units->remaining = 0;
		return LONE_SURROGATE;
	}
	c = read_unit(units);
	if (c < 0xd800 || (c > 0xdfff && c < 0x110000))
		return c;
	if (units->size == 4 || c > 0xdbff || units->remaining < 2 ||
	    (peek_unit(units) & 0xfc00U) != 0xdc00U)
		return LONE_SURROGATE;
	return 0x10000 + ((c - 0xd800) << 10) + (read_unit(units) - 0xdc00);
}

static int append_utf8(struct secret *out, uint32_t c)
{
	char character[UTF8_LENGTH_MAX];

	return secret_append(out, character, utf8_write(c, character));
}

size_t utf8_bom_length(const void *data, size_t len)
{
	const size_t bom_len = strlen(UTF8_BOM);

	return len >= bom_len && memcmp(data, UTF8_BOM, bom_len) == 0 ? bom_len : 0;
}

int decoded_open(struct decoded *text, const void *data, size_t len)
{
	const size_t bom_len = utf8_bom_length(data, len);
	struct units units;
	int rc = 0;

	*text = (struct decoded){.start = len > 0 ? data : "", .len = len, .copy = SECRET_INIT};
	if (bom_len > 0) {
		text->start += bom_len;
		text->len -= bom_len;
		return 0;
	}
	if (len == 0 || !detect_encoding(data, len, &units))
		return 0;
	if (peek_unit(&units) == BYTE_ORDER_MARK)
		(void)read_unit(&units);
	while (rc == 0 && units.remaining > 0)
		rc = append_utf8(&text->copy, read_character(&units));
	text->start = secret_text(&text->copy);
	text->len = text->copy.len;
	return rc;
}

void decoded_done(struct decoded *text)
{
	secret_done(&text->copy);
	*text = (struct decoded){.start = "", .len = 0, .copy = SECRET_INIT};
}
