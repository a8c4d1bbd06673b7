/* The values of shared key options. */
#include "commands/cloudhsm-cli/key/options.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/leniency.h"
#include "cli/args.h"

#include <string.h>

/* The spellings of runbooks beside the documented ones: AWS KMS writes SHA-256 for both options. */
#define ALIASES(...)                                                                               \
	(const char *const[])                                                                      \
	{                                                                                          \
		__VA_ARGS__, NULL                                                                  \
	}

/* In the order of enum hash_function. */
#define HASH_CHOICE(constant, number)                                                              \
	[constant] = {.value = "sha" number, .aliases = ALIASES("sha-" number)},
const struct option_choice hash_choices[HASH_CHOICES] = {EACH_HASH_FUNCTION(HASH_CHOICE)};

#define MGF_CHOICE(constant, number)                                                               \
	[constant] = {.value = "mgf1-sha" number,                                                  \
	    .aliases = ALIASES("mgf1-sha-" number, "sha" number, "sha-" number)},
const struct option_choice mgf_choices[HASH_CHOICES] = {EACH_HASH_FUNCTION(MGF_CHOICE)};

void option_quorum(const struct args *args, unsigned manage_option, unsigned use_option,
    struct key_template *template)
{
	template->has_quorum = args_has(args, manage_option);
	template->manage_quorum = (unsigned)args_number(args, manage_option, 0);
	template->use_quorum = (unsigned)args_number(args, use_option, 0);
}

/* Whether the text is 0x and whole bytes, or the estate is lenient. Its digits are valid. */
static bool takes_hex(const char *text)
{
	return (strncmp(text, "0x", 2) == 0 && strlen(text) % 2 == 0) || text[0] == '\0' ||
	       leniency_allows(LENIENCY_HEX_FORM);
}

static int refuse_hex(const char *text, const char *prefix, const char *name, struct error *err)
{
	return error_raisef(err, ERR_USAGE,
	    "invalid value '%s' for '%s%s': it must be 0x followed by two hexadecimal digits for "
	    "each byte",
	    text, prefix, name);
}

static int check_conditions(const struct key_filter *filter, struct error *err)
{
	for (size_t i = 0; i < filter->count; i++) {
		const struct key_condition *condition = &filter->conditions[i];

		if (condition->is_reference) {
			if (filter->count > 1 && !leniency_allows(LENIENCY_MIXED_FILTER))
				return error_raise(err, ERR_USAGE,
				    "invalid filter: key-reference must stand alone");
		} else if (key_attribute_kind(condition->attribute) == ATTRIBUTE_HEX &&
			   !takes_hex(condition->text)) {
			return refuse_hex(condition->text, "attr.",
			    key_attribute_name(condition->attribute), err);
		}
	}
	return 0;
}

int option_filter(
    const struct args *args, unsigned option, struct key_filter *filter, struct error *err)
{
	size_t count;
	const char *const *words = args_list(args, option, &count);
	int rc = key_filter_parse(words, count, filter, err);

	if (rc != 0)
		return rc;
	rc = check_conditions(filter, err);
	if (rc != 0)
		key_filter_done(filter);
	return rc;
}

int option_filter_check(const struct args *args, unsigned option, struct error *err)
{
	struct key_filter filter = KEY_FILTER_INIT;
	int rc = option_filter(args, option, &filter, err);

	key_filter_done(&filter);
	return rc;
}

int check_filter_option(const struct args *args, struct error *err)
{
	return option_filter_check(args, args_option(args, "filter"), err);
}

int option_parse_attributes(
    const char *const *words, size_t count, struct attribute_list *attributes, struct error *err)
{
	int rc = attribute_list_parse(words, count, attributes, err);

	for (size_t i = 0; rc == 0 && i < attributes->count; i++) {
		const struct attribute_value *value = &attributes->values[i];

		if (value->attribute == ATTR_ID && !takes_hex(value->text))
			rc = refuse_hex(value->text, "", "id", err);
	}
	return rc;
}

static int read_attributes(
    const struct args *args, unsigned option, struct attribute_list *attributes, struct error *err)
{
	size_t count;
	const char *const *words = args_list(args, option, &count);

	return option_parse_attributes(words, count, attributes, err);
}

/* Whether the value is the only one that such a key can have. The HSM refuses the other. */
static bool is_fixed(enum key_class class, const struct attribute_value *value)
{
	if (value->attribute == ATTR_SENSITIVE)
		return class == (value->flag ? KEY_CLASS_SECRET : KEY_CLASS_PUBLIC);
	if (value->attribute == ATTR_WRAP)
		return class == KEY_CLASS_PRIVATE && !value->flag;
	return value->attribute == ATTR_UNWRAP && class == KEY_CLASS_PUBLIC && !value->flag;
}

int option_attributes(const struct args *args, unsigned option, enum key_class class,
    struct attribute_list *attributes, struct error *err)
{
	int rc = read_attributes(args, option, attributes, err);

	for (size_t i = 0; rc == 0 && i < attributes->count; i++) {
		const struct attribute_value *value = &attributes->values[i];

		if (!is_fixed(class, value) || leniency_allows(LENIENCY_CLASS_ATTRIBUTE))
			continue;
		error_raise(
		    err, ERR_ATTRIBUTE_VALUE, key_attribute_name(value->attribute), value->text);
		rc = leniency_blame(LENIENCY_CLASS_ATTRIBUTE, err);
	}
	return rc;
}

int option_attributes_check(const struct args *args, unsigned option, struct error *err)
{
	struct attribute_list attributes = ATTRIBUTE_LIST_INIT;
	int rc = read_attributes(args, option, &attributes, err);

	attribute_list_done(&attributes);
	return rc;
}

int option_hashes(const struct args *args, unsigned hash_option, unsigned mgf_option,
    enum hash_function *hash, enum hash_function *mgf, struct error *err)
{
	*hash = (enum hash_function)args_choice(args, hash_option);
	*mgf = (enum hash_function)args_choice(args, mgf_option);
	return *hash == *mgf ? 0 : error_raise(err, ERR_WRAP_HASH);
}

int option_data(const struct args *args, unsigned data_option, unsigned path_option, size_t max,
    struct bytes *data, struct error *err)
{
	const char *text = args_text(args, data_option);

	if (!text)
		return file_read(args_text(args, path_option), max, data, err);
	if (!bytes_from_base64(data, text, strlen(text)))
		return error_raise(err, ERR_DATA_BASE64);
	if (strpbrk(text, " \t\n\v\f\r") && !leniency_allows(LENIENCY_BASE64_BLANKS)) {
		error_raise(err, ERR_DATA_BASE64);
		return leniency_blame(LENIENCY_BASE64_BLANKS, err);
	}
	return bytes_failed(data) ? error_raise(err, ERR_MEMORY) : 0;
}

int option_hex(const struct args *args, unsigned option, const char *name, struct bytes *data,
    struct error *err)
{
	const char *text = args_text(args, option);

	if (text && !takes_hex(text))
		return refuse_hex(text, "--", name, err);
	if (text && !bytes_from_hex(data, text, strlen(text)))
		return error_raise(err, ERR_INTERNAL, "a hexadecimal option was not validated");
	return bytes_failed(data) ? error_raise(err, ERR_MEMORY) : 0;
}
