/*
 * Converts a file to UTF-8. The encoding is detected for each line, because several programs may
 * have appended to the file in different encodings.
 */
#include "lab/inventory-reader/text.h"

#include "base/encoding.h"
#include "base/utf8.h"

struct encoding {
	size_t size;      /* Size of a code unit in bytes. */
	size_t low;       /* Offset of the least significant byte in a code unit. */
	const char *mark; /* The byte order mark. */
};

/*
 * UTF-32 must be tested first, because its little-endian byte order mark begins with the UTF-16
 * mark.
 */
static const struct encoding wide_encodings[] = {
    {4, 0, "\xff\xfe\0\0"}, {4, 3, "\0\0\xfe\xff"}, {2, 0, "\xff\xfe"}, {2, 1, "\xfe\xff"}};

/*
 * Unicode code points for the Windows-1252 bytes 0x80 to 0x9f. All other bytes are the same as in
 * Latin-1.
 */
static const uint16_t windows_1252[] = {0x20ac, 0x81, 0x201a, 0x192, 0x201e, 0x2026, 0x2020, 0x2021,
    0x2c6, 0x2030, 0x160, 0x2039, 0x152, 0x8d, 0x17d, 0x8f, 0x90, 0x2018, 0x2019, 0x201c, 0x201d,
    0x2022, 0x2013, 0x2014, 0x2dc, 0x2122, 0x161, 0x203a, 0x153, 0x9d, 0x17e, 0x178};

/* Returns the code unit as an ASCII character, or 0 if it isn't ASCII. */
static int ascii_at(const struct encoding *encoding, const char *at)
{
	unsigned char c = (unsigned char)at[encoding->low];

	for (size_t i = 0; i < encoding->size; i++) {
		if (i != encoding->low && at[i] != '\0')
			return 0;
	}
	return c < 0x80 ? c : 0;
}

static bool has_mark(const struct encoding *encoding, const char *at, size_t len)
{
	return len >= encoding->size && memcmp(at, encoding->mark, encoding->size) == 0;
}

/*
 * Detects UTF-16 or UTF-32 from a byte order mark, or from two consecutive ASCII characters.
 * Returns NULL if the text has neither.
 */
static const struct encoding *detect_wide(const char *at, size_t len)
{
	for (size_t i = 0; i < ARRAY_LENGTH(wide_encodings); i++) {
		const struct encoding *encoding = &wide_encodings[i];

		if (has_mark(encoding, at, len) ||
		    (len >= 2 * encoding->size && ascii_at(encoding, at) &&
			ascii_at(encoding, at + encoding->size)))
			return encoding;
	}
	return NULL;
}

/*
 * Returns true if the next line appears to be in UTF-16 or UTF-32, because the line or its line
 * break contains a NUL byte.
 */
static bool stays_wide(const char *at, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		if (at[i] == '\0')
			return true;
		if (i > 0 && at[i - 1] == '\n')
			break;
	}
	return false;
}

/*
 * Converts one line of UTF-16 or UTF-32 and appends it to 'text'. Returns the number of bytes
 * consumed.
 */

static size_t decode_wide(
    const struct encoding *encoding, const char *at, size_t len, struct bytes *text)
{
	struct bytes marked = BYTES_INIT;
	struct decoded line;
	size_t end = 0;

	if (len < encoding->size)
		return len;
	/*
	 * Stop at a newline or a closing brace, because the file may continue in another encoding
	 * after either one. JSON output doesn't always end with a newline.
	 */
	for (int c = 0; c != '\n' && c != '}' && len - end >= encoding->size; end += encoding->size)
		c = ascii_at(encoding, at + end);
	if (!has_mark(encoding, at, len))
		bytes_append(&marked, encoding->mark, encoding->size);
	bytes_append(&marked, at, end);
	if (decoded_open(&line, marked.data, marked.len) != 0 || bytes_failed(&marked))
		text->failed = true;
	bytes_append(text, line.start, line.len);
	decoded_done(&line);
	bytes_done(&marked);
	return end;
}

static void append_windows_1252(const char *at, size_t len, struct bytes *text)
{
	for (size_t i = 0; i < len; i++) {
		uint32_t code = (unsigned char)at[i];
		char character[UTF8_LENGTH_MAX];

		if (code >= 0x80 && code < 0xa0)
			code = windows_1252[code - 0x80];
		bytes_append(text, character, utf8_write(code, character));
	}
}

static size_t decode_narrow(
    const char *at, size_t len, struct bytes *text, const struct reader_sink *sink)
{
	bool is_utf8 = true;
	size_t end = 0;

	if (len >= 3 && memcmp(at, "\xef\xbb\xbf", 3) == 0)
		return 3;
	do {
		size_t size = (unsigned char)at[end] < 0x80 ? 1 : utf8_length(at + end, len - end);

		is_utf8 = is_utf8 && size > 0;
		end += size > 0 ? size : 1;
	} while (end < len && at[end - 1] != '\n' &&
		 !(at[end - 1] == '}' && detect_wide(at + end, len - end) && at[end] != '\n'));
	if (is_utf8) {
		bytes_append(text, at, end);
	} else {
		append_windows_1252(at, end, text);
		sink->finding(sink->context, FINDING_WINDOWS_1252, 0);
	}
	return end;
}

void reader_decode(const void *data, size_t len, struct bytes *text, const struct reader_sink *sink)
{
	const struct encoding *wide = NULL;
	const char *at = data;

	while (len > 0) {
		const struct encoding *detected = detect_wide(at, len);
		size_t consumed;

		if (detected || (wide && !stays_wide(at, len)))
			wide = detected;
		consumed =
		    wide ? decode_wide(wide, at, len, text) : decode_narrow(at, len, text, sink);
		at += consumed;
		len -= consumed;
	}
}
