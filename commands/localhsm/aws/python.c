/* Formats JSON values and their types as Python prints them. */
#include "commands/localhsm/aws/python.h"

#include "base/bytes.h"
#include "base/sentence.h"
#include "json/json.h"

#include <ctype.h>
#include <string.h>

/* Recursion is safe here, because the JSON parser limits how deeply values can be nested. */
/* NOLINTBEGIN(misc-no-recursion) */

#define SHOWN_MAX 300 /* The maximum number of bytes of a value to print. */

bool python_is_int(const struct json *value)
{
	struct bytes text = BYTES_INIT;
	bool is_integer;

	json_print(value, 0, &text);
	is_integer = !strpbrk(bytes_text(&text), ".eE");
	bytes_done(&text);
	return is_integer;
}

const char *python_class(const struct json *value)
{
	switch (json_type_of(value)) {
	case JSON_NULL:
		return "<class 'NoneType'>";
	case JSON_BOOL:
		return "<class 'bool'>";
	case JSON_NUMBER:
		return python_is_int(value) ? "<class 'int'>" : "<class 'float'>";
	case JSON_STRING:
		return "<class 'str'>";
	case JSON_ARRAY:
		return "<class 'list'>";
	case JSON_OBJECT:
		break;
	}
	return "<class 'dict'>";
}

static void append_quoted(const char *text, struct bytes *out)
{
	char quote = strchr(text, '\'') && !strchr(text, '"') ? '"' : '\'';

	bytes_append_char(out, quote);
	for (; *text; text++) {
		if (*text == quote || *text == '\\')
			bytes_append_format(out, "\\%c", *text);
		else if (*text == '\n')
			bytes_append_text(out, "\\n");
		else if (*text == '\r')
			bytes_append_text(out, "\\r");
		else if (*text == '\t')
			bytes_append_text(out, "\\t");
		else if (iscntrl((unsigned char)*text))
			bytes_append_format(out, "\\x%02x", (unsigned char)*text);
		else
			bytes_append_char(out, *text);
	}
	bytes_append_char(out, quote);
}

static void append_repr(const struct json *value, struct bytes *out)
{
	enum json_type type = json_type_of(value);
	const char *comma = "";

	if (type == JSON_STRING) {
		append_quoted(json_string(value), out);
	} else if (type == JSON_NULL) {
		bytes_append_text(out, "None");
	} else if (type == JSON_BOOL) {
		bytes_append_text(out, json_bool(value) ? "True" : "False");
	} else if (type == JSON_NUMBER) {
		json_print(value, 0, out);
	} else {
		bytes_append_char(out, type == JSON_ARRAY ? '[' : '{');
		for (const struct json *at = json_first(value); at; at = json_next(at)) {
			bytes_append_text(out, comma);
			comma = ", ";
			if (type == JSON_OBJECT) {
				append_quoted(json_name(at), out);
				bytes_append_text(out, ": ");
			}
			append_repr(at, out);
		}
		bytes_append_char(out, type == JSON_ARRAY ? ']' : '}');
	}
}

void python_append(const struct json *value, struct bytes *out)
{
	struct bytes text = BYTES_INIT;
	char shown[SHOWN_MAX + 1];

	if (json_string(value))
		bytes_append_text(&text, json_string(value));
	else
		append_repr(value, &text);
	sentence_print(shown, sizeof(shown), "%s", bytes_text(&text));
	bytes_append_text(out, shown);
	bytes_done(&text);
}
/* NOLINTEND(misc-no-recursion) */
