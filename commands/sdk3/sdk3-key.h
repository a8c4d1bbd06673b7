/* Keys as both tools of Client SDK 3 show them. A handle is the key's reference, in decimal. */
#ifndef LOCALHSM_SDK3_KEY_H
#define LOCALHSM_SDK3_KEY_H

#include "attributes.h"
#include "key.h"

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
/* Appends the answer of listAttributes: a heading, and the attributes that have all of flags. */
void sdk3_attributes_list(unsigned flags, struct bytes *out);

struct sdk3_attribute_total {
	size_t count, size;
};
/*
 * Appends a line with the name and a line with the value, for one attribute or for all.
 * total may be NULL. ERR_ATTRIBUTE_ABSENT if the key has no such attribute.
 */
MUST_CHECK int sdk3_attribute_print(const struct key_view *key, uint64_t number, struct bytes *out,
    struct sdk3_attribute_total *total, struct error *err);

/* Appends the lines of getKeyInfo from "Owned by user" on. */
MUST_CHECK int sdk3_key_info(struct connection *connection, const struct key_view *key,
    struct bytes *out, struct error *err);

/* The numbers of PKCS #11 for classes and types. The last two are false for an unknown number. */
unsigned sdk3_class_number(enum key_class class);
unsigned sdk3_type_number(enum key_type type);
bool sdk3_class_of(uint64_t number, enum key_class *class);
bool sdk3_type_of(uint64_t number, enum key_type *type);

#endif
