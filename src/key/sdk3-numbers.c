/* Maps key attributes to the names and numbers that Client SDK 3 uses. */
#include "localhsm/sdk3-numbers.h"

#include <string.h>

#define KMU SDK3_LISTED_BY_KMU
#define SET SDK3_SET_BY_CMU

#define NUMBER(constant, value, name, kind, pkcs11, traits) PKCS11_##constant = (pkcs11),
enum { EACH_KEY_ATTRIBUTE(NUMBER) };
#define AS_PKCS11(attribute) PKCS11_##attribute, (attribute)

/* The attributes are in the order in which the listAttributes command prints them. */
static const struct sdk3_attribute table[] = {
    {"CLASS", AS_PKCS11(ATTR_CLASS), KMU},
    {"TOKEN", AS_PKCS11(ATTR_TOKEN), KMU},
    {"PRIVATE", AS_PKCS11(ATTR_PRIVATE), KMU},
    {"LABEL", AS_PKCS11(ATTR_LABEL), KMU | SET},
    {"TRUSTED", AS_PKCS11(ATTR_TRUSTED), SET},
    {"KEY_TYPE", AS_PKCS11(ATTR_KEY_TYPE), KMU},
    {"ID", AS_PKCS11(ATTR_ID), KMU},
    {"SENSITIVE", AS_PKCS11(ATTR_SENSITIVE), KMU},
    {"ENCRYPT", AS_PKCS11(ATTR_ENCRYPT), KMU | SET},
    {"DECRYPT", AS_PKCS11(ATTR_DECRYPT), KMU | SET},
    {"WRAP", AS_PKCS11(ATTR_WRAP), KMU | SET},
    {"UNWRAP", AS_PKCS11(ATTR_UNWRAP), KMU | SET},
    {"SIGN", AS_PKCS11(ATTR_SIGN), KMU | SET},
    {"VERIFY", AS_PKCS11(ATTR_VERIFY), KMU | SET},
    {"DERIVE", AS_PKCS11(ATTR_DERIVE), SET},
    {"LOCAL", AS_PKCS11(ATTR_LOCAL), KMU},
    {"MODULUS", AS_PKCS11(ATTR_MODULUS), KMU},
    {"MODULUS_BITS", AS_PKCS11(ATTR_MODULUS_SIZE_BITS), KMU},
    {"PUBLIC_EXPONENT", AS_PKCS11(ATTR_PUBLIC_EXPONENT), KMU},
    {"VALUE_LEN", AS_PKCS11(ATTR_KEY_LENGTH_BYTES), KMU},
    {"EXTRACTABLE", AS_PKCS11(ATTR_EXTRACTABLE), KMU},
    {"NEVER_EXTRACTABLE", AS_PKCS11(ATTR_NEVER_EXTRACTABLE), 0},
    {"ALWAYS_SENSITIVE", AS_PKCS11(ATTR_ALWAYS_SENSITIVE), 0},
    {"DESTROYABLE", AS_PKCS11(ATTR_DESTROYABLE), SET},
    {"KCV", 371, ATTR_CHECK_VALUE, KMU},
    {"WRAP_WITH_TRUSTED", AS_PKCS11(ATTR_WRAP_WITH_TRUSTED), SET},
    {"WRAP_TEMPLATE", AS_PKCS11(ATTR_WRAP_TEMPLATE), SET},
    {"UNWRAP_TEMPLATE", AS_PKCS11(ATTR_UNWRAP_TEMPLATE), SET},
    {"ALL", SDK3_ATTRIBUTE_ALL, ATTR_COUNT, 0},
};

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
