/* The numbers and names that Client SDK 3 has for attributes, classes, types and curves. */
#include "localhsm/sdk3-numbers.h"

#include <string.h>

#define KMU SDK3_LISTED_BY_KMU
#define SET SDK3_SET_BY_CMU

/* In the order of listAttributes. */
static const struct sdk3_attribute table[] = {
    {"CLASS", 0, ATTR_CLASS, KMU},
    {"TOKEN", 1, ATTR_TOKEN, KMU},
    {"PRIVATE", 2, ATTR_PRIVATE, KMU},
    {"LABEL", 3, ATTR_LABEL, KMU | SET},
    {"TRUSTED", 134, ATTR_TRUSTED, SET},
    {"KEY_TYPE", 256, ATTR_KEY_TYPE, KMU},
    {"ID", 258, ATTR_ID, KMU},
    {"SENSITIVE", 259, ATTR_SENSITIVE, KMU},
    {"ENCRYPT", 260, ATTR_ENCRYPT, KMU | SET},
    {"DECRYPT", 261, ATTR_DECRYPT, KMU | SET},
    {"WRAP", 262, ATTR_WRAP, KMU | SET},
    {"UNWRAP", 263, ATTR_UNWRAP, KMU | SET},
    {"SIGN", 264, ATTR_SIGN, KMU | SET},
    {"VERIFY", 266, ATTR_VERIFY, KMU | SET},
    {"DERIVE", 268, ATTR_DERIVE, SET},
    {"LOCAL", 355, ATTR_LOCAL, KMU},
    {"MODULUS", 288, ATTR_MODULUS, KMU},
    {"MODULUS_BITS", 289, ATTR_MODULUS_SIZE_BITS, KMU},
    {"PUBLIC_EXPONENT", 290, ATTR_PUBLIC_EXPONENT, KMU},
    {"VALUE_LEN", 353, ATTR_KEY_LENGTH_BYTES, KMU},
    {"EXTRACTABLE", 354, ATTR_EXTRACTABLE, KMU},
    {"NEVER_EXTRACTABLE", 356, ATTR_NEVER_EXTRACTABLE, 0},
    {"ALWAYS_SENSITIVE", 357, ATTR_ALWAYS_SENSITIVE, 0},
    {"DESTROYABLE", 370, ATTR_DESTROYABLE, SET},
    {"KCV", 371, ATTR_CHECK_VALUE, KMU},
    {"WRAP_WITH_TRUSTED", 528, ATTR_WRAP_WITH_TRUSTED, SET},
    {"WRAP_TEMPLATE", 1073742353, ATTR_WRAP_TEMPLATE, SET},
    {"UNWRAP_TEMPLATE", 1073742354, ATTR_UNWRAP_TEMPLATE, SET},
    {"ALL", SDK3_ATTRIBUTE_ALL, ATTR_COUNT, 0},
};

static const unsigned classes[] = {
    [KEY_CLASS_PUBLIC] = 2, [KEY_CLASS_PRIVATE] = 3, [KEY_CLASS_SECRET] = 4};
static const unsigned types[] = {[KEY_RSA] = 0,
    [KEY_DSA] = 1,
    [KEY_EC] = 3,
    [KEY_GENERIC_SECRET] = 16,
    [KEY_DES3] = 21,
    [KEY_AES] = 31,
    [KEY_ML_DSA] = 0x4a};
/* MODULUS_BITS of an EC key is OpenSSL's number for its curve. */
static const unsigned curves[] = {[CURVE_SECP224R1] = 713,
    [CURVE_SECP256R1] = 415,
    [CURVE_SECP384R1] = 715,
    [CURVE_SECP256K1] = 714,
    [CURVE_SECP521R1] = 716,
    [CURVE_ED25519] = 1087};

static size_t index_of(const unsigned *numbers, size_t count, uint64_t number)
{
	size_t i = 0;

	while (i < count && numbers[i] != number)
		i++;
	return i;
}

unsigned sdk3_class_number(enum key_class class)
{
	return classes[class];
}

unsigned sdk3_type_number(enum key_type type)
{
	return types[type];
}

bool sdk3_class_of(uint64_t number, enum key_class *class)
{
	size_t i = index_of(classes, ARRAY_LENGTH(classes), number);

	if (i < ARRAY_LENGTH(classes))
		*class = (enum key_class)i;
	return i < ARRAY_LENGTH(classes);
}

bool sdk3_type_of(uint64_t number, enum key_type *type)
{
	size_t i = index_of(types, ARRAY_LENGTH(types), number);

	if (i < ARRAY_LENGTH(types))
		*type = (enum key_type)i;
	return i < ARRAY_LENGTH(types);
}

const struct sdk3_attribute *sdk3_attribute_find(uint64_t number)
{
	for (size_t i = 0; i < ARRAY_LENGTH(table); i++) {
		if (table[i].number == number)
			return &table[i];
	}
	return NULL;
}

const struct sdk3_attribute *sdk3_attribute_by_name(const char *name)
{
	for (size_t i = 0; i < ARRAY_LENGTH(table); i++) {
		if (strcmp(table[i].name, name) == 0)
			return &table[i];
	}
	return NULL;
}

const struct sdk3_attribute *sdk3_attribute_at(size_t index)
{
	return index < ARRAY_LENGTH(table) ? &table[index] : NULL;
}

unsigned sdk3_curve_number(enum key_curve curve)
{
	return curves[curve];
}

enum key_curve sdk3_curve_of(uint64_t number)
{
	size_t i = index_of(curves, ARRAY_LENGTH(curves), number);

	return i < ARRAY_LENGTH(curves) ? (enum key_curve)i : CURVE_NONE;
}
