/*
 * What is read of a key. Which kinds of keys have an attribute is a word of letters: e and E for EC
 * private and public keys, r and R for RSA, m and M for ML-DSA, a AES, d 3DES, g generic secrets.
 */
#include "libraries/pkcs11/attribute.h"
#include "localhsm/key-numbers.h"

#include <string.h>

static const char every[] = "eErRmMsSadg";
/* Set by the HSM. */
static const char read_only[] = "-";

enum form {
	FORM_FLAG, /* of the key's view */
	FORM_TRUE,
	FORM_FALSE,
	FORM_CLASS,
	FORM_TYPE,
	FORM_LABEL,
	FORM_ID,
	FORM_CHECK_VALUE,
	FORM_PARAMETER_SET,
	FORM_MODULUS,
	FORM_MODULUS_BITS,
	FORM_PUBLIC_EXPONENT,
	FORM_CURVE,
	FORM_POINT,
	FORM_LENGTH,
	FORM_SECRET, /* nobody sees it */
};

/* In the order of enum making. */
#define GIVEN(generated, created, unwrapped, derived)                                              \
	{                                                                                          \
		generated, created, unwrapped, derived                                             \
	}
#define ALWAYS GIVEN(every, every, every, every)
#define NEVER GIVEN(read_only, read_only, read_only, read_only)
#define NOWHERE GIVEN("", "", "", "")

/* clang-format off */
static const struct {
	CK_ATTRIBUTE_TYPE type;
	const char *kinds;          /* that it is read of */
	const char *given[MAKINGS]; /* that it may be given for, when they are made */
	enum form form;
	enum key_attribute flag;
} attributes[] = {
    {CKA_CLASS, every, ALWAYS, FORM_CLASS, 0},
    {CKA_KEY_TYPE, every, ALWAYS, FORM_TYPE, 0},
    {CKA_LABEL, every, ALWAYS, FORM_LABEL, 0},
    {CKA_ID, every, ALWAYS, FORM_ID, 0},
    {CKA_LOCAL, every, NEVER, FORM_FLAG, ATTR_LOCAL},
    {CKA_TOKEN, every, ALWAYS, FORM_FLAG, ATTR_TOKEN},
    {CKA_PRIVATE, every, ALWAYS, FORM_TRUE, 0},
    {CKA_MODIFIABLE, every, ALWAYS, FORM_FLAG, ATTR_MODIFIABLE},
    {CKA_DESTROYABLE, every, ALWAYS, FORM_FLAG, ATTR_DESTROYABLE},
    /* pkcs11-tool asks that generic secrets encrypt, too: they get the flag, and never do. */
    {CKA_ENCRYPT, "Rad", GIVEN("ERadg", "Radg", "adg", "adg"), FORM_FLAG, ATTR_ENCRYPT},
    {CKA_DECRYPT, "rad", GIVEN("eradg", "radg", "radg", "adg"), FORM_FLAG, ATTR_DECRYPT},
    {CKA_SIGN, "ermadg", GIVEN("ermadg", "eradg", every, every), FORM_FLAG, ATTR_SIGN},
    {CKA_VERIFY, "ERMadg", GIVEN("ERMadg", "ERadg", "adg", every), FORM_FLAG, ATTR_VERIFY},
    {CKA_WRAP, "Rad", GIVEN("ERad", "Rad", "ad", "ad"), FORM_FLAG, ATTR_WRAP},
    {CKA_UNWRAP, "rad", GIVEN("erad", "rad", "rad", "ad"), FORM_FLAG, ATTR_UNWRAP},
    {CKA_DERIVE, "eErRadg", GIVEN("eErRadg", every, every, every), FORM_FLAG, ATTR_DERIVE},
    {CKA_SIGN_RECOVER, "r", NOWHERE, FORM_FALSE, 0},
    {CKA_VERIFY_RECOVER, "R", NOWHERE, FORM_FALSE, 0},
    {CKA_TRUSTED, "ERMadg", GIVEN("ERMad", "ERad", "", ""), FORM_FLAG, ATTR_TRUSTED},
    {CKA_WRAP_WITH_TRUSTED, "ermadg", GIVEN("ermadg", "eradg", "", ""), FORM_FLAG, ATTR_WRAP_WITH_TRUSTED},
    /* template-read.c reads them. */
    {CKA_WRAP_TEMPLATE, "ERad", GIVEN("ERad", "ERad", "", ""), FORM_SECRET, 0},
    {CKA_UNWRAP_TEMPLATE, "erad", GIVEN("erad", "erad", "", ""), FORM_SECRET, 0},
    {CKA_SENSITIVE, "ermadg", GIVEN("ermadg", "eradg", every, every), FORM_FLAG, ATTR_SENSITIVE},
    {CKA_EXTRACTABLE, "ermadg", GIVEN("ermadg", "eradg", every, every), FORM_FLAG, ATTR_EXTRACTABLE},
    {CKA_ALWAYS_SENSITIVE, every, NEVER, FORM_FLAG, ATTR_ALWAYS_SENSITIVE},
    {CKA_NEVER_EXTRACTABLE, "ermMadg", NEVER, FORM_FLAG, ATTR_NEVER_EXTRACTABLE},
    {CKA_CHECK_VALUE, "eErRad", NEVER, FORM_CHECK_VALUE, 0},
    {CKA_MODULUS, "rR", GIVEN("", "rR", "", ""), FORM_MODULUS, 0},
    {CKA_MODULUS_BITS, "R", GIVEN("R", "", "", ""), FORM_MODULUS_BITS, 0},
    {CKA_PUBLIC_EXPONENT, "rR", GIVEN("R", "rR", "", ""), FORM_PUBLIC_EXPONENT, 0},
    {CKA_EC_PARAMS, "eE", GIVEN("E", "eE", "", ""), FORM_CURVE, 0},
    {CKA_EC_POINT, "E", GIVEN("", "E", "", ""), FORM_POINT, 0},
    {CKA_VALUE_LEN, "ag", GIVEN("ag", "", NULL, "adg"), FORM_LENGTH, 0},
    {CKA_VALUE, "eadg", GIVEN("", "eadg", "", ""), FORM_SECRET, 0},
    {CKA_CLOUDHSM_PARAMETER_SET, "mM", GIVEN("mM", "", "", ""), FORM_PARAMETER_SET, 0},
    {CKA_PRIVATE_EXPONENT, "r", GIVEN("", "r", "", ""), FORM_SECRET, 0},
    {CKA_PRIME_1, "r", GIVEN("", "r", "", ""), FORM_SECRET, 0},
    {CKA_PRIME_2, "r", GIVEN("", "r", "", ""), FORM_SECRET, 0},
    {CKA_EXPONENT_1, "r", GIVEN("", "r", "", ""), FORM_SECRET, 0},
    {CKA_EXPONENT_2, "r", GIVEN("", "r", "", ""), FORM_SECRET, 0},
    {CKA_COEFFICIENT, "r", GIVEN("", "r", "", ""), FORM_SECRET, 0},
};
/* clang-format on */

char attribute_kind(enum key_type type, enum key_class class)
{
	static const char kinds[][2] = {
	    [KEY_AES] = "aa",
	    [KEY_DES3] = "dd",
	    [KEY_GENERIC_SECRET] = "gg",
	    [KEY_RSA] = "rR",
	    [KEY_EC] = "eE",
	    [KEY_ML_DSA] = "mM",
	    [KEY_DSA] = "sS", /* of Client SDK 3: they show what every key has */
	};

	return kinds[type][class == KEY_CLASS_PUBLIC];
}

static const CK_KEY_TYPE types[] = {
    [KEY_AES] = CKK_AES,
    [KEY_DES3] = CKK_DES3,
    [KEY_GENERIC_SECRET] = CKK_GENERIC_SECRET,
    [KEY_RSA] = CKK_RSA,
    [KEY_EC] = CKK_EC,
    [KEY_DSA] = CKK_DSA,
    /* PKCS #11 3.2's. */
    [KEY_ML_DSA] = 0x4a,
};

static const CK_OBJECT_CLASS classes[] = {
    [KEY_CLASS_SECRET] = CKO_SECRET_KEY,
    [KEY_CLASS_PUBLIC] = CKO_PUBLIC_KEY,
    [KEY_CLASS_PRIVATE] = CKO_PRIVATE_KEY,
};

static void append_number(struct bytes *value, CK_ULONG number)
{
	bytes_append(value, &number, sizeof(number));
}

static void append_flag(struct bytes *value, bool flag)
{
	bytes_append_u8(value, flag ? CK_TRUE : CK_FALSE);
}

/* For Ed25519 the real library gives the whole SubjectPublicKeyInfo (RFC 8410, 4). */
static void append_point(struct bytes *value, const struct key_view *key)
{
	static const unsigned char start[] = {
	    0x30, 0x2a, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x03, 0x21, 0x00};
	const struct bytes *point = &key->ec_point;

	if (key->curve == CURVE_ED25519 && point->len >= 32) {
		bytes_append(value, start, sizeof(start));
		bytes_append(value, point->data + point->len - 32, 32);
	} else {
		bytes_append(value, point->data, point->len);
	}
}

static CK_RV append(const struct key_view *key, size_t index, struct bytes *value)
{
	switch (attributes[index].form) {
	case FORM_FLAG:
		append_flag(value, key_view_flag(key, attributes[index].flag));
		break;
	case FORM_TRUE:
	case FORM_FALSE:
		append_flag(value, attributes[index].form == FORM_TRUE);
		break;
	case FORM_CLASS:
		append_number(value, classes[key->class]);
		break;
	case FORM_TYPE:
		append_number(value, types[key->type]);
		break;
	case FORM_LABEL:
		bytes_append_text(value, key->label);
		break;
	case FORM_ID:
		bytes_append(value, key->id, key->id_len);
		break;
	case FORM_CHECK_VALUE:
		bytes_append(value, key->check_value, key->has_check_value ? 3 : 0);
		break;
	case FORM_PARAMETER_SET:
		append_number(value, key->mldsa_algorithm);
		break;
	case FORM_MODULUS:
		bytes_append(value, key->modulus.data, key->modulus.len);
		break;
	case FORM_MODULUS_BITS:
		append_number(value, key->modulus_size_bits);
		break;
	case FORM_PUBLIC_EXPONENT:
		bytes_append(value, key->public_exponent.data, key->public_exponent.len);
		break;
	case FORM_CURVE:
		bytes_append(value, key_curve_oids[key->curve].data, key_curve_oids[key->curve].len);
		break;
	case FORM_POINT:
		append_point(value, key);
		break;
	case FORM_LENGTH:
		append_number(value, key->key_length_bytes);
		break;
	case FORM_SECRET:
		return CKR_ATTRIBUTE_SENSITIVE;
	}
	return bytes_failed(value) ? CKR_HOST_MEMORY : CKR_OK;
}

CK_RV attribute_read(const struct key_view *key, CK_ATTRIBUTE_TYPE type, struct bytes *value)
{
	for (size_t i = 0; i < ARRAY_LENGTH(attributes); i++) {
		if (attributes[i].type == type)
			return strchr(attributes[i].kinds, attribute_kind(key->type, key->class))
				   ? append(key, i, value)
				   : CKR_ATTRIBUTE_TYPE_INVALID;
	}
	return CKR_ATTRIBUTE_TYPE_INVALID;
}

CK_RV attribute_may_be_given(
    CK_ATTRIBUTE_TYPE type, enum making making, char kind, enum key_attribute *flag)
{
	for (size_t i = 0; i < ARRAY_LENGTH(attributes); i++) {
		const char *given;

		if (attributes[i].type != type)
			continue;
		*flag = attributes[i].form == FORM_FLAG ? attributes[i].flag : ATTR_COUNT;
		given = attributes[i].given[making];
		if (!given)
			return CKR_ATTRIBUTE_TYPE_INVALID;
		if (given == read_only)
			return CKR_ATTRIBUTE_READ_ONLY;
		return strchr(given, kind) ? CKR_OK : CKR_TEMPLATE_INCONSISTENT;
	}
	return CKR_ATTRIBUTE_TYPE_INVALID;
}

enum key_attribute attribute_flag(CK_ATTRIBUTE_TYPE type)
{
	for (size_t i = 0; i < ARRAY_LENGTH(attributes); i++) {
		if (attributes[i].type == type && attributes[i].form == FORM_FLAG)
			return attributes[i].flag;
	}
	return ATTR_COUNT;
}

CK_ATTRIBUTE_TYPE attribute_type_of_flag(enum key_attribute flag)
{
	for (size_t i = 0; i < ARRAY_LENGTH(attributes); i++) {
		if (attributes[i].form == FORM_FLAG && attributes[i].flag == flag)
			return attributes[i].type;
	}
	return CKA_VENDOR_DEFINED;
}

CK_KEY_TYPE attribute_key_type(enum key_type type)
{
	return types[type];
}

bool attribute_type_of(CK_KEY_TYPE given, enum key_type *type)
{
	for (size_t i = 0; i < ARRAY_LENGTH(types); i++) {
		if (types[i] == given) {
			*type = (enum key_type)i;
			return true;
		}
	}
	return false;
}

bool attribute_class_of(CK_OBJECT_CLASS given, enum key_class *class)
{
	for (size_t i = 0; i < ARRAY_LENGTH(classes); i++) {
		if (classes[i] == given) {
			*class = (enum key_class)i;
			return true;
		}
	}
	return false;
}

CK_OBJECT_CLASS attribute_class(enum key_class class)
{
	return classes[class];
}

bool attribute_curve(const void *params, size_t len, enum key_curve *curve)
{
	for (size_t i = CURVE_NONE + 1; i < KEY_CURVES; i++) {
		if (key_curve_oids[i].len == len && memcmp(key_curve_oids[i].data, params, len) == 0) {
			*curve = (enum key_curve)i;
			return true;
		}
	}
	return false;
}
