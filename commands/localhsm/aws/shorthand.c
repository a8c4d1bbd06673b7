/*
 * Parses shorthand syntax with the AWS CLI's grammar, including its quirks, because scripts rely on
 * them. For example, a comma ends an unquoted value. The text after the comma is another list
 * element, unless it contains "=".
 */
#include "commands/localhsm/aws/shorthand.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/utf8.h"
#include "commands/localhsm/aws/file.h"
#include "json/json.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Recursion is safe here, because input nested more than DEPTH_MAX levels deep is rejected. */
/* NOLINTBEGIN(misc-no-recursion) */

#define DEPTH_MAX 50
#define BLANKS " \t\n\r\v\f"

struct scan {
	const char *flag, *text, *at;
	/* True if the value follows "@=", which means that file:// URLs must be loaded. */
	bool takes_files;
	unsigned depth;
	struct error *err;
};

static void append_blanks(const char *from, const char *to, struct bytes *out)
{
	for (; from < to; from++) {
		/*
		 * These spaces align the caret in a syntax error message. Skip UTF-8 continuation
		 * bytes, so that each character gets only one space.
		 */
		if (((unsigned char)*from & 0xc0U) != 0x80U)
			bytes_append_char(out, ' ');
	}
}

/* Appends the input text, with a caret under the position 'at'. */
static void append_position(const struct scan *scan, const char *at, struct bytes *out)
{
	const char *line = at, *end = at + strcspn(at, "\n");

	while (line > scan->text && line[-1] != '\n')
		line--;
	bytes_append(out, scan->text, (size_t)(end - scan->text));
	bytes_append_char(out, '\n');
	append_blanks(line, at, out);
	bytes_append_format(out, "^%s", end);
}

static int raise_expected(const struct scan *scan, const char *what, const char *received)
{
	struct bytes position = BYTES_INIT;
	int rc;

	append_position(scan, scan->at, &position);
	rc = error_raisef(scan->err, ERR_USAGE,
	    "Error parsing parameter '%s': Expected: '%s', received: '%s' for input:\n%s",
	    scan->flag, what, received, bytes_text(&position));
	bytes_done(&position);
	return rc;
}

static int raise_duplicate_key(const struct scan *scan, const char *key, const char *at)
{
	struct bytes position = BYTES_INIT;
	int rc;

	append_position(scan, at, &position);
	rc = error_raisef(scan->err, ERR_USAGE,
	    "Error parsing parameter '%s': Second instance of key \"%s\" encountered for "
	    "input:\n%s\n"
	    "This is often because there is a preceding \",\" instead of a space.",
	    scan->flag, key, bytes_text(&position));
	bytes_done(&position);
	return rc;
}

static void skip_blanks(struct scan *scan)
{
	scan->at += strspn(scan->at, BLANKS);
}

static int expect(struct scan *scan, char wanted)
{
	char what[2] = {wanted, '\0'}, received[8] = "EOF";

	if (*scan->at == wanted) {
		scan->at++;
		return 0;
	}
	if (*scan->at)
		(void)snprintf(received, sizeof(received), "%.*s",
		    (int)utf8_length(scan->at, strlen(scan->at)), scan->at);
	return raise_expected(scan, what, received);
}

static int expect_between_blanks(struct scan *scan, char wanted)
{
	int rc;

	skip_blanks(scan);
	rc = expect(scan, wanted);
	skip_blanks(scan);
	return rc;
}

/*
 * The characters that aren't allowed in an unquoted value. 'not_first' applies to the value's first
 * character, and 'not_after' applies to all later characters.
 */
struct plain {
	const char *not_first, *not_after;
};
static const struct plain first_plain = {BLANKS "\"',=[{", "\"',]}"};
static const struct plain second_plain = {BLANKS "\"',=[{", "\"',="};

static bool is_plain_character(const char *at, const char *excluded)
{
	unsigned char c = (unsigned char)*at;

	/*
	 * The AWS CLI accepts only characters in Unicode's Basic Multilingual Plane, so reject
	 * 4-byte UTF-8 sequences.
	 */
	return c != '\0' && c < 0xf0U && (c >= ' ' || strchr(BLANKS, c)) && !strchr(excluded, c);
}

/* Reads an unquoted value, which may be empty, and removes its trailing white space. */
static void read_plain(struct scan *scan, const struct plain *plain, struct bytes *value)
{
	const char *excluded = plain->not_first;

	for (;; excluded = plain->not_after) {
		if (scan->at[0] == '\\' && scan->at[1] == ',')
			scan->at++;
		else if (!is_plain_character(scan->at, excluded))
			break;
		bytes_append_char(value, *scan->at++);
	}
	while (value->len > 0 && strchr(BLANKS, value->data[value->len - 1]))
		value->data[--value->len] = '\0';
}

/*
 * Returns a pointer to the quote that closes a string. This is normally the first unescaped quote.
 * If every quote is escaped, the last one is used. Returns NULL if there is no quote.
 */
static const char *closing_quote(const char *at, char quote)
{
	const char *escaped = NULL;

	for (; *at && *at != quote; at++) {
		if (*at != '\\' || (at[1] != '\\' && at[1] != quote))
			continue;
		at++;
		if (*at == quote)
			escaped = at;
	}
	return *at ? at : escaped;
}

/* Appends 'from', removing the backslash before each occurrence of the character 'c'. */
static void append_unescaped(const char *from, size_t len, char c, struct bytes *out)
{
	for (size_t i = 0; i < len; i++) {
		if (from[i] == '\\' && i + 1 < len && from[i + 1] == c)
			i++;
		bytes_append_char(out, from[i]);
	}
}

static int read_quoted(struct scan *scan, struct bytes *value)
{
	char quote = *scan->at;
	const char *end = closing_quote(scan->at + 1, quote);
	struct bytes text = BYTES_INIT;

	if (!end)
		return raise_expected(
		    scan, quote == '"' ? "<double quoted>" : "<singled quoted>", "<none>");
	append_unescaped(scan->at + 1, (size_t)(end - scan->at - 1), quote, &text);
	append_unescaped(bytes_text(&text), text.len, '\\', value);
	value->failed = value->failed || text.failed;
	bytes_done(&text);
	scan->at = end + 1;
	return 0;
}

static int append_value(const struct scan *scan, const struct bytes *value, struct bytes *out)
{
	char *text = NULL;
	int rc;

	if (!scan->takes_files) {
		json_print_string(bytes_text(value), out);
		return 0;
	}
	rc = parameter_load(scan->flag, scan->flag, bytes_text(value), &text, scan->err);
	if (rc == 0)
		json_print_string(text, out);
	free(text);
	return rc;
}

/*
 * Reads a quoted or unquoted value, and appends it to 'out' as a JSON string. If 'is_required' is
 * true, a missing value is a syntax error.
 */
static int read_scalar(
    struct scan *scan, const struct plain *plain, bool is_required, struct bytes *out)
{
	struct bytes value = BYTES_INIT;
	const char *start = scan->at;
	int rc = 0;

	if (*scan->at == '"' || *scan->at == '\'')
		rc = read_quoted(scan, &value);
	else
		read_plain(scan, plain, &value);
	if (rc == 0 && is_required && scan->at == start)
		rc = raise_expected(scan, "<second>", "<none>");
	if (rc == 0)
		rc = append_value(scan, &value, out);
	out->failed = out->failed || value.failed;
	bytes_done(&value);
	return rc;
}

static bool read_key(struct scan *scan, char **key)
{
	size_t len = strspn(scan->at, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789-_.#/:");

	*key = strndup(scan->at, len);
	scan->at += len;
	return *key;
}

/* Reads the "=" or "@=" that follows a key. */
static int read_equals(struct scan *scan)
{
	const char *start = scan->at;

	skip_blanks(scan);
	scan->takes_files = *scan->at == '@';
	scan->at = scan->takes_files ? scan->at + 1 : start;
	return expect_between_blanks(scan, '=');
}

static int read_nested(struct scan *scan, struct bytes *out);

static int read_list(struct scan *scan, struct bytes *out)
{
	const char *comma = "";
	int rc = expect_between_blanks(scan, '[');

	bytes_append_char(out, '[');
	while (rc == 0 && *scan->at != ']') {
		bytes_append_text(out, comma);
		comma = ",";
		rc = read_nested(scan, out);
		skip_blanks(scan);
		if (rc == 0 && *scan->at != ']')
			rc = expect_between_blanks(scan, ',');
	}
	bytes_append_char(out, ']');
	return rc == 0 ? expect(scan, ']') : rc;
}

static int read_member(struct scan *scan, struct bytes *out)
{
	char *key;
	int rc;

	if (!read_key(scan, &key))
		return error_raise(scan->err, ERR_MEMORY);
	json_print_string(key, out);
	free(key);
	bytes_append_char(out, ':');
	rc = read_equals(scan);
	return rc == 0 ? read_nested(scan, out) : rc;
}

static int read_structure(struct scan *scan, struct bytes *out)
{
	const char *comma = "";
	int rc = expect_between_blanks(scan, '{');

	bytes_append_char(out, '{');
	while (rc == 0 && *scan->at != '}') {
		bytes_append_text(out, comma);
		comma = ",";
		rc = read_member(scan, out);
		skip_blanks(scan);
		if (rc == 0 && *scan->at != '}')
			rc = expect_between_blanks(scan, ',');
	}
	bytes_append_char(out, '}');
	return rc == 0 ? expect(scan, '}') : rc;
}

static int read_nested(struct scan *scan, struct bytes *out)
{
	int rc;

	if (*scan->at != '[' && *scan->at != '{')
		return read_scalar(scan, &first_plain, false, out);
	if (scan->depth == DEPTH_MAX)
		return raise_expected(scan, "<value>", "more than 50 levels of brackets");
	scan->depth++;
	rc = *scan->at == '[' ? read_list(scan, out) : read_structure(scan, out);
	scan->depth--;
	return rc;
}

/*
 * Reads the remaining elements of a list that has no brackets. Stops at the comma before the next
 * key=value pair.
 */
static int read_remaining_elements(struct scan *scan, size_t *count, struct bytes *out)
{
	for (;;) {
		size_t len = out->len;
		int rc = expect_between_blanks(scan, ',');

		bytes_append_char(out, ',');
		if (rc == 0)
			rc = read_scalar(scan, &second_plain, true, out);
		skip_blanks(scan);
		if (rc == 0 && *scan->at == '\0') {
			++*count;
			return 0;
		}
		if (rc != 0 && (rc != ERR_USAGE || *scan->at == '\0'))
			return rc;
		if (rc != 0 || *scan->at != ',') {
			error_clear(scan->err);
			while (*scan->at != ',')
				scan->at--;
			out->len = len;
			out->data[len] = '\0';
			return 0;
		}
		++*count;
	}
}

/*
 * Reads a value such as "b" or "b,c,d". The result is a JSON array if there are several elements or
 * if 'lists' is true.
 */
static int read_elements(struct scan *scan, bool lists, struct bytes *out)
{
	struct bytes elements = BYTES_INIT;
	size_t count = 1;
	int rc = read_scalar(scan, &first_plain, false, &elements);

	skip_blanks(scan);
	if (rc == 0 && *scan->at == ',')
		rc = read_remaining_elements(scan, &count, &elements);
	lists = lists || count > 1;
	bytes_append_format(
	    out, "%s%s%s", lists ? "[" : "", bytes_text(&elements), lists ? "]" : "");
	out->failed = out->failed || elements.failed;
	bytes_done(&elements);
	return rc;
}

static int read_values(struct scan *scan, bool lists, struct bytes *out)
{
	bool wrapped = lists && *scan->at == '{';
	int rc;

	if (*scan->at != '[' && *scan->at != '{')
		return read_elements(scan, lists, out);
	bytes_append_text(out, wrapped ? "[" : "");
	rc = read_nested(scan, out);
	bytes_append_text(out, wrapped ? "]" : "");
	return rc;
}

static int compare_keys(const void *a, const void *b)
{
	return strcmp(a, b);
}

/*
 * Reads one key=value pair. 'from' points to the end of the previous pair. 'keys' is a tsearch()
 * tree of the earlier keys, which is used to detect duplicates.
 */
static int read_pair(
    struct scan *scan, bool lists, const char *from, void **keys, struct bytes *out)
{
	char *key;
	int rc;

	if (!read_key(scan, &key))
		return error_raise(scan->err, ERR_MEMORY);
	json_print_string(key, out);
	bytes_append_char(out, ':');
	rc = read_equals(scan);
	if (rc == 0)
		rc = read_values(scan, lists, out);
	if (rc == 0 && tfind(key, keys, compare_keys))
		rc = raise_duplicate_key(scan, key, from + 1);
	if (rc == 0 && !tsearch(key, keys, compare_keys))
		rc = error_raise(scan->err, ERR_MEMORY);
	if (rc != 0)
		free(key);
	return rc;
}

int shorthand_read(
    const char *flag, const char *text, bool lists, struct bytes *out, struct error *err)
{
	struct scan scan = {.flag = flag, .text = text, .at = text, .err = err};
	void *keys = NULL;
	const char *end;
	int rc;

	bytes_append_char(out, '{');
	rc = read_pair(&scan, lists, text, &keys, out);
	while (rc == 0 && *scan.at) {
		end = scan.at;
		bytes_append_char(out, ',');
		rc = expect_between_blanks(&scan, ',');
		if (rc == 0)
			rc = read_pair(&scan, lists, end, &keys, out);
	}
	bytes_append_char(out, '}');
	tdestroy(keys, free);
	return rc;
}
/* NOLINTEND(misc-no-recursion) */
