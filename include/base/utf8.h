/* Validates, decodes, and encodes UTF-8 (RFC 3629). */
#ifndef LOCALHSM_BASE_UTF8_H
#define LOCALHSM_BASE_UTF8_H

#include <stddef.h>
#include <stdint.h>

/*
 * Returns the length in bytes of the character at 'at', or 0 if it isn't valid UTF-8. At most 'len'
 * bytes are read.
 */
size_t utf8_length(const char *at, size_t len);

/* Returns the number of characters in the first 'len' bytes of 'text'. */
size_t utf8_count(const char *text, size_t len);

/* Returns true if the whole string is valid UTF-8. */
bool utf8_is_text(const char *text);

/*
 * Returns true if the 'len'-byte character is a control character (U+0000 to U+001F, or U+007F to
 * U+009F).
 */
bool utf8_is_control(const char *at, size_t len);

/* Returns the code point of a valid character that is 'len' bytes long. */
uint32_t utf8_code(const char *at, size_t len);

/* The maximum length of a UTF-8 character, in bytes. */
#define UTF8_LENGTH_MAX 4
/* Encodes a code point up to U+10FFFF as UTF-8, and returns the length in bytes. */
size_t utf8_write(uint32_t code, char character[UTF8_LENGTH_MAX]);

/*
 * Returns true if a character must be escaped in a terminal, log, or command line. That applies to
 * control characters, line separators, invisible characters such as U+200B, and bidirectional
 * overrides such as U+202E. Callers must also escape invalid UTF-8.
 */
bool utf8_is_unsafe(const char *at, size_t len);

#endif
