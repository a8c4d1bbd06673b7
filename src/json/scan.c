/*
 * Strict checking of a JSON text, with the place of what is wrong.
 *
 * cJSON takes more than RFC 8259 allows (leading zeros, raw controls in strings, bytes that are not
 * UTF-8) and says little of what it refuses, so each text goes through here first.
 */
#include "json/scan.h"

#include "base/utf8.h"
#include "json/mistake.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

/* cJSON copies numbers to a buffer of 64. */
#define NUMBER_MAX 63

struct scanner {
	const char *text;
	size_t len, at;
	bool takes_wrapped;
	unsigned depth;
	char closer;             /* of the innermost object or array that is open; NUL: none */
	size_t opened;           /* where that begins */
	enum json_wanted wanted; /* where the text goes wrong, at at */
	const char *what;        /* the cause; NULL: what is wanted is not there */
};

static bool scan_value(struct scanner *scanner);

static bool refuse(struct scanner *scanner, const char *what)
{
	scanner->what = what;
	return false;
}

static bool refuse_here(struct scanner *scanner, enum json_wanted wanted)
{
	scanner->wanted = wanted;
	return false;
}

/* The character at hand, NUL at the end: none of the grammar's characters is NUL. */
static char peek(const struct scanner *scanner)
{
	return scanner->at < scanner->len ? scanner->text[scanner->at] : '\0';
}

static bool accept(struct scanner *scanner, char c)
{
	if (scanner->at >= scanner->len || scanner->text[scanner->at] != c)
		return false;
	scanner->at++;
	return true;
}

static void skip_blanks(struct scanner *scanner)
{
	for (char c; (c = peek(scanner)) == ' ' || c == '\t' || c == '\r' || c == '\n';)
		scanner->at++;
}

/* The four digits behind \u; -1 when they are not four digits. */
static long scan_unit(struct scanner *scanner)
{
	char digits[5] = "";

	if (scanner->len - scanner->at < 4)
		return -1;
	memcpy(digits, scanner->text + scanner->at, 4);
	if (strspn(digits, "0123456789abcdefABCDEF") != 4)
		return -1;
	scanner->at += 4;
	return strtol(digits, NULL, 16);
}

/* What follows \u. */
static bool scan_code(struct scanner *scanner)
{
	static const char half[] = "this \\u escape is an unpaired UTF-16 surrogate";
	long unit = scan_unit(scanner);

	if (unit < 0)
		return refuse(scanner, "\\u must be followed by four hexadecimal digits");
	if (unit == 0)
		return refuse(scanner,
		    "strings can't contain the NUL character. Remove the \\u0000");
	if (unit < 0xd800 || unit > 0xdfff)
		return true;
	if (unit > 0xdbff || !accept(scanner, '\\') || !accept(scanner, 'u'))
		return refuse(scanner, half);
	unit = scan_unit(scanner);
	return (unit >= 0xdc00 && unit <= 0xdfff) || refuse(scanner, half);
}

/* What follows a backslash. */
static bool scan_escape(struct scanner *scanner)
{
	char c = peek(scanner);

	if (c == '\0' || !strchr("\"\\/bfnrtu", c))
		return refuse(
		    scanner,
		    "this escape sequence is not valid. To include a backslash, write \\\\");
	scanner->at++;
	return c != 'u' || scan_code(scanner);
}

/*
 * Passes over a string of base64, from start on, that was broken into lines, as openssl base64
 * prints it; up to the quote that closes it.
 */
static bool skip_wrapped(struct scanner *scanner, size_t start)
{
	size_t end = start;

	while (end < scanner->len &&
	       (isalnum((unsigned char)scanner->text[end]) ||
		   (scanner->text[end] && strchr("+/= \t\r\n", scanner->text[end]))))
		end++;
	if (!scanner->takes_wrapped || end == scanner->len || scanner->text[end] != '"')
		return false;
	scanner->at = end;
	return true;
}

static const char *control_in_string(char c)
{
	if (c == '\n' || c == '\r')
		return
		    "the line ends inside a string. Add the closing quote, or write the line "
		    "break as \\n";
	return c == '\t' ? "a tab in a string must be written as \\t"
			 : "a control character in a string must be written as a \\u escape";
}

/* The quote is at hand. */
static bool scan_string(struct scanner *scanner)
{
	size_t start = ++scanner->at;

	while (scanner->at < scanner->len) {
		unsigned char c = (unsigned char)scanner->text[scanner->at];
		size_t n;

		if (c > '"' && c < 0x80 && c != '\\') {
			scanner->at++;
			continue;
		}
		if (accept(scanner, '"'))
			return true;
		if (accept(scanner, '\\')) {
			if (!scan_escape(scanner))
				return false;
			continue;
		}
		if ((unsigned char)peek(scanner) < ' ') {
			if (!skip_wrapped(scanner, start))
				return refuse(scanner, control_in_string(peek(scanner)));
			continue;
		}
		n = utf8_length(scanner->text + scanner->at, scanner->len - scanner->at);
		if (n == 0)
			return false;
		scanner->at += n;
	}
	return refuse(scanner,
	    "a string is missing its closing quote. The input might be truncated");
}

static bool scan_digits(struct scanner *scanner)
{
	size_t start = scanner->at;

	while (isdigit((unsigned char)peek(scanner)))
		scanner->at++;
	return scanner->at > start || refuse(scanner, "a digit is missing here");
}

static bool scan_number(struct scanner *scanner)
{
	size_t start = scanner->at;
	char copy[NUMBER_MAX + 1] = "";

	accept(scanner, '-');
	if (accept(scanner, '0')) {
		if (isalnum((unsigned char)peek(scanner)) && tolower(peek(scanner)) != 'e')
			return refuse(scanner,
			    "numbers must be decimal and can't have leading zeros");
	} else if (!isdigit((unsigned char)peek(scanner))) {
		scanner->at = start;
		return refuse_here(scanner, WANTED_VALUE);
	} else if (!scan_digits(scanner)) {
		return false;
	}
	if (accept(scanner, '.') && !scan_digits(scanner))
		return false;
	if (accept(scanner, 'e') || accept(scanner, 'E')) {
		if (!accept(scanner, '+'))
			accept(scanner, '-');
		if (!scan_digits(scanner))
			return false;
	}
	if (scanner->at - start <= NUMBER_MAX) {
		memcpy(copy, scanner->text + start, scanner->at - start);
		if (isfinite(strtod(copy, NULL)))
			return true;
	}
	scanner->at = start;
	return refuse(scanner, copy[0] != '\0' ? "the number is out of range"
					       :
					    "the number is too long. The limit is 63 characters");
}

static bool scan_word(struct scanner *scanner, const char *word)
{
	size_t len = strlen(word);

	if (scanner->len - scanner->at < len || memcmp(scanner->text + scanner->at, word, len) != 0)
		return refuse_here(scanner, WANTED_VALUE);
	scanner->at += len;
	return true;
}

static bool scan_member(struct scanner *scanner)
{
	skip_blanks(scanner);
	if (peek(scanner) != '"')
		return refuse_here(scanner, WANTED_NAME);
	if (!scan_string(scanner))
		return false;
	skip_blanks(scanner);
	return accept(scanner, ':') ? scan_value(scanner) : refuse_here(scanner, WANTED_COLON);
}

/* Elements up to closer; the opening character is behind. */
static bool scan_elements(
    struct scanner *scanner, char closer, bool (*scan_element)(struct scanner *))
{
	const char outer_closer = scanner->closer;
	const size_t outer_opened = scanner->opened;

	if (++scanner->depth > JSON_DEPTH_MAX)
		return refuse(scanner, "the JSON is nested too deeply. The limit is 32 levels");
	scanner->closer = closer;
	scanner->opened = scanner->at - 1;
	skip_blanks(scanner);
	if (!accept(scanner, closer)) {
		do {
			if (!scan_element(scanner))
				return false;
		} while (accept(scanner, ','));
		if (!accept(scanner, closer))
			return refuse_here(scanner, WANTED_COMMA);
	}
	scanner->depth--;
	scanner->closer = outer_closer;
	scanner->opened = outer_opened;
	return true;
}

/* A value with the blanks around it. */
static bool scan_value(struct scanner *scanner)
{
	bool ok;

	skip_blanks(scanner);
	if (accept(scanner, '{'))
		ok = scan_elements(scanner, '}', scan_member);
	else if (accept(scanner, '['))
		ok = scan_elements(scanner, ']', scan_value);
	else if (peek(scanner) == '"')
		ok = scan_string(scanner);
	else if (peek(scanner) == 't')
		ok = scan_word(scanner, "true");
	else if (peek(scanner) == 'f')
		ok = scan_word(scanner, "false");
	else if (peek(scanner) == 'n')
		ok = scan_word(scanner, "null");
	else if (peek(scanner) == '-' || isdigit((unsigned char)peek(scanner)))
		ok = scan_number(scanner);
	else
		ok = refuse_here(scanner, WANTED_VALUE);
	if (ok)
		skip_blanks(scanner);
	return ok;
}

bool json_scan(const char *text, size_t len, bool takes_wrapped, char *reason, size_t reason_size)
{
	struct scanner scanner = {.text = text, .len = len, .takes_wrapped = takes_wrapped};

	if (scan_value(&scanner) && (scanner.at == len || refuse_here(&scanner, WANTED_END)))
		return true;
	json_mistake_format(&(struct json_mistake){.text = text,
			      .len = len,
			      .at = scanner.at,
			      .wanted = scanner.wanted,
			      .what = scanner.what,
			      .closer = scanner.closer,
			      .opened = scanner.opened},
	    reason, reason_size);
	return false;
}
