/*
 * Formats a key's attributes and users for key_mgmt_util and cloudhsm_mgmt_util. These tools
 * identify a key by its handle. In localhsm, the handle is the same number as the key reference
 * that cloudhsm-cli shows, but it is printed in decimal.
 */
#ifndef LOCALHSM_COMMANDS_SDK3_KEY_H
#define LOCALHSM_COMMANDS_SDK3_KEY_H

#include "base/attributes.h"
#include "localhsm/estate.h"
#include "localhsm/key.h"
#include "localhsm/sdk3-numbers.h"

/*
 * Appends the output of listAttributes to 'out'. Pass 0 in 'flags' to list all attributes, or
 * SDK3_LISTED_BY_KMU to list only those that key_mgmt_util shows.
 */
void sdk3_attributes_list(unsigned flags, struct bytes *out);

struct sdk3_attribute_total {
	size_t count, size;
};
/*
 * Appends the name and value of a key's attribute to 'out', on separate lines. If 'number' is
 * SDK3_ATTRIBUTE_ALL, appends all attributes. If 'total' is not NULL, it receives the number of
 * attributes and their total size. Returns ERR_ATTRIBUTE_ABSENT if the key doesn't have the
 * requested attribute.
 */
MUST_CHECK int sdk3_attribute_print(enum sdk3_dialect dialect, const struct key_view *key,
    uint64_t number, struct bytes *out, struct sdk3_attribute_total *total, struct error *err);

/*
 * Appends the output of getKeyInfo to 'out'. The output shows the key's owner, the users that the
 * key is shared with, and the number of required quorum approvals.
 */
MUST_CHECK int sdk3_key_info(struct connection *connection, const struct key_view *key,
    struct bytes *out, struct error *err);

#endif
