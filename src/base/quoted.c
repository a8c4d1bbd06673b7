/* Quotes arguments for a shell, and parses the escapes in $'...' strings. */
#include "base/quoted.h"

#include "base/bytes.h"

#include <stdarg.h>
#include <stdint.h>
#include <string.h>

static const char plain[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-./:=,@%+";

bool quoted_is_printable(const char *text)
{
	for (size_t len = strlen(text), n; len > 0; text += n, len -= n) {
		bool is_plain = *text >= ' ' && *text <= '~';

		n = is_plain ? 1 : utf8_length(text, len);
		if (!is_plain && (n == 0 || utf8_is_unsafe(text, n)))
			return false;
	}
	return true;
}

/*
 * Returns true if the argument needs no quoting. A leading "=" must be quoted, because zsh expands
 * it to a program's path.
 */
static bool is_plain(const char *word)
{
	return *word != '\0' && *word != '=' && word[strspn(word, plain)] == '\0';
}

static void append_quoted(struct bytes *line, const char *word)
{
	bytes_append_char(line, '\'');
	for (; *word != '\0'; word++) {
		if (*word == '\'')
			bytes_append_text(line, "'\\''");
		else
			bytes_append_char(line, *word);
	}
	bytes_append_char(line, '\'');
}

static void append_bytes(struct bytes *line, const char *at, size_t len)
{
	if (*at == '\n')
		bytes_append_text(line, "\\n");
	else if (*at == '\t')
		bytes_append_text(line, "\\t");
	else
		for (size_t i = 0; i < len; i++)
			bytes_append_format(line, "\\x%02x", (unsigned char)at[i]);
}

/*
 * Appends an argument in $'...' syntax. If 'escapes_all' is true, every character outside the
 * 'plain' set is escaped.
 *
 * Characters are escaped as bytes, because bash doesn't expand \uHHHH in the C locale. Single
 * quotes and "!" are also hex-escaped, so that all shells read them the same way and history
 * expansion can't occur.
 */
static void append_escaped(struct bytes *line, const char *word, bool escapes_all)
{
	bytes_append_text(line, "$'");
	for (size_t len = strlen(word), n; len > 0; word += n, len -= n) {
		bool is_character = (n = utf8_length(word, len)) > 0;

		n = is_character ? n : 1;
		if (is_character && !utf8_is_unsafe(word, n) && !strchr("\\'!", *word) &&
		    (!escapes_all || strchr(plain, *word)))
			bytes_append(line, word, n);
		else
			append_bytes(line, word, n);
	}
	bytes_append_char(line, '\'');
}

void quoted_append_word(struct bytes *line, const char *word)
{
	if (is_plain(word))
		bytes_append_text(line, word);
	else if (quoted_is_printable(word))
		append_quoted(line, word);
	else
		append_escaped(line, word, false);
}

void quoted_append_list(struct bytes *line, ...)
{
	const char *word;
	va_list words;

	va_start(words, line);
	while ((word = va_arg(words, const char *)) != NULL) {
		if (line->len > 0 && !strchr(" \n", line->data[line->len - 1]))
			bytes_append_char(line, ' ');
		quoted_append_word(line, word);
	}
	va_end(words);
}

void quoted_append_option(struct bytes *line, const char *option, const char *value)
{
	quoted_append_words(line, option);
	bytes_append_char(line, *value == '-' ? '=' : ' ');
	quoted_append_word(line, value);
}

void quoted_append_inner(struct bytes *sentence, const char *word)
{
	if (is_plain(word))
		bytes_append_text(sentence, word);
	else
		append_escaped(sentence, word, true);
}

static int digit_of(char c)
{
	static const char digits[] = "0123456789abcdef";
	const char *at =
	    c == '\0' ? NULL : strchr(digits, c >= 'A' && c <= 'F' ? c + 'a' - 'A' : c);

	return at ? (int)(at - digits) : 16;
}

/* Parses up to 'max' digits in the given base, and returns the number of digits read. */
static size_t read_number(const char *text, size_t len, unsigned base, size_t max, uint32_t *number)
{
	size_t n = 0;

	*number = 0;
	while (n < len && n < max && (unsigned)digit_of(text[n]) < base)
		*number = *number * base + (uint32_t)digit_of(text[n++]);
	return n;
}

/*
 * Encodes a code point as UTF-8, and returns its length. Returns 0 for NUL or an invalid code
 * point.
 */
static size_t write_code(uint32_t code, char character[UTF8_LENGTH_MAX])
{
	if (code == 0 || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff))
		return 0;
	return utf8_write(code, character);
}

size_t quoted_read_escape(const char *text, size_t len, char character[UTF8_LENGTH_MAX], size_t *n)
{
	static const char letters[] = "abeEfnrtv\\'\"?",
			  meanings[] = "\a\b\033\033\f\n\r\t\v\\'\"?";
	const char *letter = len < 2 || text[1] == '\0' ? NULL : strchr(letters, text[1]);
	size_t first = 2, digits = 0;
	uint32_t number = 0;

	*n = 0;
	if (len < 2)
		return len;
	if (letter) {
		character[0] = meanings[letter - letters];
		*n = 1;
		return 2;
	}
	if (text[1] == 'x')
		digits = read_number(text + 2, len - 2, 16, 2, &number);
	else if (text[1] == 'u' || text[1] == 'U')
		digits = read_number(text + 2, len - 2, 16, text[1] == 'u' ? 4 : 8, &number);
	else
		digits = read_number(text + (first = 1), len - 1, 8, 3, &number);
	if (digits == 0)
		return 1 +
		       (utf8_length(text + 1, len - 1) > 0 ? utf8_length(text + 1, len - 1) : 1);
	if (text[1] == 'u' || text[1] == 'U') {
		*n = write_code(number, character);
	} else {
		character[0] = (char)number;
		*n = number > 0 && number < 256;
	}
	return first + digits;
}
