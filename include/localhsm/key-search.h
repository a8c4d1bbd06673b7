/*
 * Declares the key searches that the PKCS #11 library performs. Unlike key_find() and
 * key_list_each(), these searches succeed even if only one HSM is available. The rule that a key
 * must exist on two HSMs is enforced later, when the key is used.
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
