/* Converts JSON to events for libyaml, with which the AWS CLI also quotes and folds its output. */
#include "commands/localhsm/aws/yaml.h"

#include "base/bytes.h"
#include "base/visible.h"
#include "json/json.h"

#include <regex.h>
#include <stdlib.h>
#include <string.h>
#include <yaml.h>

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

struct writer {
	yaml_emitter_t emitter;
	yaml_event_t
	    event; /* The next event. yaml_emitter_emit() takes ownership of its contents. */
	regex_t other_types;
};

static bool emit(struct writer *writer)
{
	return yaml_emitter_emit(&writer->emitter, &writer->event);
}

static bool emit_scalar(struct writer *writer, const char *text, bool needs_quotes)
{
	return yaml_scalar_event_initialize(&writer->event, NULL, NULL, (const yaml_char_t *)text,
		   -1, !needs_quotes, true, YAML_PLAIN_SCALAR_STYLE) &&
	       emit(writer);
}

static bool emit_string(struct writer *writer, const char *text)
{
	return emit_scalar(writer, text, regexec(&writer->other_types, text, 0, NULL, 0) == 0);
}

/* The recursion below is safe, because the JSON parser and the output schemas limit nesting. */
/* NOLINTBEGIN(misc-no-recursion) */
static bool emit_value(struct writer *writer, const struct json *value);

static bool emit_array(struct writer *writer, const struct json *array)
{
	bool is_ok = yaml_sequence_start_event_initialize(
			 &writer->event, NULL, NULL, true, YAML_BLOCK_SEQUENCE_STYLE) &&
		     emit(writer);

	for (const struct json *at = json_first(array); at && is_ok; at = json_next(at))
		is_ok = emit_value(writer, at);
	return is_ok && yaml_sequence_end_event_initialize(&writer->event) && emit(writer);
}

static int compare_members(const void *a, const void *b)
{
	const struct json *const *left = a, *const *right = b;

	return strcmp(json_name(*left), json_name(*right));
}

static bool emit_object(struct writer *writer, const struct json *object)
{
	const struct json **members = calloc(json_count(object) + 1, sizeof(struct json *));
	size_t count = 0;
	bool is_ok;

	if (!members)
		return false;
	for (const struct json *at = json_first(object); at; at = json_next(at))
		members[count++] = at;
	qsort(members, count, sizeof(struct json *), compare_members);
	is_ok = yaml_mapping_start_event_initialize(
		    &writer->event, NULL, NULL, true, YAML_BLOCK_MAPPING_STYLE) &&
		emit(writer);
	for (size_t i = 0; i < count && is_ok; i++)
		is_ok =
		    emit_string(writer, json_name(members[i])) && emit_value(writer, members[i]);
	free(members);
	return is_ok && yaml_mapping_end_event_initialize(&writer->event) && emit(writer);
}

static bool emit_value(struct writer *writer, const struct json *value)
{
	struct bytes text = BYTES_INIT;
	bool is_ok;

	if (json_type_of(value) == JSON_ARRAY)
		return emit_array(writer, value);
	if (json_type_of(value) == JSON_OBJECT)
		return emit_object(writer, value);
	if (json_type_of(value) == JSON_STRING)
		return emit_string(writer, json_string(value));
	json_print(value, 0, &text);
	is_ok = !bytes_failed(&text) && emit_scalar(writer, bytes_text(&text), false);
	bytes_done(&text);
	return is_ok;
}
/* NOLINTEND(misc-no-recursion) */

static bool emit_document(struct writer *writer, const struct json *value)
{
	yaml_event_t *event = &writer->event;

	return yaml_stream_start_event_initialize(event, YAML_UTF8_ENCODING) && emit(writer) &&
	       yaml_document_start_event_initialize(event, NULL, NULL, NULL, true) &&
	       emit(writer) && emit_value(writer, value) &&
	       yaml_document_end_event_initialize(event, true) && emit(writer);
}

static int append_output(void *out, unsigned char *text, size_t len)
{
	bytes_append(out, text, len);
	return !bytes_failed(out);
}

/* If 'allows_unicode' is false, libyaml escapes every character that isn't printable ASCII. */
static void append_document(const struct json *value, bool allows_unicode, struct bytes *out)
{
	struct writer writer;

	if (regcomp(&writer.other_types, other_types, REG_EXTENDED | REG_NOSUB) != 0) {
		out->failed = true;
		return;
	}
	if (yaml_emitter_initialize(&writer.emitter)) {
		yaml_emitter_set_output(&writer.emitter, append_output, out);
		yaml_emitter_set_unicode(&writer.emitter, allows_unicode);
		if (!emit_document(&writer, value))
			out->failed = true;
		yaml_emitter_delete(&writer.emitter);
	} else {
		out->failed = true;
	}
	regfree(&writer.other_types);
}

static bool is_safe_on_terminal(const struct bytes *text)
{
	struct bytes escaped = BYTES_INIT;
	bool is_safe;

	visible_append(&escaped, VISIBLE_LINES, bytes_text(text), text->len);
	is_safe = !bytes_failed(&escaped) && escaped.len == text->len;
	bytes_done(&escaped);
	return is_safe;
}

void aws_print_yaml(const struct json *value, bool is_terminal, struct bytes *out)
{
	struct bytes text = BYTES_INIT;

	/* The AWS CLI prints a top-level scalar as JSON, even in YAML mode. */
	if (json_type_of(value) != JSON_ARRAY && json_type_of(value) != JSON_OBJECT) {
		json_print(value, 0, out);
		bytes_append_char(out, '\n');
		return;
	}
	append_document(value, true, &text);
	if (bytes_failed(&text))
		out->failed = true;
	else if (is_terminal && !is_safe_on_terminal(&text))
		append_document(value, false, out);
	else
		bytes_append(out, bytes_text(&text), text.len);
	bytes_done(&text);
}
