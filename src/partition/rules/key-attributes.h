/*
 * This header declares the rules for the values that key attributes can have, both when a key is
 * created and when it is modified.
 */
#ifndef LOCALHSM_PARTITION_RULES_KEY_ATTRIBUTES_H
#define LOCALHSM_PARTITION_RULES_KEY_ATTRIBUTES_H

#include "base/attributes.h"
#include "partition/key/object.h"
#include "partition/partition.h"

struct error;

/*
 * Returns the flags of a new key for which no attributes were specified. This includes computed
 * flags such as 'local' and 'always-sensitive'.
 */
uint64_t key_rules_default_flags(enum key_class class, enum key_origin origin, bool session);

/* Validates the requested attributes, and applies them to a new key. */
MUST_CHECK int key_rules_apply(struct key_object *key, enum key_origin origin,
    const struct attribute_list *list, struct error *err);

/*
 * Changes one attribute of an existing key. The user must be the key's owner, or an admin who is
 * setting the 'trusted' attribute. On failure, the key is unchanged. To set the 'token' attribute,
 * use partition_key_promote() instead.
 */
MUST_CHECK int key_rules_set(const struct partition *partition, enum user_role role,
    struct key_object *key, const struct attribute_value *value, struct error *err);

/* Sets the key's label. Fails with ERR_KEY_LABEL if the label is empty or too long. */
MUST_CHECK int key_rules_label(struct key_object *key, const char *label, struct error *err);

#endif
