/*
 * Copies a request for logging, and removes any values that might be secrets. See redact.h for the
 * rules.
 */
#include "api/private.h"

#include "base/redact.h"
#include "base/text.h"
#include "json/json.h"

static enum value_kind kind_of(const struct api_shape *shape, const char *text, bool is_named)
{
	if (shape->words)
		return text_is_among(text, shape->words, SIZE_MAX) ? VALUE_CHECKED : VALUE_MISTYPED;
	return is_named ? VALUE_NAMED : VALUE_UNNAMED;
}

static bool is_recorded(const struct api_shape *shape, const struct json *value)
{
	return shape && shape->type == json_type_of(value) &&
	       (shape->flags & (API_SECRET | API_BLOB)) == 0;
}

/* The recursion depth is bounded by the JSON parser's nesting limit. */
/* NOLINTBEGIN(misc-no-recursion) */
static void withhold_texts(struct redaction *redaction, const struct json *value)
{
	if (json_string(value))
		redaction_withhold(redaction, json_string(value));
	for (const struct json *at = json_first(value); at; at = json_next(at))
		withhold_texts(redaction, at);
}

static void put_container(struct json_writer *writer, const char *container_name,
    const struct api_shape *parent, const struct json *container, struct redaction *redaction)
{
	bool is_structure = !parent->elements;

	if (parent->type == JSON_ARRAY)
		json_write_array(writer, container_name);
	else
		json_write_object(writer, container_name);
	for (const struct json *at = json_first(container); at; at = json_next(at)) {
		const char *name = parent->type == JSON_ARRAY ? NULL : json_name(at);
		const char *text = json_string(at);
		const struct api_shape *shape = api_member_shape(parent, json_name(at));

		if (name && !is_structure && !redaction_admit(redaction, VALUE_UNNAMED, name))
			withhold_texts(redaction, at);
		else if (!is_recorded(shape, at))
			continue;
		else if (shape->type == JSON_OBJECT || shape->type == JSON_ARRAY)
			put_container(writer, name, shape, at, redaction);
		else if (text &&
			 !redaction_admit(redaction, kind_of(shape, text, is_structure), text))
			json_write_text(writer, name, REDACTED);
		else
			json_write_value(writer, name, at);
	}
	json_write_end(writer);
}
/* NOLINTEND(misc-no-recursion) */

struct json *trail_input(const struct trail_call *call, struct redaction *redaction)
{
	struct json_writer writer;

	redaction->refusal = call->answer ? NULL : call->error;
	redaction->takes_secret = api_takes_secret(call->operation);
	json_writer_init_tree(&writer);
	put_container(&writer, NULL, &call->operation->input, call->input, redaction);
	return json_writer_take(&writer);
}
