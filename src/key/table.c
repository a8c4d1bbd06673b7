/*
 * Expands the tables in key-table.h into arrays, and provides lookup functions for them.
 *
 * This folder describes keys: their types, curves, attributes, and filters. It has no mutable
 * state, and it uses neither the database nor OpenSSL, so any thread can call it at any time.
 */
#include "localhsm/key-table.h"

#include <string.h>

static_assert(ATTR_COUNT < 64, "struct key_view has one bit for each attribute");

#define ROW(constant, ...) [constant] = {__VA_ARGS__},
#define CURVE_ROW(constant, name, alias, nid, bytes, strength, oid)                                \
	ROW(constant, name, alias, nid, bytes, strength, oid, sizeof(oid) - 1)
#define ATTRIBUTE_ROW(constant, value, name, kind, ...)                                            \
	ROW(constant, name, ATTRIBUTE_##kind, __VA_ARGS__)

const struct key_class_row key_class_rows[] = {
    [KEY_CLASS_SECRET] = {"secret-key", 4},
    [KEY_CLASS_PUBLIC] = {"public-key", 2},
    [KEY_CLASS_PRIVATE] = {"private-key", 3},
};
const struct key_type_row key_type_rows[] = {EACH_KEY_TYPE(ROW)};
const struct key_curve_row key_curve_rows[] = {{"", .oid = ""}, EACH_KEY_CURVE(CURVE_ROW)};
const struct mldsa_row mldsa_rows[] = {{"", .oid = ""}, EACH_MLDSA_ALGORITHM(ROW)};
const struct key_attribute_row key_attribute_rows[] = {EACH_KEY_ATTRIBUTE(ATTRIBUTE_ROW)};

const char *key_attribute_name(enum key_attribute attribute)
{
	return attribute < ATTR_COUNT ? key_attribute_rows[attribute].name : "";
}

enum key_attribute key_attribute_from_name(const char *name)
{
	enum key_attribute attribute = 0;

	while (attribute < ATTR_COUNT && strcmp(key_attribute_rows[attribute].name, name) != 0)
		attribute++;
	return attribute;
}

enum attribute_kind key_attribute_kind(enum key_attribute attribute)
{
	return key_attribute_rows[attribute].kind;
}

enum key_attribute key_attribute_from_pkcs11(uint64_t number)
{
	enum key_attribute attribute = 0;

	while (attribute < ATTR_COUNT && key_attribute_rows[attribute].pkcs11 != number)
		attribute++;
	return attribute;
}

bool key_class_from_pkcs11(uint64_t number, enum key_class *class)
{
	for (enum key_class i = 0; i < KEY_CLASSES; i++) {
		if (key_class_rows[i].pkcs11 == number) {
			*class = i;
			return true;
		}
	}
	return false;
}

bool key_type_from_pkcs11(uint64_t number, enum key_type *type)
{
	for (enum key_type i = 0; i < KEY_TYPES; i++) {
		if (key_type_rows[i].pkcs11 == number) {
			*type = i;
			return true;
		}
	}
	return false;
}

enum key_curve key_curve_from_nid(uint64_t nid)
{
	for (enum key_curve i = CURVE_NONE + 1; i < KEY_CURVES; i++) {
		if (key_curve_rows[i].nid == nid)
			return i;
	}
	return CURVE_NONE;
}

enum key_curve key_curve_from_oid(const void *der, size_t len)
{
	for (enum key_curve i = CURVE_NONE + 1; i < KEY_CURVES; i++) {
		if (key_curve_rows[i].oid_len == len &&
		    memcmp(key_curve_rows[i].oid, der, len) == 0)
			return i;
	}
	return CURVE_NONE;
}
