/* The numbers and names that Client SDK 3 has for attributes, classes, types and curves. */
#ifndef LOCALHSM_SDK3_NUMBERS_H
#define LOCALHSM_SDK3_NUMBERS_H

#include "localhsm/key.h"

#define SDK3_ATTRIBUTE_ALL 512

enum sdk3_attribute_flag {
	SDK3_LISTED_BY_KMU = 1U << 0,
	SDK3_SET_BY_CMU = 1U << 1,
};

struct sdk3_attribute {
	const char *name; /* without OBJ_ATTR_ */
	uint32_t number;
	enum key_attribute attribute; /* ATTR_COUNT for SDK3_ATTRIBUTE_ALL */
	unsigned flags;
};

/* NULL for an unknown number. */
const struct sdk3_attribute *sdk3_attribute_find(uint64_t number);
const struct sdk3_attribute *sdk3_attribute_by_name(const char *name);
/* In the order of listAttributes; NULL after the last. */
const struct sdk3_attribute *sdk3_attribute_at(size_t index);

/* The numbers of PKCS #11 for classes and types. The last two are false for an unknown number. */
unsigned sdk3_class_number(enum key_class class);
unsigned sdk3_type_number(enum key_type type);
bool sdk3_class_of(uint64_t number, enum key_class *class);
bool sdk3_type_of(uint64_t number, enum key_type *type);

/* OpenSSL's numbers for curves. CURVE_NONE for an unknown number. */
unsigned sdk3_curve_number(enum key_curve curve);
enum key_curve sdk3_curve_of(uint64_t number);

#endif
