/*
 * This header declares functions for the wrap and unwrap templates of a wrapping key. The wrap
 * template restricts which keys can be wrapped. The unwrap template restricts the attributes of
 * unwrapped keys. Both are stored in the wrapping key in serialized form.
 */
#ifndef LOCALHSM_PARTITION_KEY_CONDITIONS_H
#define LOCALHSM_PARTITION_KEY_CONDITIONS_H

#include "base/attributes.h"
#include "partition/key/object.h"

/*
 * Serializes the conditions of a wrap or unwrap template, and appends them to 'out'. Fails only
 * with ERR_MEMORY.
 */
MUST_CHECK int key_conditions_write(
    const struct key_filter *conditions, struct bytes *out, struct error *err);
/*
 * Sets *matches if the key meets all serialized conditions. An empty template matches every key.
 * Returns ERR_ESTATE_ALTERED if the template is corrupt.
 */
MUST_CHECK int key_conditions_match(
    const struct bytes *conditions, const struct key_view *key, bool *matches, struct error *err);
/* Deserializes a template into a filter. Free the filter with key_filter_done(). */
MUST_CHECK int key_conditions_read(
    const struct bytes *conditions, struct key_filter *filter, struct error *err);
/*
 * Applies an unwrap template to a new key, whose length must be set if it is a secret key. The
 * template supplies a missing label, and any ID or Boolean attribute that isn't in 'given'. Returns
 * ERR_ATTRIBUTE_VALUE if a crypto user can't request such a value, and ERR_UNWRAP_TEMPLATE if the
 * resulting key doesn't match the template.
 */
MUST_CHECK int key_conditions_apply(const struct bytes *conditions,
    const struct attribute_list *given, struct key_object *key, struct error *err);

#endif
