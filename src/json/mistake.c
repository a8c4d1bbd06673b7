/*
 * Explains JSON syntax errors in terms of their likely cause, such as a trailing comma, a comment,
 * curly quotes, or the wrong file format.
 */
#include "json/mistake.h"

#include "base/attributes.h"
#include "base/utf8.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define CAUSE_MAX 160

struct known_prefix {
	const char *text, *cause;
};

#define YAML "this is YAML, not JSON. Convert it to JSON first"
#define CHECK_FILE ", not JSON. Check that you specified the right file"
#define TYPOGRAPHIC "JSON doesn't allow curly quotes. Use straight double quotes (\")"
#define SPECIAL_SPACE                                                                              \
	"JSON doesn't allow this Unicode character, which may be invisible. Replace it with an "   \
	"ordinary space"
#define COMMENT "JSON doesn't allow comments. Remove the comment"
#define NOT_FINITE "JSON doesn't allow NaN or Infinity. Use a finite number or null"

/*
 * Prefixes that identify other file formats. If one prefix starts with another, the longer one must
 * come first.
 */
static const struct known_prefix formats[] = {
    {"-----BEGIN", "this is PEM" CHECK_FILE},
    {"---", YAML},
    {"%YAML", YAML},
    {"- ", YAML},
    {"<", "this is HTML or XML" CHECK_FILE},
    {"{\\rtf", "this is rich text (RTF), not JSON. Save the file as plain text"},
    {"```", "this line is a Markdown code fence, not JSON. Remove the line"},
    {"%PDF", "this is PDF" CHECK_FILE},
    {"PK\003\004", "this is a ZIP archive" CHECK_FILE},
    {"\x1f\x8b", "this is a gzip archive" CHECK_FILE},
};

/* Common mistakes that are never valid outside a JSON string. */
static const struct known_prefix invalid_tokens[] = {
    {"'", "names and strings must be in double quotes (\"), not single quotes"},
    {"\xe2\x80\x9c", TYPOGRAPHIC},
    {"\xe2\x80\x9d", TYPOGRAPHIC},
    {"\xe2\x80\x9e", TYPOGRAPHIC},
    {"\xe2\x80\x98", TYPOGRAPHIC},
    {"\xe2\x80\x99", TYPOGRAPHIC},
    {"\xe2\x80\x9a", TYPOGRAPHIC},
    {"\xc2\xab", TYPOGRAPHIC},
    {"\xc2\xbb", TYPOGRAPHIC},
    {"\xc2\xa0", SPECIAL_SPACE},
    /*
     * This prefix matches U+2000 to U+203F. The curly quotes in that range are matched by earlier
     * entries.
     */
    {"\xe2\x80", SPECIAL_SPACE},
    {"\xe3\x80\x80", SPECIAL_SPACE}, /* U+3000, the ideographic space */
    {"\xef\xbb\xbf", "a byte-order mark is allowed only at the start of the file. Remove this one"},
    {"//", COMMENT},
    {"/*", COMMENT},
    {"#", COMMENT},
    {"NaN", NOT_FINITE},
    {"Infinity", NOT_FINITE},
    {"-Infinity", NOT_FINITE},
};

static const char *match_prefix(
    const struct known_prefix *known, size_t count, const char *text, size_t len)
{
	for (size_t i = 0; i < count; i++) {
		size_t n = strlen(known[i].text);

		if (n <= len && memcmp(text, known[i].text, n) == 0)
			return known[i].cause;
	}
	return NULL;
}

static bool is_blank(char c)
{
	return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

/* Returns true if a line break starts at offset 'i'. CR LF counts as a single line break. */
static bool ends_line(const char *text, size_t i)
{
	return text[i] == '\n' ? i == 0 || text[i - 1] != '\r' : text[i] == '\r';
}

size_t json_lines_between(const char *text, size_t from, size_t to)
{
	size_t lines = 0;

	for (size_t i = from; i < to; i++)
		lines += ends_line(text, i);
	return lines;
}

/* Returns the 1-based column of an offset, counted in characters instead of bytes. */
static size_t column_of(const char *text, size_t at)
{
	size_t from = at;

	while (from > 0 && text[from - 1] != '\n' && text[from - 1] != '\r')
		from--;
	return 1 + utf8_count(text + from, at - from);
}

/* Returns true if the text starts with a YAML key, such as "clusters:" or "name: one". */
static bool is_yaml(const char *text, size_t len)
{
	size_t i = 0;

	while (i < len && (isalnum((unsigned char)text[i]) || text[i] == '_' || text[i] == '-'))
		i++;
	return i > 0 && i + 1 < len && text[i] == ':' && is_blank(text[i + 1]);
}

/* Writes the error message for a byte that isn't valid UTF-8. */
static void describe_byte(const char *at, size_t len, char cause[CAUSE_MAX])
{
	unsigned char byte = (unsigned char)at[0];

	if (len >= 2 && byte == 0xed && (unsigned char)at[1] >= 0xa0)
		(void)snprintf(cause, CAUSE_MAX,
		    "this is an incomplete or invalid Unicode character. Save the file as UTF-8");
	else if (byte >= 0xa0)
		(void)snprintf(cause, CAUSE_MAX,
		    "the byte 0x%02x is not valid UTF-8 (in Latin-1, it is %c%c). Save the file as "
		    "UTF-8",
		    byte, 0xc0 | byte >> 6, 0x80 | (byte & 0x3f));
	else
		(void)snprintf(cause, CAUSE_MAX,
		    "the byte 0x%02x is not valid UTF-8. Save the file as UTF-8", byte);
}

/* Writes the error message for an unexpected end of input. */
static void describe_end(const struct json_mistake *mistake, char cause[CAUSE_MAX])
{
	if (mistake->closer)
		(void)snprintf(cause, CAUSE_MAX,
		    "the %c on line %zu is never closed. The input might be truncated",
		    mistake->text[mistake->opened],
		    1 + json_lines_between(mistake->text, 0, mistake->opened));
	else
		(void)snprintf(cause, CAUSE_MAX, "the input is empty");
}

static const char *cause_at_comma(const struct json_mistake *mistake, char c)
{
	const char *before = mistake->text + mistake->at;

	if (c == '}' || c == ']')
		return c == '}' ? "expected ] to close the array"
				: "expected } to close the object";
	do
		before--;
	while (is_blank(*before));
	if (isalpha((unsigned char)c) && *before == '"')
		return "a comma is missing here, or a double quote in the preceding string must be "
		       "escaped as \\\"";
	if (c == '"' || c == '{' || c == '[' || c == '-' || isalnum((unsigned char)c))
		return "a comma is missing here";
	return "expected a comma or a closing bracket";
}

/*
 * Returns a generic message for a JSON syntax error, based on the token that the parser expected.
 */
static const char *cause_at(const struct json_mistake *mistake)
{
	char c = mistake->text[mistake->at];

	switch (mistake->wanted) {
	case WANTED_COLON:
		return "expected a colon between the field name and its value";
	case WANTED_COMMA:
		return cause_at_comma(mistake, c);
	case WANTED_END:
		return c == '}' || c == ']'
			   ? "this closing bracket has no matching opening bracket. Remove it"
			   : "there is extra text after the end of the JSON value. Remove the "
			     "extra text";
	case WANTED_NAME:
		if (isalnum((unsigned char)c) || c == '_' || c == '$')
			return "field names must be in double quotes (\")";
		return "expected a field name in double quotes (\")";
	case WANTED_VALUE:
		break;
	}
	if (isalpha((unsigned char)c))
		return "strings must be in double quotes (\"). Only numbers, true, false, and null "
		       "are unquoted";
	if (c == '.' || c == '+' || c == '-')
		return "a number must start with a digit, or with a minus sign and a digit";
	return "a value is missing here";
}

/*
 * If the error is a closing bracket after a trailing comma, reports the comma instead of the
 * bracket.
 */
static void step_back_to_comma(struct json_mistake *mistake)
{
	size_t at = mistake->at;
	char c = '\0';

	if (at < mistake->len)
		c = mistake->text[at];
	if ((c != '}' && c != ']') || mistake->what || mistake->wanted > WANTED_NAME)
		return;
	while (at > 0 && is_blank(mistake->text[at - 1]))
		at--;
	if (at == 0 || mistake->text[at - 1] != ',')
		return;
	mistake->at = at - 1;
	mistake->what = "JSON doesn't allow a trailing comma. Remove the comma";
}

static const char *cause_of_format(const char *text, size_t len)
{
	const char *cause = match_prefix(formats, ARRAY_LENGTH(formats), text, len);

	return !cause && is_yaml(text, len) ? YAML : cause;
}

static void find_cause(struct json_mistake *mistake, char cause[CAUSE_MAX])
{
	const char *at = mistake->text + mistake->at;
	size_t left = mistake->len - mistake->at;
	size_t first = 0;
	const char *what;

	while (first < mistake->len && is_blank(mistake->text[first]))
		first++;
	what = cause_of_format(mistake->text + first, mistake->len - first);
	if (what)
		mistake->at = first;
	else
		step_back_to_comma(mistake);
	if (!what)
		what = mistake->what;
	if (!what && left == 0) {
		describe_end(mistake, cause);
		return;
	}
	if (!what && utf8_length(at, left) == 0) {
		describe_byte(at, left, cause);
		return;
	}
	if (!what && *at == '\0')
		what = "there is a NUL byte here. Save the file as UTF-8";
	if (!what && utf8_is_control(at, 1)) {
		(void)snprintf(cause, CAUSE_MAX,
		    "there is a control character (0x%02x) here. Remove it", (unsigned)*at);
		return;
	}
	if (!what)
		what = match_prefix(invalid_tokens, ARRAY_LENGTH(invalid_tokens), at, left);
	(void)snprintf(cause, CAUSE_MAX, "%s", what ? what : cause_at(mistake));
}

void json_mistake_format(const struct json_mistake *mistake, char *reason, size_t reason_size)
{
	struct json_mistake found = *mistake;
	char cause[CAUSE_MAX];

	find_cause(&found, cause);
	(void)snprintf(reason, reason_size, "line %zu, column %zu: %s",
	    1 + json_lines_between(found.text, 0, found.at), column_of(found.text, found.at),
	    cause);
}
