/*
 * Parses the subset of YAML that the AWS CLI writes: block mappings, block sequences, and plain or
 * quoted scalars. A full YAML parser can't be used, because the documents are mixed with other
 * text.
 */
#include "lab/inventory-reader/text.h"

#include "base/utf8.h"
#include "json/json.h"

#include <ctype.h>
#include <stdlib.h>

#define DEPTH_MAX 16
#define KEY_MAX 64
/*
 * Limits the fields in a mapping, because each new field is compared with all earlier ones. No real
 * response has this many.
 */
#define MEMBERS_MAX 128

struct yaml_parser {
	const struct reader_lines *lines;
	size_t line;
	/* Current position in the line, or an empty string at the end of the input. */
	const char *at;
	bool no_memory;
	bool is_damaged;
};

static bool at_end(const struct yaml_parser *parser)
{
	return parser->line >= parser->lines->count;
}

static size_t column(const struct yaml_parser *parser)
{
	return at_end(parser) ? 0 : (size_t)(parser->at - parser->lines->items[parser->line]);
}

/* Advances to the next non-empty line. Returns the number of empty lines that it skipped. */
static size_t next_line(struct yaml_parser *parser)
{
	for (size_t empty = 0;; empty++) {
		parser->line++;
		parser->at =
		    at_end(parser) ? "" : reader_skip_blanks(parser->lines->items[parser->line]);
		if (*parser->at != '\0' || at_end(parser))
			return empty;
	}
}

/* Returns the length of the mapping key at the start of 'text', or 0 if there is no key. */
static size_t key_length(const char *text)
{
	size_t len = 0;

	while (isalnum((unsigned char)text[len]) || text[len] == '-' || text[len] == '_')
		len++;
	return len < KEY_MAX && text[len] == ':' && (text[len + 1] == ' ' || text[len + 1] == '\0')
		   ? len
		   : 0;
}

static bool is_item(const char *text)
{
	return starts_with(text, "- ");
}

/*
 * Decodes the escape sequence that starts at 'at', just after the backslash. Returns the position
 * after the sequence.
 */
static const char *unescape(const char *at, struct bytes *out)
{
	static const char letters[] = "abtnvfreN_LP";
	static const uint32_t codes[] = {7, 8, 9, 10, 11, 12, 13, 27, 0x85, 0xa0, 0x2028, 0x2029};
	const char *letter = strchr(letters, *at);
	size_t digits = strnlen(at + 1, *at == 'x' ? 2 : *at == 'u' ? 4 : *at == 'U' ? 8 : 0);
	char hex[9] = "", character[UTF8_LENGTH_MAX];
	uint32_t code;

	memcpy(hex, at + 1, digits);
	code = letter ? codes[letter - letters] : (uint32_t)strtoul(hex, NULL, 16);
	if (code > 0 && code <= 0x10ffff)
		bytes_append(out, character, utf8_write(code, character));
	else
		bytes_append_char(out, *at);
	return at + 1 + digits;
}

/* Continues a quoted scalar on the next line. Returns false if that line isn't indented. */
static bool fold(struct yaml_parser *parser, struct bytes *out)
{
	bool is_escaped = *parser->at == '\\';
	size_t empty = next_line(parser);

	if (empty == 0 && !is_escaped)
		bytes_append_char(out, ' ');
	for (size_t i = 0; i < empty; i++)
		bytes_append_char(out, '\n');
	return column(parser) > 0;
}

static bool read_quoted(struct yaml_parser *parser, struct bytes *out)
{
	const char quote = *parser->at++;

	for (;;) {
		const char *at = parser->at;
		bool is_escape = quote == '"' && *at == '\\';

		if (*at == '\0' || (is_escape && at[1] == '\0')) {
			if (!fold(parser, out))
				return false;
		} else if (is_escape) {
			parser->at = unescape(at + 1, out);
		} else if (*at != quote || starts_with(at, "''")) {
			bytes_append_char(out, *at);
			parser->at += *at == quote ? 2 : 1;
		} else {
			next_line(parser);
			return true;
		}
	}
}

static void read_plain(struct yaml_parser *parser, size_t indent, struct bytes *out)
{
	do {
		if (out->len > 0)
			bytes_append_char(out, ' ');
		bytes_append(out, parser->at, reader_trimmed_length(parser->at));
		next_line(parser);
	} while (column(parser) > indent && key_length(parser->at) == 0);
}

/*
 * Parses a scalar. 'indent' is the column of the mapping key or sequence dash that the scalar
 * belongs to.
 */
static struct json *read_scalar(struct yaml_parser *parser, size_t indent)
{
	bool is_plain = *parser->at != '"' && *parser->at != '\'';
	struct bytes text = BYTES_INIT;
	struct json *value;

	if (is_plain)
		read_plain(parser, indent, &text);
	else if (!read_quoted(parser, &text))
		parser->is_damaged = true;
	if (is_plain && strcmp(bytes_text(&text), "[]") == 0)
		value = json_new_array();
	else if (is_plain && strcmp(bytes_text(&text), "null") == 0)
		value = json_new_null();
	else
		value = bytes_failed(&text) ? NULL : json_new_string(bytes_text(&text));
	bytes_done(&text);
	return value;
}

/* NOLINTBEGIN(misc-no-recursion): DEPTH_MAX limits the depth */
static struct json *read_node(struct yaml_parser *parser, size_t indent, unsigned depth);

static struct json *read_sequence(struct yaml_parser *parser, unsigned depth)
{
	const size_t indent = column(parser);
	struct json *array = json_new_array();

	while (array && !parser->no_memory && column(parser) == indent && is_item(parser->at)) {
		parser->at = reader_skip_blanks(parser->at + 1);
		if (!json_append(array, read_node(parser, indent, depth + 1)))
			parser->no_memory = true;
	}
	return array;
}

static struct json *read_value(struct yaml_parser *parser, size_t indent, unsigned depth)
{
	if (*parser->at != '\0')
		return read_scalar(parser, indent);
	next_line(parser);
	if (column(parser) > indent || (column(parser) == indent && is_item(parser->at)))
		return read_node(parser, indent, depth + 1);
	return json_new_null();
}

static struct json *read_mapping(struct yaml_parser *parser, unsigned depth)
{
	const size_t indent = column(parser);
	struct json *object = json_new_object();

	for (size_t i = 0; object && i < MEMBERS_MAX && column(parser) == indent; i++) {
		size_t len = key_length(parser->at);
		char key[KEY_MAX] = "";

		memcpy(key, parser->at, len);
		/* A repeated key marks the start of the next document. */
		if (len == 0 || json_member(object, key))
			break;
		parser->at = reader_skip_blanks(parser->at + len + 1);
		if (!json_set(object, key, read_value(parser, indent, depth)))
			parser->no_memory = true;
	}
	return object;
}

static struct json *read_node(struct yaml_parser *parser, size_t indent, unsigned depth)
{
	if (depth < DEPTH_MAX && is_item(parser->at))
		return read_sequence(parser, depth);
	if (depth < DEPTH_MAX && key_length(parser->at) > 0)
		return read_mapping(parser, depth);
	return read_scalar(parser, indent);
}
/* NOLINTEND(misc-no-recursion) */

static void read_document(struct yaml_parser *parser, const struct reader_sink *sink)
{
	const size_t indent = column(parser);
	struct json *document;

	parser->is_damaged = false;
	document = read_node(parser, indent, 0);
	if (!document)
		parser->no_memory = true;
	else if (sink->value(sink->context, document) &&
		 (parser->is_damaged || column(parser) > indent))
		sink->finding(sink->context, FINDING_DAMAGED, parser->line);
	json_free(document);
}

void reader_scan_yaml(const struct reader_lines *lines, const struct reader_sink *sink)
{
	struct yaml_parser parser = {
	    lines, .at = lines->count > 0 ? reader_skip_blanks(lines->items[0]) : ""};

	while (!at_end(&parser) && !parser.no_memory) {
		if (key_length(is_item(parser.at) ? parser.at + 2 : parser.at) > 0)
			read_document(&parser, sink);
		else
			next_line(&parser);
	}
	if (parser.no_memory)
		sink->finding(sink->context, FINDING_NO_MEMORY, 0);
}
