/*
 * Writes the AWS CLI's --output yaml format, which is block style with sorted keys. Quoting and
 * line folding follow the rules of libyaml, which the AWS CLI uses.
 */
#include "cli/style/aws/render.h"

#include "base/bytes.h"
#include "base/utf8.h"
#include "json/json.h"

#include <regex.h>
#include <stdlib.h>
#include <string.h>

/* The recursion below is safe, because the JSON parser and the output schemas limit nesting. */
/* NOLINTBEGIN(misc-no-recursion) */

#define WIDTH 80
#define INDENT 2

/*
 * Matches strings that need quotes because YAML would otherwise parse them as another type, such as
 * a number.
 */
static const char other_types[] =
    "^(|true|True|TRUE|false|False|FALSE|~|null|Null|NULL|<<|=|!|&|\\*"
    "|[-+]?[0-9][0-9_]*\\.[0-9_]*([eE][-+]?[0-9]+)?|[-+]?[0-9][0-9_]*[eE][-+]?[0-9]+"
    "|[-+]?\\.[0-9_]+([eE][-+][0-9]+)?|[-+]?\\.(inf|Inf|INF)|\\.(nan|NaN|NAN)"
    "|[-+]?0b[01_]+|[-+]?0o[0-7_]+|[-+]?0x[0-9a-fA-F_]+|[0-9][0-9_]*|[-+][0-9_]+"
    "|[0-9]{4}-[0-9]{2}-[0-9]{2}|[0-9]{4}-[0-9][0-9]?-[0-9][0-9]?([Tt]|[ \t]+)[0-9][0-9]?"
    ":[0-9]{2}:[0-9]{2}(\\.[0-9]*)?([ \t]*(Z|[-+][0-9][0-9]?(:[0-9]{2})?))?)$";

struct yaml {
	struct bytes *out;
	size_t column;
	bool is_terminal;
	regex_t other_types;
};

enum quotes { NONE, SINGLE, DOUBLE };

/* One decoded UTF-8 character of a string. */
struct character {
	const char *at;
	size_t len;
	unsigned code;
};

static struct character character_at(const char *at)
{
	size_t len = utf8_length(at, strlen(at));

	len = len > 0 ? len : 1;
	return (struct character){at, len, utf8_code(at, len)};
}

static bool is_break(unsigned code)
{
	return code == '\n' || code == '\r' || code == 0x85 || code == 0x2028 || code == 0x2029;
}

static bool is_printable(const struct yaml *yaml, const struct character *c)
{
	unsigned code = c->code;

	if (yaml->is_terminal && code != '\n' && utf8_is_unsafe(c->at, c->len))
		return false;
	return code == '\n' || (code >= ' ' && code <= '~') ||
	       (code >= 0xa0 && code <= 0xffff && code != 0xfeff && code < 0xfffe);
}

static bool ends_word(const char *at)
{
	return *at == '\0' || *at == ' ' || *at == '\t' || is_break(character_at(at).code);
}

/* Returns true if the character at 'at' would have a special meaning in an unquoted YAML string. */
static bool is_indicator(const char *at, bool first, bool follows_space)
{
	if (first && (strchr(",[]{}&*!|>'\"%@`", *at) || (strchr("?-", *at) && ends_word(at + 1))))
		return true;
	return (*at == '#' && follows_space) || (*at == ':' && ends_word(at + 1));
}

static enum quotes quotes_of(const struct yaml *yaml, const char *text)
{
	bool blank = true, follows_break = false, has_indicator = false, breaks = false;
	size_t len = strlen(text);

	if (len == 0 || regexec(&yaml->other_types, text, 0, NULL, 0) == 0)
		return SINGLE;
	has_indicator = strncmp(text, "---", 3) == 0 || strncmp(text, "...", 3) == 0 ||
			*text == ' ' || text[len - 1] == ' ';
	for (const char *at = text; *at;) {
		struct character c = character_at(at);

		if (!is_printable(yaml, &c) ||
		    (is_break(c.code) && blank && !follows_break && at != text) ||
		    (*at == ' ' && follows_break))
			return DOUBLE;
		has_indicator = has_indicator || is_indicator(at, at == text, blank);
		breaks = breaks || is_break(c.code);
		follows_break = is_break(c.code);
		blank = follows_break || *at == ' ';
		at += c.len;
	}
	return has_indicator || breaks ? SINGLE : NONE;
}

static void put(struct yaml *yaml, const char *text, size_t len)
{
	bytes_append(yaml->out, text, len);
	yaml->column++;
}

static void put_text(struct yaml *yaml, const char *text)
{
	for (; *text; text++)
		put(yaml, text, 1);
}

static void new_line(struct yaml *yaml, size_t indent)
{
	if (yaml->out->len > 0)
		bytes_append_char(yaml->out, '\n');
	yaml->column = 0;
	while (yaml->column < indent)
		put(yaml, " ", 1);
}

/*
 * Returns true if a long line should be broken at the position 'at'. In a run of spaces, a break is
 * allowed only at the first space, so that no spaces are lost.
 */
static bool breaks_at(const struct yaml *yaml, const char *text, const char *at, bool folds)
{
	return folds && *at == ' ' && yaml->column > WIDTH && at != text && at[1] != '\0' &&
	       at[-1] != ' ';
}

/*
 * Writes the contents of an unquoted or single-quoted YAML string. In such strings, a newline must
 * be written as an empty line.
 */
static void put_plain(
    struct yaml *yaml, const char *text, enum quotes quotes, size_t indent, bool folds)
{
	bool follows_break = false;

	for (const char *at = text; *at;) {
		struct character c = character_at(at);

		if (is_break(c.code)) {
			if (!follows_break)
				bytes_append_char(yaml->out, '\n');
			bytes_append(yaml->out, at, c.len);
			yaml->column = 0;
			follows_break = true;
		} else if (breaks_at(yaml, text, at, folds) && at[1] != ' ') {
			new_line(yaml, indent);
		} else {
			while (follows_break && yaml->column < indent)
				put(yaml, " ", 1);
			follows_break = false;
			if (quotes == SINGLE && *at == '\'')
				put(yaml, "'", 1);
			put(yaml, at, c.len);
		}
		at += c.len;
	}
	while (follows_break && yaml->column < indent)
		put(yaml, " ", 1);
}

static void put_escaped(struct yaml *yaml, unsigned code)
{
	static const struct {
		unsigned code;
		char letter;
	} letters[] = {{0x07, 'a'}, {0x08, 'b'}, {0x09, 't'}, {0x0a, 'n'}, {0x0b, 'v'}, {0x0c, 'f'},
	    {0x0d, 'r'}, {0x1b, 'e'}, {'"', '"'}, {'\\', '\\'}, {0x85, 'N'}, {0x2028, 'L'},
	    {0x2029, 'P'}};
	struct bytes text = BYTES_INIT;

	for (size_t i = 0; i < ARRAY_LENGTH(letters) && text.len == 0; i++) {
		if (letters[i].code == code)
			bytes_append_format(&text, "\\%c", letters[i].letter);
	}
	if (text.len == 0)
		bytes_append_format(&text,
		    code <= 0xff     ? "\\x%02X"
		    : code <= 0xffff ? "\\u%04X"
				     : "\\U%08X",
		    code);
	put_text(yaml, bytes_text(&text));
	bytes_done(&text);
}

static void put_double(struct yaml *yaml, const char *text, size_t indent, bool folds)
{
	for (const char *at = text; *at;) {
		struct character c = character_at(at);

		if (!is_printable(yaml, &c) || is_break(c.code) || *at == '"' || *at == '\\') {
			put_escaped(yaml, c.code);
		} else if (breaks_at(yaml, text, at, folds)) {
			new_line(yaml, indent);
			if (at[1] == ' ')
				put(yaml, "\\", 1);
		} else {
			put(yaml, at, c.len);
		}
		at += c.len;
	}
}

/*
 * Writes a string, quoting it if necessary. If 'folds' is true, a long string continues on further
 * lines, which start at column 'indent'.
 */
static void put_string(struct yaml *yaml, const char *text, size_t indent, bool folds)
{
	enum quotes quotes = quotes_of(yaml, text);

	if (!folds && quotes == SINGLE && strchr(text, '\n'))
		quotes = DOUBLE;
	put_text(yaml, quotes == SINGLE ? "'" : quotes == DOUBLE ? "\"" : "");
	if (quotes == DOUBLE)
		put_double(yaml, text, indent, folds);
	else
		put_plain(yaml, text, quotes, indent, folds);
	put_text(yaml, quotes == SINGLE ? "'" : quotes == DOUBLE ? "\"" : "");
}

static bool is_nonempty_container(const struct json *value)
{
	return json_count(value) > 0 &&
	       (json_type_of(value) == JSON_ARRAY || json_type_of(value) == JSON_OBJECT);
}

static void put_value(struct yaml *yaml, const struct json *value, size_t indent, bool is_inline);

/*
 * Writes a list with its items at column 'indent'. If 'is_inline' is true, the first item continues
 * the current line.
 */
static void put_list(struct yaml *yaml, const struct json *array, size_t indent, bool is_inline)
{
	for (const struct json *at = json_first(array); at; at = json_next(at), is_inline = false) {
		if (!is_inline)
			new_line(yaml, indent);
		put_text(yaml, "- ");
		put_value(yaml, at, indent + INDENT, true);
	}
}

static int compare_members(const void *a, const void *b)
{
	const struct json *const *left = a, *const *right = b;

	return strcmp(json_name(*left), json_name(*right));
}

static void put_members(struct yaml *yaml, const struct json *object, size_t indent, bool is_inline)
{
	const struct json **members = calloc(json_count(object), sizeof(struct json *));
	size_t count = 0;

	yaml->out->failed = yaml->out->failed || !members;
	for (const struct json *at = json_first(object); at && members; at = json_next(at))
		members[count++] = at;
	if (members)
		qsort(members, count, sizeof(struct json *), compare_members);
	for (size_t i = 0; i < count; i++, is_inline = false) {
		bool is_list = json_type_of(members[i]) == JSON_ARRAY;

		if (!is_inline)
			new_line(yaml, indent);
		put_string(yaml, json_name(members[i]), indent, false);
		put_text(yaml, is_nonempty_container(members[i]) ? ":" : ": ");
		/*
		 * A list starts in the same column as its key. All other nested values are
		 * indented.
		 */
		put_value(yaml, members[i],
		    is_nonempty_container(members[i]) && is_list ? indent : indent + INDENT, false);
	}
	free(members);
}

static void put_value(struct yaml *yaml, const struct json *value, size_t indent, bool is_inline)
{
	struct bytes text = BYTES_INIT;

	if (is_nonempty_container(value) && json_type_of(value) == JSON_ARRAY) {
		put_list(yaml, value, indent, is_inline);
	} else if (is_nonempty_container(value)) {
		put_members(yaml, value, indent, is_inline);
	} else if (json_type_of(value) == JSON_STRING) {
		put_string(yaml, json_string(value), indent, true);
	} else {
		json_print(value, 0, &text);
		put_text(yaml, bytes_text(&text));
		bytes_done(&text);
	}
}

void render_aws_yaml(const struct json *value, bool is_terminal, struct bytes *out)
{
	struct yaml yaml = {.out = out, .is_terminal = is_terminal};
	struct bytes text = BYTES_INIT;

	/* The AWS CLI prints a top-level scalar as JSON, even in YAML mode. */
	if (json_type_of(value) != JSON_ARRAY && json_type_of(value) != JSON_OBJECT) {
		json_print(value, 0, out);
		bytes_append_char(out, '\n');
		return;
	}
	yaml.out = &text;
	if (regcomp(&yaml.other_types, other_types, REG_EXTENDED | REG_NOSUB) != 0) {
		out->failed = true;
		return;
	}
	put_value(&yaml, value, 0, true);
	regfree(&yaml.other_types);
	bytes_append(out, bytes_text(&text), text.len);
	bytes_append_char(out, '\n');
	out->failed = out->failed || text.failed;
	bytes_done(&text);
}
/* NOLINTEND(misc-no-recursion) */
