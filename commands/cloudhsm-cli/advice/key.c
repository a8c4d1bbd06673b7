/* Generates hints about the keys that a command's filters select. */
#include "commands/cloudhsm-cli/advice/advice.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/names.h"
#include "base/quoted.h"
#include "base/text.h"
#include "cli/args.h"
#include "commands/cloudhsm-cli/key/use.h"
#include "localhsm/client-trial.h"
#include "localhsm/client.h"
#include "localhsm/hsm-rules.h"

#include <stdio.h>

/* The maximum number of matching keys that a hint lists. */
#define LISTED_KEYS_MAX 3

/* The filter options, in the order in which commands look up their keys. */
static const char *const filter_options[] = {
    "payload-filter", "wrapping-filter", "key-filter", "filter"};

static bool read_filter(const struct args *args, const char *option, struct key_filter *filter)
{
	struct error ignored = ERROR_INIT;
	size_t count;
	const char *const *words = args_list(args, args_option(args, option), &count);

	return count > 0 && key_filter_parse(words, count, filter, &ignored) == 0;
}

bool named_key_find(struct connection *connection, const struct args *args, const char *option,
    struct named_key *key)
{
	struct key_filter filter = KEY_FILTER_INIT;
	struct error ignored = ERROR_INIT;
	const bool is_found = read_filter(args, option, &filter) &&
			      key_get(connection, &filter, &key->view, &ignored) == 0;

	key_filter_done(&filter);
	if (!is_found)
		return false;
	key->option = option;
	key_reference_text(key->view.reference, key->reference);
	if (key->view.label[0] != '\0')
		(void)snprintf(key->name, sizeof(key->name), "\"%s\"", key->view.label);
	else
		(void)snprintf(key->name, sizeof(key->name), "%s", key->reference);
	return true;
}

/* Returns a description of the key's type, such as "an RSA public key". */
static struct phrase describe(const struct key_view *key)
{
	static const char *const types[KEY_TYPES] = {[KEY_AES] = "an AES",
	    [KEY_DES3] = "a 3DES",
	    [KEY_GENERIC_SECRET] = "a generic secret",
	    [KEY_RSA] = "an RSA",
	    [KEY_EC] = "an EC",
	    [KEY_ML_DSA] = "an ML-DSA",
	    [KEY_DSA] = "a DSA"};
	static const char *const classes[KEY_CLASSES] = {[KEY_CLASS_SECRET] = "",
	    [KEY_CLASS_PUBLIC] = " public",
	    [KEY_CLASS_PRIVATE] = " private"};
	struct phrase phrase = {""};

	(void)snprintf(phrase.text, sizeof(phrase.text), "%s%s key",
	    key->curve == CURVE_ED25519 ? "an Ed25519" : types[key->type], classes[key->class]);
	return phrase;
}

/*
 * Calls 'visit' for each key that the user can see and that matches the filter, up to 'limit' keys.
 */
static void visit_keys(struct connection *connection, const struct key_filter *filter,
    uint64_t limit, void (*visit)(void *context, const struct key_view *key), void *context)
{
	const bool was_exposed = connection_expose_to_faults(connection, false);
	struct error ignored = ERROR_INIT;
	struct key_page page;

	(void)!key_list_each(connection, filter, 0, limit, visit, context, &page, &ignored);
	connection_expose_to_faults(connection, was_exposed);
}

static void visit_all_keys(struct connection *connection,
    void (*visit)(void *context, const struct key_view *key), void *context)
{
	static const struct key_filter every_key = KEY_FILTER_INIT;

	visit_keys(connection, &every_key, UINT32_MAX, visit, context);
}

/* The following code generates hints for a filter that matches no keys, or more than one key. */

struct label_search {
	const char *typed;
	char nearest[KEY_LABEL_SIZE];
};

static void compare_label(void *context, const struct key_view *key)
{
	struct label_search *search = context;
	const char *const labels[] = {key->label, search->nearest};

	if (key->label[0] != '\0' &&
	    names_nearest(search->typed, labels, search->nearest[0] != '\0' ? 2 : 1) == key->label)
		memcpy(search->nearest, key->label, sizeof(search->nearest));
}

static void advise_no_match(struct connection *connection, const struct key_filter *filter,
    const char *typed, struct error *err)
{
	const struct error cause = *err;
	struct label_search search = {NULL, ""};

	if (cause.hint[0] != '\0') {
		error_advise(err, "None of your keys matches %s. ", typed);
		error_add_hint_of(err, &cause);
		return;
	}
	for (size_t i = 0; i < filter->count; i++) {
		if (!filter->conditions[i].is_reference &&
		    filter->conditions[i].attribute == ATTR_LABEL)
			search.typed = filter->conditions[i].text;
	}
	if (search.typed)
		visit_all_keys(connection, compare_label, &search);
	if (search.typed && strcmp(search.nearest, search.typed) == 0)
		error_advise(err,
		    "None of your keys matches %s. A key has that label, but doesn't meet the "
		    "other conditions.",
		    typed);
	else if (search.nearest[0] != '\0')
		error_advise(err, "None of your keys matches %s. Did you mean the label \"%s\"?",
		    typed, search.nearest);
	else
		error_advise(err, "None of your keys matches %s.", typed);
	error_add_hint(err, " Run '{cli}key list{cluster}' to see your keys.");
}

struct matches {
	struct bytes list;
	size_t per_class[KEY_CLASSES];
};

static void append_match(void *context, const struct key_view *key)
{
	struct matches *matches = context;
	struct bytes *list = &matches->list;
	char reference[KEY_REFERENCE_SIZE];

	matches->per_class[key->class]++;
	bytes_append_format(list, "%skey-reference=%s (%s)", list->len > 0 ? ", " : "",
	    key_reference_text(key->reference, reference), describe(key).text);
}

static void advise_many_matches(struct connection *connection, const struct key_filter *filter,
    const char *typed, enum key_class wanted, struct error *err)
{
	const bool lists_all = err->number <= LISTED_KEYS_MAX;
	struct matches matches = {BYTES_INIT, {0}};
	bool is_class_enough;

	visit_keys(connection, filter, LISTED_KEYS_MAX, append_match, &matches);
	is_class_enough = lists_all && matches.per_class[wanted] == 1;
	error_advise(err, "%d keys match %s%s %s. Select one by its key reference%s%s.",
	    err->number, typed, lists_all ? ":" : ", including", bytes_text(&matches.list),
	    is_class_enough ? ", or add the condition attr.class=" : "",
	    is_class_enough ? key_class_rows[wanted].name : "");
	bytes_done(&matches.list);
}

static void advise_selection(
    struct connection *connection, const struct args *args, const char *option, struct error *err)
{
	struct key_filter filter = KEY_FILTER_INIT;
	const struct key_requirement *required = key_requirement_of(args_path(args), option);
	struct bytes typed = BYTES_INIT;
	size_t count;
	const char *const *words = args_list(args, args_option(args, option), &count);

	if (!read_filter(args, option, &filter))
		return;
	bytes_append_format(&typed, "--%s", option);
	for (size_t i = 0; i < count; i++)
		quoted_append_words(&typed, words[i]);
	if (err->number == 0)
		advise_no_match(connection, &filter, bytes_text(&typed), err);
	else
		advise_many_matches(connection, &filter, bytes_text(&typed),
		    required ? required->class : KEY_CLASS_PRIVATE, err);
	bytes_done(&typed);
	key_filter_done(&filter);
}

/* The following code generates hints for a command that was given the wrong type of key. */

struct pair_search {
	const struct key_view *key;
	char reference[KEY_REFERENCE_SIZE], label[KEY_LABEL_SIZE];
};

static bool are_equal(const struct bytes *a, const struct bytes *b)
{
	return a->len > 0 && a->len == b->len && memcmp(a->data, b->data, a->len) == 0;
}

static void compare_pair(void *context, const struct key_view *other)
{
	struct pair_search *search = context;
	const struct key_view *key = search->key;

	if (other->class != key->class && (are_equal(&key->modulus, &other->modulus) ||
					      are_equal(&key->ec_point, &other->ec_point))) {
		key_reference_text(other->reference, search->reference);
		memcpy(search->label, other->label, sizeof(search->label));
	}
}

/*
 * Returns the name of the mechanism that can use this type of key for 'purpose', or NULL if there
 * is none.
 */
static const char *mechanism_for(const struct key_view *key, enum key_attribute purpose)
{
	if (purpose == ATTR_WRAP || purpose == ATTR_UNWRAP) {
		if (key->type == KEY_RSA)
			return "rsa-aes";
		return key->type == KEY_AES ? "aes-zero-pad" : NULL;
	}
	if (key->type == KEY_EC)
		return key->curve == CURVE_ED25519 ? "ed25519" : "ecdsa";
	if (key->type == KEY_RSA)
		return "rsa-pkcs or rsa-pkcs-pss";
	return key->type == KEY_ML_DSA ? "ml-dsa" : NULL;
}

static void advise_type(struct connection *connection, const struct args *args,
    const struct named_key *key, struct error *err)
{
	const struct key_requirement *required = key_requirement_of(args_path(args), key->option);
	const char *wanted = required ? required->description : "a secret or private key";
	const char *mechanism = required ? mechanism_for(&key->view, required->attribute) : NULL;
	const bool is_other_type = required && !key_has_required_type(required, &key->view);
	struct pair_search pair = {&key->view, "", ""};
	struct bytes fix = BYTES_INIT;

	if (!required && key->view.type == KEY_ML_DSA) {
		error_advise(err,
		    "Key %s is an ML-DSA key. To copy it, replicate it to a cloned cluster.",
		    key->name);
		return;
	}
	if (!is_other_type)
		visit_all_keys(connection, compare_pair, &pair);
	if (pair.reference[0] != '\0')
		bytes_append_format(&fix,
		    "Select the other key of the pair, \"%s\", with --%s key-reference=%s.",
		    pair.label, key->option, pair.reference);
	else if (is_other_type && mechanism)
		bytes_append_format(
		    &fix, "Select another key, or use the %s mechanism.", mechanism);
	else
		bytes_append_text(&fix, "Select another key.");
	if (!required && pair.reference[0] == '\0')
		bytes_append_text(
		    &fix, " To export a public key, use key generate-file --encoding pem.");
	error_advise(err, "Key %s is %s, but --%s must select %s. %s", key->name,
	    describe(&key->view).text, key->option, wanted, bytes_text(&fix));
	bytes_done(&fix);
}

/* The following code generates hints for a key whose attributes don't allow the operation. */

static void advise_attribute(const struct connection *connection, const struct named_key *key,
    enum key_attribute attribute, struct error *err)
{
	const char *name = key_attribute_name(attribute);
	const bool is_owner = strcmp(key->view.owner, connection_username(connection)) == 0;

	if (!key_view_flag(&key->view, ATTR_MODIFIABLE))
		error_advise(err,
		    "Key %s has %s=false, which can't be changed because the key also has "
		    "modifiable=false.%s",
		    key->name, name, attribute == ATTR_DESTROYABLE ? "" : " Use another key.");
	else
		error_advise(err,
		    "Key %s has %s=false. To change that, %s%s%srun '{cli}key set-attribute "
		    "--filter key-reference=%s --name %s --value true{cluster}'.",
		    key->name, name, is_owner ? "" : "ask its owner, ",
		    is_owner ? "" : key->view.owner, is_owner ? "" : ", to ", key->reference, name);
}

static void advise_change(const struct args *args, const struct named_key *key, struct error *err)
{
	const char *name = args_text_by_name(args, "name");
	const enum key_attribute attribute = name ? key_attribute_from_name(name) : ATTR_COUNT;
	size_t count = 0;
	const char *const *values = args_list(args, args_option(args, "value"), &count);
	struct attribute_value value = {.attribute = attribute};
	const char *reason;

	if (attribute == ATTR_COUNT || count == 0)
		return;
	if (attribute == ATTR_TRUSTED) {
		error_advise(err,
		    "Only an admin can mark key %s as trusted. Ask an admin to do so.", key->name);
		return;
	}
	value.flag = strcmp(values[0], "true") == 0;
	if (key_attribute_rows[attribute].kind == ATTRIBUTE_BOOL &&
	    key_view_flag(&key->view, attribute) == value.flag) {
		error_advise(err, "Key %s already has %s=%s, so you don't need to change it.",
		    key->name, name, values[0]);
		return;
	}
	reason = key_class_refusal(key->view.class, &value);
	if (reason) {
		error_advise(err, "You can't set %s to this value on key %s, because %s.", name,
		    key->name, reason);
		return;
	}
	if (attribute == ATTR_EXTRACTABLE && value.flag)
		reason = "a nonextractable key can never be made extractable";
	else if (attribute == ATTR_WRAP_WITH_TRUSTED || attribute == ATTR_TOKEN)
		reason = "this attribute can only be changed from false to true";
	else if ((key_attribute_rows[attribute].traits & SET_BY_OWNER) == 0)
		reason = "this attribute is fixed when the key is created";
	else
		reason = "this HSM type doesn't allow it";
	error_advise(err,
	    "You can't set %s to this value on key %s, because %s. Create a new key if you need "
	    "different attributes.",
	    name, key->name, reason);
}

static void advise_session(const struct named_key *key, struct error *err)
{
	if (key_view_flag(&key->view, ATTR_MODIFIABLE))
		error_advise(err,
		    "Key %s is a session key. To convert it to a token key, run '{cli}key "
		    "set-attribute --filter key-reference=%s --name token --value true{cluster}'.",
		    key->name, key->reference);
	else
		error_advise(err,
		    "Key %s is a session key, and can't be converted to a token key because it has "
		    "modifiable=false. Create a new key without --session.",
		    key->name);
}

/* Adds a hint when a command fails to export, modify, or delete a key. */
static void advise_target(const struct connection *connection, const struct args *args,
    const struct named_key *key, struct error *err)
{
	const struct error general = *err;

	switch ((int)err->code) {
	case ERR_KEY_NOT_EXTRACTABLE:
		error_advise(err,
		    "Key %s has extractable=false, and that can't be changed. To copy the key, "
		    "replicate it to a cloned cluster. Otherwise, create a new key with "
		    "extractable=true.",
		    key->name);
		break;
	case ERR_KEY_NOT_DESTROYABLE:
		advise_attribute(connection, key, ATTR_DESTROYABLE, err);
		break;
	case ERR_KEY_NOT_MODIFIABLE:
		error_advise(err,
		    "Key %s has modifiable=false, so its attributes can never be changed. Create a "
		    "new key if you need different attributes.",
		    key->name);
		break;
	case ERR_ATTRIBUTE_VALUE:
		advise_change(args, key, err);
		break;
	case ERR_KEY_SESSION:
		advise_session(key, err);
		break;
	case ERR_SHARE_TWICE:
	case ERR_SHARE_NOT_SHARED:
		error_advise(err,
		    "Nothing was changed. To see who key %s is shared with, run '{cli}key list "
		    "--filter key-reference=%s --verbose{cluster}'.",
		    key->name, key->reference);
		break;
	default:
		error_advise(err, "Key %s is %s. ", key->name, describe(&key->view).text);
		error_add_hint_of(err, &general);
	}
}

static void advise_trusted(const struct named_key *key, struct error *err)
{
	const bool is_token = key_view_flag(&key->view, ATTR_TOKEN);

	if (is_token && key_view_flag(&key->view, ATTR_MODIFIABLE))
		error_advise(err,
		    "The payload key has wrap-with-trusted=true, but wrapping key %s is not "
		    "trusted. Use a trusted key, or ask an admin to run '{cli}key set-attribute "
		    "--filter key-reference=%s --name trusted --value true{cluster}'.",
		    key->name, key->reference);
	else
		error_advise(err,
		    "The payload key has wrap-with-trusted=true, but wrapping key %s is not "
		    "trusted. Use a trusted key. An admin can't mark this key as trusted, because "
		    "it %s.",
		    key->name, is_token ? "has modifiable=false" : "is a session key");
}

static bool is_about_target(enum error_code code)
{
	static const enum error_code codes[] = {ERR_KEY_NOT_EXTRACTABLE, ERR_KEY_NOT_DESTROYABLE,
	    ERR_KEY_NOT_MODIFIABLE, ERR_ATTRIBUTE_VALUE, ERR_KEY_SESSION, ERR_KEY_NO_PUBLIC,
	    ERR_SHARE_TWICE, ERR_SHARE_NOT_SHARED, ERR_SHARE_PUBLIC, ERR_WRAP_TOO_LARGE,
	    ERR_WRAP_LENGTH, ERR_WRAP_SHORT};

	for (size_t i = 0; i < ARRAY_LENGTH(codes); i++) {
		if (codes[i] == code)
			return true;
	}
	return false;
}

/*
 * Adds a hint if 'key' may have caused the error. Returns false if the error is unrelated to the
 * key.
 */
static bool advise_about_key(struct connection *connection, const struct args *args,
    const struct named_key *key, struct error *err)
{
	const struct key_requirement *required = key_requirement_of(args_path(args), key->option);

	/* 'required' marks a key that the command only uses, such as an unwrapping key. */
	if (is_about_target(err->code) && !required)
		advise_target(connection, args, key, err);
	else if (err->code == ERR_KEY_TYPE_MISMATCH && args_has_by_name(args, "encoding"))
		error_advise(err,
		    "Key %s is %s, which this encoding doesn't support. Select another key, or "
		    "change --encoding.",
		    key->name, describe(&key->view).text);
	else if (err->code == ERR_KEY_TYPE_MISMATCH &&
		 !key_suits_option(args_path(args), key->option, &key->view))
		advise_type(connection, args, key, err);
	else if (err->code == ERR_KEY_NOT_PERMITTED && required)
		advise_attribute(connection, key, required->attribute, err);
	else if (err->code == ERR_WRAP_TRUSTED && required)
		advise_trusted(key, err);
	else
		return false;
	return true;
}

void advise_about_keys(struct connection *connection, const struct args *args, struct error *err)
{
	bool is_explained = err->code != ERR_KEY_NOT_SINGLE && err->code != ERR_KEY_TYPE_MISMATCH &&
			    err->code != ERR_KEY_NOT_PERMITTED && err->code != ERR_WRAP_TRUSTED &&
			    !is_about_target(err->code);

	for (size_t i = 0; !is_explained && i < ARRAY_LENGTH(filter_options); i++) {
		struct named_key key;

		if (!args_has_by_name(args, filter_options[i]))
			continue;
		if (!named_key_find(connection, args, filter_options[i], &key)) {
			if (err->code == ERR_KEY_NOT_SINGLE)
				advise_selection(connection, args, filter_options[i], err);
			return;
		}
		is_explained = advise_about_key(connection, args, &key, err);
		key_view_done(&key.view);
	}
}
