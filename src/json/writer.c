/* Writing JSON as it comes: commas, line breaks, indent, escapes. */
#include "json/writer.h"

#include "base/bytes.h"
#include "base/time.h"
#include "base/utf8.h"
#include "json/builder.h"

#include <inttypes.h>
#include <string.h>

void json_writer_init(struct json_writer *writer, struct bytes *out, unsigned indent)
{
	*writer = (struct json_writer){.out = out, .indent = indent};
}

static void break_line(struct json_writer *writer)
{
	static const char blanks[] = "                                ";
	size_t left = (size_t)writer->depth * writer->indent;

	if (writer->indent == 0)
		return;
	bytes_append_char(writer->out, '\n');
	while (left > 0) {
		size_t n = left < sizeof(blanks) - 1 ? left : sizeof(blanks) - 1;

		bytes_append(writer->out, blanks, n);
		left -= n;
	}
}

/* Two-character escapes; NULL for a character that has none. */
static const char *short_escape(char c)
{
	switch (c) {
	case '"':
		return "\\\"";
	case '\\':
		return "\\\\";
	case '\b':
		return "\\b";
	case '\f':
		return "\\f";
	case '\n':
		return "\\n";
	case '\r':
		return "\\r";
	case '\t':
		return "\\t";
	default:
		return NULL;
	}
}

void json_print_escape(uint32_t code, struct bytes *out)
{
	if (code > 0xffff) {
		code -= 0x10000;
		bytes_append_format(out, "\\u%04" PRIx32, 0xd800 | code >> 10);
		code = 0xdc00 | (code & 0x3ff);
	}
	bytes_append_format(out, "\\u%04" PRIx32, code);
}

/*
 * Appends one character of text and tells how many bytes it took. Escapes read as the same text,
 * and a terminal that shows them obeys and hides nothing.
 */
static size_t append_character(struct bytes *out, const char *text, size_t len)
{
	size_t n = utf8_length(text, len);
	const char *escape = short_escape(*text);

	if (escape)
		bytes_append_text(out, escape);
	else if (n > 0 && utf8_is_unsafe(text, n))
		json_print_escape(utf8_code(text, n), out);
	else if (n == 0)
		bytes_append_text(out, "\xef\xbf\xbd");
	else
		bytes_append(out, text, n);
	return n > 0 ? n : 1;
}

/* How many characters at the beginning are written as they are: most of most texts. */
static size_t plain_length(const char *text, size_t len)
{
	size_t n = 0;

	while (n < len && text[n] >= ' ' && text[n] <= '~' && text[n] != '"' && text[n] != '\\')
		n++;
	return n;
}

static void append_string(struct bytes *out, const char *text, size_t len)
{
	bytes_append_char(out, '"');
	for (size_t i = 0; i < len;) {
		size_t plain = plain_length(text + i, len - i);

		bytes_append(out, text + i, plain);
		i += plain > 0 ? plain : append_character(out, text + i, len - i);
	}
	bytes_append_char(out, '"');
}

/* What stands before a value: the comma behind the one before, the line break, the name. */
static void start_element(struct json_writer *writer, const char *name)
{
	if (writer->depth > 0 && writer->depth <= JSON_WRITER_DEPTH) {
		bool *has_elements = &writer->has_elements[writer->depth - 1];

		if (*has_elements)
			bytes_append_char(writer->out, ',');
		*has_elements = true;
		break_line(writer);
	}
	if (name) {
		append_string(writer->out, name, strlen(name));
		bytes_append_text(writer->out, writer->indent > 0 ? ": " : ":");
	}
}

static void open_container(struct json_writer *writer, const char *name, char opener, char closer)
{
	start_element(writer, name);
	bytes_append_char(writer->out, opener);
	writer->depth++;
	/* Nothing of ours nests so deep; whoever does gets a failed buffer, not a wrong text. */
	if (writer->depth > JSON_WRITER_DEPTH) {
		writer->out->failed = true;
		return;
	}
	writer->has_elements[writer->depth - 1] = false;
	writer->closers[writer->depth - 1] = closer;
}

static void notify(const struct json_writer *writer, const char *name, char first)
{
	if (writer->observe)
		writer->observe(writer->observer, name, first);
}

void json_write_object(struct json_writer *writer, const char *name)
{
	notify(writer, name, '{');
	if (writer->out)
		open_container(writer, name, '{', '}');
	else
		builder_open(writer, name, JSON_OBJECT);
}

void json_write_array(struct json_writer *writer, const char *name)
{
	notify(writer, name, '[');
	if (writer->out)
		open_container(writer, name, '[', ']');
	else
		builder_open(writer, name, JSON_ARRAY);
}

void json_write_end(struct json_writer *writer)
{
	notify(writer, NULL, 0);
	if (writer->depth == 0)
		return;
	writer->depth--;
	if (writer->depth >= JSON_WRITER_DEPTH || !writer->out)
		return;
	if (writer->has_elements[writer->depth])
		break_line(writer);
	bytes_append_char(writer->out, writer->closers[writer->depth]);
}

void json_write_string(struct json_writer *writer, const char *name, const char *value, size_t len)
{
	notify(writer, name, '"');
	if (!writer->out) {
		builder_add_text(writer, name, value, len);
		return;
	}
	start_element(writer, name);
	append_string(writer->out, value, len);
}

void json_write_text(struct json_writer *writer, const char *name, const char *value)
{
	json_write_string(writer, name, value, strlen(value));
}

void json_write_optional(struct json_writer *writer, const char *name, const char *value)
{
	if (value && value[0] != '\0')
		json_write_text(writer, name, value);
}

void json_write_time(struct json_writer *writer, const char *name, int64_t time)
{
	char text[TIME_TEXT_SIZE];

	json_write_text(writer, name, time_format(time, TIME_RFC3339, text));
}

void json_write_bool(struct json_writer *writer, const char *name, bool value)
{
	json_write_raw(writer, name, value ? "true" : "false");
}

void json_write_raw(struct json_writer *writer, const char *name, const char *literal)
{
	notify(writer, name, literal[0]);
	if (!writer->out) {
		builder_add_literal(writer, name, literal);
		return;
	}
	start_element(writer, name);
	bytes_append_text(writer->out, literal);
}
