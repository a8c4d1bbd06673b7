/*
 * Formats key attributes and key users for both Client SDK 3 tools. A key handle is the Client SDK
 * 5 key reference, written in decimal.
 */
#ifndef LOCALHSM_COMMANDS_SDK3_KEY_H
#define LOCALHSM_COMMANDS_SDK3_KEY_H

#include "base/attributes.h"
#include "localhsm/estate.h"
#include "localhsm/key.h"
#include "localhsm/sdk3-numbers.h"

/*
 * Appends the output of listAttributes. Includes only the attributes that have all bits in 'flags'.
 */
void sdk3_attributes_list(unsigned flags, struct bytes *out);

struct sdk3_attribute_total {
	size_t count, size;
};
/*
 * Appends an attribute's name and value on separate lines. If 'number' is SDK3_ATTRIBUTE_ALL,
 * appends all attributes. Stores their count and size in 'total' unless it is NULL. Returns
 * ERR_ATTRIBUTE_ABSENT if the key doesn't have the attribute.
 */
MUST_CHECK int sdk3_attribute_print(enum sdk3_dialect dialect, const struct key_view *key,
    uint64_t number, struct bytes *out, struct sdk3_attribute_total *total, struct error *err);

/* Appends the key's owner, shared users, and quorum value in the format of getKeyInfo. */
MUST_CHECK int sdk3_key_info(struct connection *connection, const struct key_view *key,
    struct bytes *out, struct error *err);

#endif
