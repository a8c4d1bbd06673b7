/* The `name=value` words of the --attributes family. */
#include "base/error.h"
#include "base/names.h"
#include "localhsm/key.h"

#include <stdlib.h>
#include <string.h>

static int unknown_attribute(const char *word, const char *name, struct error *err)
{
	static const char prefix[] = "attr.";
	const char *names[ATTR_COUNT];
	const char *near;

	for (size_t i = 0; i < ATTR_COUNT; i++)
		names[i] = key_attribute_rows[i].name;
	if (strncmp(name, prefix, strlen(prefix)) == 0)
		return error_raisef(err, ERR_USAGE,
		    "invalid attribute '%s': only filters use the '%s' prefix, so write '%s'", word,
		    prefix, word + strlen(prefix));
	near = names_nearest(name, names, ATTR_COUNT);
	if (near)
		return error_raisef(err, ERR_USAGE,
		    "invalid attribute '%s': there is no key attribute '%s'. Did you mean '%s'?",
		    word, name, near);
	return error_raisef(err, ERR_USAGE,
	    "invalid attribute '%s': there is no key attribute '%s'. See KEY ATTRIBUTES in "
	    "cloudhsm-cli(1)",
	    word, name);
}

static int parse_value(
    const char *word, const char *text, struct attribute_value *value, struct error *err)
{
	const char *name = key_attribute_name(value->attribute);

	switch (key_attribute_kind(value->attribute)) {
	case ATTRIBUTE_BOOL:
		if (strchr(text, ','))
			return error_raisef(err, ERR_USAGE,
			    "invalid attribute '%s': separate attributes with spaces, not commas",
			    word);
		value->flag = strcmp(text, "true") == 0;
		if (!value->flag && strcmp(text, "false") != 0)
			return error_raisef(err, ERR_USAGE,
			    "invalid attribute '%s': the value of %s must be true or false, not "
			    "'%s'",
			    word, name, text);
		break;
	case ATTRIBUTE_HEX:
		if (strncmp(text, "0x", 2) != 0 ||
		    !bytes_from_hex(&value->binary, text, strlen(text)))
			return error_raisef(err, ERR_USAGE,
			    "invalid attribute '%s': the value of %s must be hexadecimal bytes,"
			    " such as 0x01",
			    word, name);
		break;
	case ATTRIBUTE_TEXT:
	case ATTRIBUTE_NUMBER:
	case ATTRIBUTE_WORD:
		break;
	}
	value->text = strdup(text);
	return value->text ? 0 : error_raise(err, ERR_MEMORY);
}

static int parse_attribute(const char *word, struct attribute_value *value, struct error *err)
{
	const char *equals = strchr(word, '=');
	char *name;
	int rc = 0;

	if (!equals)
		return error_raisef(err, ERR_USAGE,
		    "invalid attribute '%s': it must have the form <name>=<value>", word);
	name = strndup(word, (size_t)(equals - word));
	if (!name)
		return error_raise(err, ERR_MEMORY);
	value->attribute = key_attribute_from_name(name);
	if (value->attribute == ATTR_COUNT)
		rc = unknown_attribute(word, name, err);
	free(name);
	return rc ? rc : parse_value(word, equals + 1, value, err);
}

static bool is_repeated(const struct attribute_list *list, size_t index)
{
	for (size_t i = 0; i < index; i++) {
		if (list->values[i].attribute == list->values[index].attribute)
			return true;
	}
	return false;
}

int attribute_list_parse(
    const char *const *words, size_t count, struct attribute_list *list, struct error *err)
{
	struct attribute_list parsed = ATTRIBUTE_LIST_INIT;
	int rc = 0;

	parsed.values = calloc(count ? count : 1, sizeof(*parsed.values));
	if (!parsed.values)
		return error_raise(err, ERR_MEMORY);
	parsed.count = count;
	for (size_t i = 0; !rc && i < count; i++) {
		rc = parse_attribute(words[i], &parsed.values[i], err);
		if (!rc && is_repeated(&parsed, i))
			rc = error_raisef(err, ERR_USAGE,
			    "attribute '%s' is specified more than once",
			    key_attribute_name(parsed.values[i].attribute));
	}
	if (rc)
		attribute_list_done(&parsed);
	else
		*list = parsed;
	return rc;
}

void attribute_list_done(struct attribute_list *list)
{
	for (size_t i = 0; i < list->count; i++) {
		free((void *)(uintptr_t)list->values[i].text);
		bytes_done(&list->values[i].binary);
	}
	free(list->values);
	*list = (struct attribute_list)ATTRIBUTE_LIST_INIT;
}
