/* This file serializes and evaluates the wrap and unwrap templates of wrapping keys. */
#include "partition/key/conditions.h"

#include "base/array.h"
#include "base/error.h"
#include "partition/rules/key-attributes.h"

#include <string.h>

int key_conditions_write(const struct key_filter *conditions, struct bytes *out, struct error *err)
{
	for (size_t i = 0; conditions && i < conditions->count; i++) {
		const struct key_condition *condition = &conditions->conditions[i];
		bool is_text = key_attribute_kind(condition->attribute) == ATTRIBUTE_TEXT;

		bytes_append_u32(out, (uint32_t)condition->attribute);
		bytes_append_u64(out, condition->number);
		bytes_append_blob(out,
		    is_text ? condition->text : (const char *)condition->binary.data,
		    is_text ? strlen(condition->text) : condition->binary.len);
	}
	return bytes_failed(out) ? error_raise(err, ERR_MEMORY) : 0;
}

/* Reads the next condition. The buffer 'text' must have KEY_LABEL_SIZE bytes. */
static int read_condition(
    struct bytes_reader *reader, struct key_condition *condition, char *text, struct error *err)
{
	const unsigned char *data;
	size_t len = 0;

	*condition = (struct key_condition){.text = text};
	condition->attribute = (enum key_attribute)bytes_read_u32(reader);
	condition->number = bytes_read_u64(reader);
	data = bytes_read_blob(reader, &len);
	if (reader->failed || condition->attribute >= ATTR_COUNT || len >= KEY_LABEL_SIZE)
		return error_raise(
		    err, ERR_ESTATE_ALTERED, "the template of a wrapping key is invalid");
	memcpy(text, len > 0 ? (const char *)data : "", len);
	text[len] = '\0';
	bytes_append(&condition->binary, text, len);
	return bytes_failed(&condition->binary) ? error_raise(err, ERR_MEMORY) : 0;
}

int key_conditions_match(
    const struct bytes *conditions, const struct key_view *key, bool *matches, struct error *err)
{
	struct bytes_reader reader;
	char text[KEY_LABEL_SIZE];
	int rc = 0;

	*matches = true;
	bytes_reader_init(&reader, conditions->data, conditions->len);
	while (rc == 0 && *matches && !bytes_reader_at_end(&reader)) {
		struct key_condition condition;
		const struct key_filter one = {&condition, 1};

		rc = read_condition(&reader, &condition, text, err);
		if (rc == 0)
			*matches = key_filter_matches(&one, key);
		bytes_done(&condition.binary);
	}
	return rc;
}

int key_conditions_read(
    const struct bytes *conditions, struct key_filter *filter, struct error *err)
{
	struct key_filter found = KEY_FILTER_INIT;
	struct bytes_reader reader;
	char text[KEY_LABEL_SIZE];
	int rc = 0;

	bytes_reader_init(&reader, conditions->data, conditions->len);
	while (rc == 0 && !bytes_reader_at_end(&reader)) {
		struct key_condition *grown =
		    array_grow(found.conditions, found.count, sizeof(*grown));

		if (!grown) {
			rc = error_raise(err, ERR_MEMORY);
			break;
		}
		found.conditions = grown;
		grown += found.count++;
		rc = read_condition(&reader, grown, text, err);
		grown->text = strdup(text);
		if (rc == 0 && !grown->text)
			rc = error_raise(err, ERR_MEMORY);
	}
	if (rc == 0)
		*filter = found;
	else
		key_filter_done(&found);
	return rc;
}

static bool is_given(const struct attribute_list *given, enum key_attribute attribute)
{
	for (size_t i = 0; given && i < given->count; i++) {
		if (given->values[i].attribute == attribute)
			return true;
	}
	return false;
}

/*
 * Sets a Boolean attribute of a new key, but only if the user could also have requested the value
 * directly. A key that is being shared can't become a session key.
 */
static int assign_flag(
    const struct key_condition *condition, struct key_object *key, struct error *err)
{
	struct attribute_value value = {
	    .attribute = condition->attribute, .flag = condition->number != 0};
	int rc;

	if (key_view_flag(&key->view, value.attribute) == value.flag)
		return 0;
	if (value.attribute == ATTR_TOKEN) {
		if (key->view.n_sharees == 0)
			key->view.flags ^= UINT64_C(1) << ATTR_TOKEN;
		return 0;
	}
	rc = key_rules_apply(key, KEY_UNWRAPPED, &(struct attribute_list){&value, 1}, err);
	if (rc != 0)
		error_advise(err,
		    "The unwrap template of the unwrapping key sets this attribute. Use "
		    "an unwrapping key whose template doesn't.");
	return rc;
}

/* Sets an attribute that the user omitted. A key's class, type, and length can't be set. */
static int assign(const struct key_condition *condition, struct key_object *key, struct error *err)
{
	if (condition->attribute == ATTR_LABEL && key->view.label[0] == '\0' &&
	    condition->text[0] != '\0')
		return key_rules_label(key, condition->text, err);
	if (condition->attribute == ATTR_ID && key->view.id_len == 0) {
		struct attribute_value id = {.attribute = ATTR_ID, .binary = condition->binary};

		return key_rules_apply(key, KEY_UNWRAPPED, &(struct attribute_list){&id, 1}, err);
	}
	if (key_attribute_kind(condition->attribute) == ATTRIBUTE_BOOL)
		return assign_flag(condition, key, err);
	return 0;
}

int key_conditions_apply(const struct bytes *conditions, const struct attribute_list *given,
    struct key_object *key, struct error *err)
{
	struct bytes_reader reader;
	char text[KEY_LABEL_SIZE];
	int rc = 0;

	bytes_reader_init(&reader, conditions->data, conditions->len);
	while (rc == 0 && !bytes_reader_at_end(&reader)) {
		struct key_condition condition;
		const struct key_filter one = {&condition, 1};

		rc = read_condition(&reader, &condition, text, err);
		if (rc == 0 && !is_given(given, condition.attribute))
			rc = assign(&condition, key, err);
		if (rc == 0 && !key_filter_matches(&one, &key->view))
			rc = error_raise(err, ERR_UNWRAP_TEMPLATE);
		bytes_done(&condition.binary);
	}
	return rc;
}
