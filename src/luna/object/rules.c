/*
 * Determines which attributes an object has, when they can be set, and how much storage the object
 * uses.
 */
#include "luna/object/object.h"

#include <assert.h>
#include <string.h>

#define DATE_LEN 8
#define VALUE_MAX 65536
/*
 * Bytes of storage overhead per object. With this value, a 2 MB HSM fits about 14,000 AES keys,
 * 1,200 RSA-2048 key pairs, or 4,000 to 6,000 EC key pairs.
 */
#define OBJECT_OVERHEAD 100

enum objects {
	OF_NONE = 0,
	OF_DATA = 1,
	OF_CERTIFICATE = 2,
	OF_SECRET = 4,
	OF_RSA_PUBLIC = 8,
	OF_RSA_PRIVATE = 16,
	OF_EC_PUBLIC = 32,
	OF_EC_PRIVATE = 64,
	OF_PUBLIC = OF_RSA_PUBLIC | OF_EC_PUBLIC,
	OF_PRIVATE = OF_RSA_PRIVATE | OF_EC_PRIVATE,
	OF_KEYS = OF_SECRET | OF_PUBLIC | OF_PRIVATE,
	OF_ALL = OF_DATA | OF_CERTIFICATE | OF_KEYS,
};

/* Specifies when a template can set an attribute. */
enum change {
	COMPUTED, /* Only the HSM sets the attribute. */
	/*
	 * The attribute is part of the object's value. It can be set when the object is imported,
	 * but not when the HSM generates the object. Only data objects allow it to be changed
	 * later.
	 */
	MATERIAL,
	/* The attribute can be set only on a new object, and is read-only afterward. */
	AT_CREATION,
	AT_COPY,  /* The attribute can be set only when the object is created or copied. */
	SET_ONCE, /* The attribute is absent until it is set, and can't be changed afterward. */
	ONLY_TO_TRUE,
	ONLY_TO_FALSE,
	/* The attribute is a key usage flag. A partition policy controls whether it can change. */
	KEY_USAGE,
	ANY_TIME,
};

static const struct {
	const char *name;
	enum luna_value_type value;
	unsigned objects;
	enum change change;
} rules[] = {
#define ATTRIBUTE(name, kind, objects, change) {#name, LUNA_IS_##kind, objects, change},
#include "localhsm/luna-attributes.def"
#undef ATTRIBUTE
};

const char *luna_attribute_name(enum luna_attribute attribute)
{
	return rules[attribute].name;
}

enum luna_value_type luna_attribute_type(enum luna_attribute attribute)
{
	return rules[attribute].value;
}

static unsigned kind_of(const struct luna_template *attributes)
{
	bool is_rsa = luna_number(attributes, LUNA_CKA_KEY_TYPE) == LUNA_CKK_RSA;

	switch (luna_number(attributes, LUNA_CKA_CLASS)) {
	case LUNA_CKO_DATA:
		return OF_DATA;
	case LUNA_CKO_CERTIFICATE:
		return OF_CERTIFICATE;
	case LUNA_CKO_PUBLIC_KEY:
		return is_rsa ? OF_RSA_PUBLIC : OF_EC_PUBLIC;
	case LUNA_CKO_PRIVATE_KEY:
		return is_rsa ? OF_RSA_PRIVATE : OF_EC_PRIVATE;
	default:
		return OF_SECRET;
	}
}

static bool applies(const struct luna_template *attributes, enum luna_attribute which)
{
	return (rules[which].objects & kind_of(attributes)) != 0;
}

static int refuse_type(enum luna_attribute which, struct error *err)
{
	return luna_refuse(err, LUNA_CKR_ATTRIBUTE_TYPE_INVALID, "the object has no %s attribute",
	    rules[which].name);
}

int luna_check_readable(
    const struct luna_template *attributes, enum luna_attribute which, struct error *err)
{
	if (luna_has(attributes, which))
		return 0;
	if (applies(attributes, which) && rules[which].change == MATERIAL)
		return luna_refuse(err, LUNA_CKR_ATTRIBUTE_SENSITIVE,
		    "the %s attribute of this key can't be read", rules[which].name);
	return refuse_type(which, err);
}

bool luna_is_fips(const struct luna_partition *partition)
{
	return !partition->appliance.policies[LUNA_ALLOW_NON_FIPS];
}

int luna_check_policy(const struct luna_partition *partition, enum luna_partition_policy policy,
    enum luna_code refusal, struct error *err)
{
	if (partition->policies[policy])
		return 0;
	return luna_refuse(err, refusal,
	    "policy %d is off for partition %s; run 'partition showPolicies' in lunash to see the "
	    "policies",
	    (int)policy, partition->name);
}

/*
 * Returns NULL if the value is valid for its type. Otherwise, returns a description of the expected
 * format.
 */
static const char *expected_format(enum luna_value_type kind, const struct secret *value)
{
	switch (kind) {
	case LUNA_IS_FLAG:
		return value->len == 1 && value->data[0] <= 1 ? NULL : "0 or 1";
	case LUNA_IS_NUMBER:
		return value->len == sizeof(uint32_t) ? NULL : "a number";
	case LUNA_IS_DATE:
		if (value->len == DATE_LEN && strspn(secret_text(value), "0123456789") == DATE_LEN)
			return NULL;
		return value->len == 0 ? NULL : "YYYYMMDD, or empty";
	case LUNA_IS_TEXT:
	case LUNA_IS_BYTES:
	default:
		return value->len <= VALUE_MAX ? NULL : "at most 64 KiB";
	}
}

static bool can_set(enum luna_step step, enum luna_attribute which, bool flag,
    const struct luna_template *attributes)
{
	enum change change = rules[which].change;

	if (step == LUNA_CREATING || step == LUNA_MAKING_KEY)
		return change != COMPUTED && (change != MATERIAL || step == LUNA_CREATING);
	if (change == AT_COPY)
		return step == LUNA_COPYING;
	if (!luna_flag(attributes, LUNA_CKA_MODIFIABLE))
		return false;
	switch (change) {
	case MATERIAL:
		return luna_is_class(attributes, LUNA_CKO_DATA);
	case SET_ONCE:
		return !luna_has(attributes, which);
	case ONLY_TO_TRUE:
		return flag;
	case ONLY_TO_FALSE:
		return !flag || luna_flag(attributes, which);
	case KEY_USAGE:
	case ANY_TIME:
		return true;
	case COMPUTED:
	case AT_CREATION:
	case AT_COPY:
	default:
		return false;
	}
}

static int check_attribute(enum luna_step step, const struct luna_template *template,
    enum luna_attribute which, const struct luna_template *attributes, struct error *err)
{
	const char *name = rules[which].name;
	const char *expected = expected_format(rules[which].value, &template->values[which]);

	if (!applies(attributes, which))
		return refuse_type(which, err);
	if (expected)
		return luna_refuse(
		    err, LUNA_CKR_ATTRIBUTE_VALUE_INVALID, "%s must be %s", name, expected);
	if (!can_set(step, which, luna_flag(template, which), attributes))
		return luna_refuse(err, LUNA_CKR_ATTRIBUTE_READ_ONLY,
		    "the %s attribute of this object can't be set to that value", name);
	if (rules[which].change == AT_CREATION && luna_has(attributes, which) &&
	    !secret_equal(&attributes->values[which], &template->values[which]))
		return luna_refuse(err, LUNA_CKR_TEMPLATE_INCONSISTENT,
		    "the value of %s conflicts with the key", name);
	return 0;
}

static void add_defaults(struct luna_template *attributes)
{
	for (enum luna_attribute i = 0; i < LUNA_ATTRIBUTES; i++) {
		if (luna_has(attributes, i) || !applies(attributes, i))
			continue;
		if (rules[i].value == LUNA_IS_FLAG)
			luna_set_flag(attributes, i,
			    i == LUNA_CKA_PRIVATE || i == LUNA_CKA_SENSITIVE ||
				i == LUNA_CKA_MODIFIABLE);
		else if (rules[i].change == ANY_TIME)
			luna_set_text(attributes, i, "");
		else if (i == LUNA_CKA_CERTIFICATE_TYPE)
			luna_set_number(attributes, i, 0); /* CKC_X_509 */
	}
}

static int count_purposes(const struct luna_template *key)
{
	return (luna_flag(key, LUNA_CKA_ENCRYPT) || luna_flag(key, LUNA_CKA_DECRYPT)) +
	       (luna_flag(key, LUNA_CKA_SIGN) || luna_flag(key, LUNA_CKA_VERIFY)) +
	       (luna_flag(key, LUNA_CKA_WRAP) || luna_flag(key, LUNA_CKA_UNWRAP)) +
	       luna_flag(key, LUNA_CKA_DERIVE);
}

int luna_apply_template(const struct luna_partition *partition, enum luna_step step,
    const struct luna_template *template, struct luna_template *attributes, struct error *err)
{
	bool sets_usage = false;
	int rc = template->failed ? error_raise(err, ERR_MEMORY) : 0;

	assert(luna_has(attributes, LUNA_CKA_CLASS));
	for (enum luna_attribute i = 0; rc == 0 && i < LUNA_ATTRIBUTES; i++) {
		if (!luna_has(template, i))
			continue;
		rc = check_attribute(step, template, i, attributes, err);
		sets_usage = sets_usage || rules[i].change == KEY_USAGE;
	}
	if (rc == 0 && sets_usage && (step == LUNA_COPYING || step == LUNA_SETTING))
		rc = luna_check_policy(
		    partition, LUNA_CHANGE_ATTRIBUTES, LUNA_CKR_ATTRIBUTE_READ_ONLY, err);
	if (rc != 0)
		return rc;
	luna_template_merge(attributes, template);
	add_defaults(attributes);
	if (attributes->failed)
		return error_raise(err, ERR_MEMORY);
	if (luna_is_sensitive(attributes) &&
	    !(luna_flag(attributes, LUNA_CKA_SENSITIVE) && luna_flag(attributes, LUNA_CKA_PRIVATE)))
		return luna_refuse(err, LUNA_CKR_ATTRIBUTE_VALUE_INVALID,
		    "CKA_SENSITIVE and CKA_PRIVATE must be true for secret and private keys");
	if (sets_usage && count_purposes(attributes) > 1)
		return luna_check_policy(
		    partition, LUNA_MULTIPURPOSE_KEYS, LUNA_CKR_TEMPLATE_INCONSISTENT, err);
	return 0;
}

uint64_t luna_storage_size(const struct luna_object *object)
{
	uint64_t size = OBJECT_OVERHEAD;

	for (enum luna_attribute i = 0; i < LUNA_ATTRIBUTES; i++) {
		if (rules[i].change == ANY_TIME || i == LUNA_CKA_VALUE)
			size += object->attributes.values[i].len;
	}
	/*
	 * For an EC private key, count only the private scalar. Estimate its size as half the size
	 * of the public key.
	 */
	if (kind_of(&object->attributes) == OF_EC_PRIVATE)
		return size + object->spki.len / 2;
	return size + (object->material.len > 0 ? object->material.len : object->spki.len);
}
