/* Telling characters of UTF-8 (RFC 3629) from bytes that are none. */
#ifndef LOCALHSM_BASE_UTF8_H
#define LOCALHSM_BASE_UTF8_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The length of the character at at, of which len bytes are there; 0 when it is not one. */
size_t utf8_length(const char *at, size_t len);

/* The number of characters in len bytes of text. */
size_t utf8_count(const char *text, size_t len);

/* Whether text is characters from end to end. */
bool utf8_is_text(const char *text);

/* Whether a character of len bytes is a control: U+0000 to U+001F, or U+007F to U+009F. */
bool utf8_is_control(const char *at, size_t len);

/* The code point of a character of len bytes. */
uint32_t utf8_code(const char *at, size_t len);

/* Writes the character of a code point, up to U+10FFFF, and returns its length. */
#define UTF8_LENGTH_MAX 4
size_t utf8_write(uint32_t code, char character[UTF8_LENGTH_MAX]);

/*
 * Whether a character of len bytes must not reach a terminal, a log or a command line as it is: a
 * control, a line break of any kind, or one that is not seen or changes how the text around it is
 * seen (U+202E, U+200B). Bytes that are no character (utf8_length is 0) are as unsafe.
 */
bool utf8_is_unsafe(const char *at, size_t len);

#endif
