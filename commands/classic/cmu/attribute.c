/*
 * Parses and formats attributes for cmu. Attribute names are case-insensitive and omit the prefix
 * and underscores, so CKA_KEY_TYPE is written "keytype".
 */
#include "commands/classic/cmu/app.h"

#include "base/bytes.h"
#include "base/visible.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>
#include <strings.h>

#define NAME_SIZE 32
#define ALIASES(...) .aliases = ((const char *const[]){__VA_ARGS__, NULL})

const struct option_choice cmu_booleans[2] = {
    {"false", ALIASES("0", "f")}, {"true", ALIASES("1", "t")}};
const struct option_choice cmu_classes[5] = {
    {"data"}, {"certificate"}, {"public"}, {"private"}, {"secret"}};
const struct option_choice cmu_key_types[4] = {
    {"RSA"}, {"ECDSA", ALIASES("EC")}, {"AES"}, {"DES3"}};
static const uint32_t key_types[] = {LUNA_CKK_RSA, LUNA_CKK_EC, LUNA_CKK_AES, LUNA_CKK_DES3};

static const char *name_of(enum luna_attribute which, char name[NAME_SIZE])
{
	size_t len = 0;

	if (which == CMU_HANDLE)
		return "handle";
	for (const char *at = luna_attribute_name(which) + strlen("CKA_"); *at; at++) {
		if (*at != '_' && len + 1 < NAME_SIZE)
			name[len++] = (char)tolower((unsigned char)*at);
	}
	name[len] = '\0';
	return name;
}

static bool find_name(const char *word, size_t len, enum luna_attribute *which)
{
	for (*which = 0; *which <= CMU_HANDLE; (*which)++) {
		char buffer[NAME_SIZE];
		const char *name = name_of(*which, buffer);

		if (strlen(name) == len && strncasecmp(name, word, len) == 0)
			return true;
	}
	return false;
}

static int set_from_text(struct cmu_call *call, enum luna_attribute which, const char *text)
{
	struct bytes value = BYTES_INIT;
	char name[NAME_SIZE];

	if (luna_attribute_type(which) != LUNA_IS_BYTES)
		bytes_append_text(&value, text);
	else if (!bytes_from_hex(&value, text, strlen(text)))
		return error_raisef(
		    call->err, ERR_USAGE, "-%s requires a hexadecimal value", name_of(which, name));
	luna_set(&call->given, which, bytes_text(&value), value.len);
	call->given.failed = call->given.failed || bytes_failed(&value);
	bytes_done(&value);
	return 0;
}

int cmu_read_attributes(struct cmu_call *call, const struct command *command)
{
	int rc = 0;

	for (unsigned i = 0; i < command->n_options && rc == 0; i++) {
		const struct option_spec *option = &command->options[i];
		enum luna_attribute which;

		if (!args_has(call->args, i) ||
		    !find_name(option->name, strlen(option->name), &which))
			continue;
		if (option->choices == cmu_booleans)
			luna_set_flag(&call->given, which, args_choice(call->args, i) == 1);
		else if (option->choices == cmu_classes)
			luna_set_number(&call->given, which, (uint32_t)args_choice(call->args, i));
		else if (option->choices == cmu_key_types)
			luna_set_number(&call->given, which, key_types[args_choice(call->args, i)]);
		else if (option->type == OPTION_STRING)
			rc = set_from_text(call, which, args_text(call->args, i));
	}
	return rc;
}

int cmu_read_columns(const char *names, struct cmu_columns *columns, struct error *err)
{
	for (columns->count = 0; columns->count < ARRAY_LENGTH(columns->at);) {
		size_t len = strcspn(names, ",");

		if (!find_name(names, len, &columns->at[columns->count++]))
			return error_raisef(err, ERR_USAGE,
			    "'%.*s' is not an attribute: use names such as label,class,keyType",
			    (int)len, names);
		if (names[len] == '\0')
			return 0;
		names += len + 1;
	}
	return error_raisef(err, ERR_USAGE,
	    "too many attributes: the limit is %zu. List each attribute only once", columns->count);
}

static void format_number(enum luna_attribute which, uint32_t number, struct bytes *out)
{
	const char *word = NULL;

	if (which == LUNA_CKA_CLASS && number < ARRAY_LENGTH(cmu_classes))
		word = cmu_classes[number].value;
	for (size_t i = 0; which == LUNA_CKA_KEY_TYPE && i < ARRAY_LENGTH(key_types); i++) {
		if (key_types[i] == number)
			word = cmu_key_types[i].value;
	}
	if (word)
		bytes_append_text(out, word);
	else
		bytes_append_format(out, "%" PRIu32, number);
}

void cmu_format(uint64_t handle, const struct luna_template *object, enum luna_attribute which,
    struct bytes *out)
{
	char name[NAME_SIZE];

	bytes_append_format(out, "%s=", name_of(which, name));
	if (which == CMU_HANDLE)
		bytes_append_format(out, "%" PRIu64, handle);
	if (which == CMU_HANDLE || !luna_has(object, which))
		return;
	switch (luna_attribute_type(which)) {
	case LUNA_IS_FLAG:
		bytes_append_text(out, cmu_booleans[luna_flag(object, which)].value);
		break;
	case LUNA_IS_NUMBER:
		format_number(which, luna_number(object, which), out);
		break;
	case LUNA_IS_TEXT:
	case LUNA_IS_DATE:
		visible_append_line(out, luna_text(object, which));
		break;
	case LUNA_IS_BYTES:
		bytes_append_hex(out, object->values[which].data, object->values[which].len);
		break;
	}
}
