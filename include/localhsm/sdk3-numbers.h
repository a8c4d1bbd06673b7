/* Maps key attributes to the numbers and names that Client SDK 3 uses for them. */
#ifndef LOCALHSM_SDK3_NUMBERS_H
#define LOCALHSM_SDK3_NUMBERS_H

#include "localhsm/key.h"

#define SDK3_ATTRIBUTE_ALL 512

enum sdk3_attribute_flag {
	/* The listAttributes command of key_mgmt_util shows the attribute. */
	SDK3_LISTED_BY_KMU = 1U << 0,
	/* The setAttribute command of cloudhsm_mgmt_util can change the attribute. */
	SDK3_SET_BY_CMU = 1U << 1,
};

struct sdk3_attribute {
	const char *name; /* The name without the "OBJ_ATTR_" prefix. */
	uint32_t number;
	/*
	 * localhsm's equivalent of this Client SDK 3 attribute. SDK3_ATTRIBUTE_ALL has no single
	 * equivalent, so its entry contains the placeholder ATTR_COUNT.
	 */
	enum key_attribute attribute;
	unsigned flags;
};

/* These functions look up an attribute by number or by name, and return NULL if it is unknown. */
const struct sdk3_attribute *sdk3_attribute_find(uint64_t number);
const struct sdk3_attribute *sdk3_attribute_by_name(const char *name);
/*
 * Returns the attribute at a position in the output of listAttributes, or NULL if 'index' is past
 * the end.
 */
const struct sdk3_attribute *sdk3_attribute_at(size_t index);

#endif
