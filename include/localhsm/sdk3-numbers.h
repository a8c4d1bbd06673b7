/* The numbers and names that Client SDK 3 has for attributes. */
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

#endif
