/*
 * The cause of a mistake in a JSON text, as its author knows it: a comma too many, a comment,
 * quotes of a word processor, another encoding, another format.
 */
#include "json/mistake.h"

#include "base/attributes.h"
#include "base/utf8.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#define CAUSE_MAX 160

struct known_prefix {
	const char *text, *cause;
};

#define YAML "this is YAML, not JSON: convert it first"
#define CHECK_FILE ", not JSON: check which file this is"
#define TYPOGRAPHIC "these are typographic quotes: write straight ones (\")"
#define SPECIAL_SPACE "this is no ordinary blank: type it anew"
#define COMMENT "JSON has no comments: remove it"
#define NOT_FINITE "JSON has no such number: write null, or a number"

/* Of files that are something else altogether; the longer of two that begin alike comes first. */
static const struct known_prefix formats[] = {
    {"-----BEGIN", "this is PEM" CHECK_FILE},
    {"---", YAML},
    {"%YAML", YAML},
    {"- ", YAML},
    {"<", "this is HTML or XML" CHECK_FILE},
    {"{\\rtf", "this is rich text, not JSON: save it as plain text"},
    {"```", "this line is Markdown, not JSON: remove it"},
    {"%PDF", "this is PDF" CHECK_FILE},
    {"PK\003\004", "this is a ZIP archive" CHECK_FILE},
    {"\x1f\x8b", "this is a gzip archive" CHECK_FILE},
};

/* Of what stands outside of strings and is never JSON. */
static const struct known_prefix invalid_tokens[] = {
    {"'", "names and strings stand in double quotes (\"), not in single ones"},
    {"\xe2\x80\x9c", TYPOGRAPHIC},
    {"\xe2\x80\x9d", TYPOGRAPHIC},
    {"\xe2\x80\x9e", TYPOGRAPHIC},
    {"\xe2\x80\x98", TYPOGRAPHIC},
    {"\xe2\x80\x99", TYPOGRAPHIC},
    {"\xe2\x80\x9a", TYPOGRAPHIC},
    {"\xc2\xab", TYPOGRAPHIC},
    {"\xc2\xbb", TYPOGRAPHIC},
    {"\xc2\xa0", SPECIAL_SPACE},
    {"\xe2\x80", SPECIAL_SPACE},     /* U+2000 to U+203F, of which the quotes are above */
    {"\xe3\x80\x80", SPECIAL_SPACE}, /* the wide one of East Asia */
    {"\xef\xbb\xbf", "this is a byte-order mark within the text: remove it"},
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

/* CR LF ends one line. */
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

/* Counts characters, not bytes. */
static size_t column_of(const char *text, size_t at)
{
	size_t from = at;

	while (from > 0 && text[from - 1] != '\n' && text[from - 1] != '\r')
		from--;
	return 1 + utf8_count(text + from, at - from);
}

/* A first line such as "clusters:" or "name: one". */
static bool is_yaml(const char *text, size_t len)
{
	size_t i = 0;

	while (i < len && (isalnum((unsigned char)text[i]) || text[i] == '_' || text[i] == '-'))
		i++;
	return i > 0 && i + 1 < len && text[i] == ':' && is_blank(text[i + 1]);
}

/* Bytes that are no character. */
static void describe_byte(const char *at, size_t len, char cause[CAUSE_MAX])
{
	unsigned char byte = (unsigned char)at[0];

	if (len >= 2 && byte == 0xed && (unsigned char)at[1] >= 0xa0)
		(void)snprintf(cause, CAUSE_MAX, "half a character is here: save it as UTF-8");
	else if (byte >= 0xa0)
		(void)snprintf(cause, CAUSE_MAX,
		    "the byte 0x%02x is not UTF-8 (in Latin-1 it is %c%c): save it as UTF-8", byte,
		    0xc0 | byte >> 6, 0x80 | (byte & 0x3f));
	else
		(void)snprintf(
		    cause, CAUSE_MAX, "the byte 0x%02x is not UTF-8: save it as UTF-8", byte);
}

/* The text ends where more is wanted. */
static void describe_end(const struct json_mistake *mistake, char cause[CAUSE_MAX])
{
	if (mistake->closer)
		(void)snprintf(cause, CAUSE_MAX,
		    "the end is missing: the %c of line %zu is not closed, or it was cut off",
		    mistake->text[mistake->opened],
		    1 + json_lines_between(mistake->text, 0, mistake->opened));
	else
		(void)snprintf(cause, CAUSE_MAX, "it is empty");
}

static const char *cause_at_comma(const struct json_mistake *mistake, char c)
{
	const char *before = mistake->text + mistake->at;

	if (c == '}' || c == ']')
		return c == '}' ? "the ] that closes the array is missing before this"
				: "the } that closes the object is missing before this";
	do
		before--;
	while (is_blank(*before));
	if (isalpha((unsigned char)c) && *before == '"')
		return "a comma is missing before this, or a \\ before a \" within the string";
	if (c == '"' || c == '{' || c == '[' || c == '-' || isalnum((unsigned char)c))
		return "a comma is missing before this";
	return "a comma or the end of the list is missing before this";
}

/* By what is wanted; at a character that has no other explanation. */
static const char *cause_at(const struct json_mistake *mistake)
{
	char c = mistake->text[mistake->at];

	switch (mistake->wanted) {
	case WANTED_COLON:
		return "the colon between a name and its value is missing before this";
	case WANTED_COMMA:
		return cause_at_comma(mistake, c);
	case WANTED_END:
		return c == '}' || c == ']'
			   ? "this closes nothing: remove it"
			   : "the JSON ends before this, and only one is taken: remove the rest";
	case WANTED_NAME:
		if (isalnum((unsigned char)c) || c == '_' || c == '$')
			return "a name stands in double quotes (\")";
		return "a name in double quotes (\") is missing before this";
	case WANTED_VALUE:
		break;
	}
	if (isalpha((unsigned char)c))
		return "strings stand in double quotes (\"), unlike true, false, null and numbers";
	if (c == '.' || c == '+' || c == '-')
		return "a number begins with a digit, or with - and a digit";
	return "a value is missing before this";
}

/* A comma before the end of a list is the mistake, not the end. */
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
	mistake->what = "there is a comma too many, with nothing behind it: remove it";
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
	if (!what && utf8_is_control(at, 1)) {
		(void)snprintf(cause, CAUSE_MAX,
		    "there is a control character (0x%02x) here: remove it", (unsigned)*at);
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
