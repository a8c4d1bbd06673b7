/*
 * Declares the key search functions for the PKCS #11 library. CloudHSM normally requires a key to
 * exist on two HSMs. Unlike key_find() and key_list_each(), these functions don't enforce that
 * requirement, so they work even if only one HSM is available. The requirement is checked later,
 * when the key is used.
 */
#ifndef LOCALHSM_KEY_SEARCH_H
#define LOCALHSM_KEY_SEARCH_H

#include "base/attributes.h"

#include <stddef.h>
#include <stdint.h>

struct connection;
struct error;
struct key_filter;
struct key_view;

/* Returns the handles of the matching keys in an array that the caller frees. */
MUST_CHECK int key_search(struct connection *connection, const struct key_filter *filter,
    uint64_t **handles, size_t *count, struct error *err);
/* Calls 'visit' for the first 'max_keys' matching keys. */
MUST_CHECK int key_search_each(struct connection *connection, const struct key_filter *filter,
    uint64_t max_keys, void (*visit)(void *context, const struct key_view *key), void *context,
    struct error *err);

#endif
