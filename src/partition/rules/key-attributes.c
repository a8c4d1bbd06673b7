/*
 * Which attribute may have which value, at creation and afterwards: the traits of key-table.h, and
 * the few rules that depend on class, HSM type or the value before.
 */
#include "partition/rules/key-attributes.h"

#include "base/error.h"
#include "base/guess.h"
#include "base/leniency.h"
#include "base/utf8.h"
#include "partition/rules/policy.h"

#include <string.h>

#define FLAG(attribute) (UINT64_C(1) << (attribute))

static bool has_trait(enum key_attribute attribute, enum attribute_trait trait)
{
	return (key_attribute_rows[attribute].traits & trait) != 0;
}

uint64_t key_default_flags(enum key_class class)
{
	return key_rules_default_flags(class, KEY_GENERATED, false);
}

uint64_t key_rules_default_flags(enum key_class class, enum key_origin origin, bool session)
{
	uint64_t flags = 0;

	for (enum key_attribute i = 0; i < ATTR_COUNT; i++)
		flags |= has_trait(i, TRUE_BY_DEFAULT) ? FLAG(i) : 0;
	if (!session)
		flags |= FLAG(ATTR_TOKEN);
	if (origin == KEY_GENERATED)
		flags |= FLAG(ATTR_LOCAL);
	if (class == KEY_CLASS_SECRET)
		flags |= FLAG(ATTR_SIGN) | FLAG(ATTR_VERIFY);
	if (class != KEY_CLASS_PUBLIC)
		flags |= FLAG(ATTR_SENSITIVE);
	if (class != KEY_CLASS_PUBLIC && origin == KEY_GENERATED)
		flags |= FLAG(ATTR_ALWAYS_SENSITIVE);
	return flags;
}

bool key_attribute_is_given(enum key_attribute attribute)
{
	return has_trait(attribute, SET_AT_CREATION);
}

/* Which the service can set, in a syntax that it does not document. */
static bool is_template(const struct attribute_value *value)
{
	return value->attribute == ATTR_WRAP_TEMPLATE || value->attribute == ATTR_UNWRAP_TEMPLATE;
}

/* Libraries pass flags and ids without a text. */
static int refuse(const struct attribute_value *value, struct error *err)
{
	static const char *const flags[] = {"false", "true"};
	struct bytes shown = BYTES_INIT;
	int rc;

	if (value->attribute == ATTR_ID && !value->text) {
		bytes_append_text(&shown, "0x");
		bytes_append_hex(&shown, value->binary.data, value->binary.len);
	} else {
		bytes_append_text(&shown, value->text ? value->text : flags[value->flag]);
	}
	rc = error_raise(err, is_template(value) ? ERR_ATTRIBUTE_TEMPLATE : ERR_ATTRIBUTE_VALUE,
	    key_attribute_name(value->attribute), bytes_text(&shown));
	if (value->binary.len > KEY_ID_MAX)
		error_advise(err, "A key ID can be at most %d bytes long.", KEY_ID_MAX);
	bytes_done(&shown);
	return rc;
}

static void assign(struct key_object *key, enum key_attribute attribute, bool on)
{
	if (on)
		key->view.flags |= FLAG(attribute);
	else
		key->view.flags &= ~FLAG(attribute);
}

const char *key_class_refusal(enum key_class class, const struct attribute_value *value)
{
	if (value->attribute == ATTR_UNWRAP && value->flag && class == KEY_CLASS_PUBLIC)
		return "a public key cannot unwrap";
	if (value->attribute == ATTR_WRAP && value->flag && class == KEY_CLASS_PRIVATE)
		return "a private key cannot wrap";
	if (value->attribute == ATTR_SENSITIVE && !value->flag && class == KEY_CLASS_SECRET)
		return "a secret key is sensitive";
	if (value->attribute == ATTR_SENSITIVE && value->flag && class == KEY_CLASS_PUBLIC)
		return "a public key is not sensitive";
	return NULL;
}

static int assign_flag(
    struct key_object *key, const struct attribute_value *value, struct error *err)
{
	if (value->attribute == ATTR_DERIVE && value->flag && key->view.class == KEY_CLASS_PUBLIC &&
	    !leniency_allows(LENIENCY_PUBLIC_DERIVE)) {
		(void)refuse(value, err);
		(void)leniency_blame(LENIENCY_PUBLIC_DERIVE, err);
		return ERR_ATTRIBUTE_VALUE;
	}
	assign(key, value->attribute, value->flag);
	return 0;
}

static int assign_id(struct key_object *key, const struct attribute_value *value, struct error *err)
{
	if (value->binary.len > KEY_ID_MAX)
		return refuse(value, err);
	key->view.id_len = value->binary.len;
	if (value->binary.len)
		memcpy(key->view.id, value->binary.data, value->binary.len);
	return 0;
}

int key_rules_label(struct key_object *key, const char *label, struct error *err)
{
	size_t len = strlen(label), characters = utf8_count(label, len);

	if (characters < 1 || characters > KEY_LABEL_MAX || len >= sizeof(key->view.label))
		return error_raise(err, ERR_KEY_LABEL);
	memset(key->view.label, 0, sizeof(key->view.label));
	memcpy(key->view.label, label, len);
	return 0;
}

static int apply_one(struct key_object *key, const struct attribute_value *value, struct error *err)
{
	if (value->attribute == ATTR_TOKEN)
		return guess_holds(GUESS_TOKEN_ATTRIBUTE) ? error_raise(err, ERR_ATTRIBUTE_TOKEN) : 0;
	if (is_template(value) || !has_trait(value->attribute, SET_AT_CREATION) ||
	    key_class_refusal(key->view.class, value))
		return refuse(value, err);
	if (value->attribute == ATTR_ID)
		return assign_id(key, value, err);
	return assign_flag(key, value, err);
}

int key_rules_apply(struct key_object *key, enum key_origin origin,
    const struct attribute_list *list, struct error *err)
{
	bool has_secret = key->view.class != KEY_CLASS_PUBLIC;
	int rc = 0;

	for (size_t i = 0; rc == 0 && list && i < list->count; i++)
		rc = apply_one(key, &list->values[i], err);
	if (rc != 0)
		return rc;
	assign(key, ATTR_ALWAYS_SENSITIVE,
	    has_secret && origin == KEY_GENERATED && key_view_flag(&key->view, ATTR_SENSITIVE));
	assign(key, ATTR_NEVER_EXTRACTABLE,
	    has_secret && origin == KEY_GENERATED && !key_view_flag(&key->view, ATTR_EXTRACTABLE));
	return 0;
}

/* Some attributes change in one direction only, or only on newer HSMs. The value is another one
 * than the key has. */
static bool can_become(const struct partition_row *row, int64_t now, enum key_type type,
    const struct attribute_value *value)
{
	if (!has_trait(value->attribute, SET_BY_OWNER))
		return false;
	switch ((int)value->attribute) {
	case ATTR_MODIFIABLE:
		return !value->flag;
	case ATTR_EXTRACTABLE:
		return !value->flag && policy_allows(row, POLICY_SET_EXTRACTABLE, now);
	case ATTR_WRAP_WITH_TRUSTED:
		return value->flag;
	case ATTR_ID:
		return policy_allows(row, POLICY_SET_ID, now);
	case ATTR_DERIVE:
		return type != KEY_RSA || policy_allows(row, POLICY_SET_DERIVE_RSA, now);
	default:
		return true;
	}
}

bool key_attribute_can_become(
    enum hsm_type hsm, enum key_type type, const struct attribute_value *value)
{
	const struct partition_row row = {.type = hsm, .mode = CLUSTER_MODE_FIPS};

	return can_become(&row, POLICY_TODAY, type, value);
}

/* The HSM refuses extractable=false for a key that is not extractable, and takes
 * wrap-with-trusted=false for one that has it so. */
static bool change_is_allowed(const struct partition *partition, const struct key_object *key,
    const struct attribute_value *value)
{
	bool before = key_view_flag(&key->view, value->attribute);

	if (value->attribute == ATTR_EXTRACTABLE && !before)
		return false;
	if (value->attribute == ATTR_WRAP_WITH_TRUSTED && !before)
		return true;
	/* See key_attribute_background in the CloudHSM User Guide. */
	if (value->attribute == ATTR_WRAP_WITH_TRUSTED && !value->flag)
		return !guess_holds(GUESS_WRAP_WITH_TRUSTED_STAYS);
	return can_become(&partition->row, store_now(partition->store), key->view.type, value);
}

int key_rules_set(const struct partition *partition, enum user_role role, struct key_object *key,
    const struct attribute_value *value, struct error *err)
{
	bool by_admin = value->attribute == ATTR_TRUSTED && role == ROLE_ADMIN;

	if (!key_view_flag(&key->view, ATTR_MODIFIABLE))
		return error_raise(err, ERR_KEY_NOT_MODIFIABLE);
	if (is_template(value))
		return error_raise(err, ERR_NOT_SIMULATED,
		    value->attribute == ATTR_WRAP_TEMPLATE
			? "Setting the key attribute wrap-template"
			: "Setting the key attribute unwrap-template");
	if (!by_admin && (key_class_refusal(key->view.class, value) ||
			     !change_is_allowed(partition, key, value)))
		return refuse(value, err);
	if (by_admin && value->flag && key->view.type == KEY_RSA && !guess_holds(GUESS_TRUSTED_RSA))
		return refuse(value, err);
	if (value->attribute == ATTR_LABEL)
		return key_rules_label(key, value->text, err);
	if (value->attribute == ATTR_ID)
		return assign_id(key, value, err);
	return assign_flag(key, value, err);
}
