/*
 * Templates of a wrapping key: what a key must be to be wrapped under it, and what keys are that it
 * unwraps. They stay in the key as bytes.
 */
#ifndef LOCALHSM_PARTITION_KEY_CONDITIONS_H
#define LOCALHSM_PARTITION_KEY_CONDITIONS_H

#include "base/attributes.h"
#include "partition/key/object.h"

#include <stdbool.h>

/* Appends them. ERR_MEMORY. */
MUST_CHECK int key_conditions_write(
    const struct key_filter *conditions, struct bytes *out, struct error *err);
/* No bytes are no conditions. ERR_ESTATE_ALTERED, ERR_MEMORY. */
MUST_CHECK int key_conditions_match(
    const struct bytes *conditions, const struct key_view *key, bool *matches, struct error *err);
/* As they were given, for key_filter_done. */
MUST_CHECK int key_conditions_read(
    const struct bytes *conditions, struct key_filter *filter, struct error *err);
/* Gives a new key what they say. ERR_UNWRAP_TEMPLATE where it was asked for otherwise, by given or
 * by its type. */
MUST_CHECK int key_conditions_apply(const struct bytes *conditions,
    const struct attribute_list *given, struct key_object *key, struct error *err);

#endif
