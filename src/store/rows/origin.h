/*
 * Stores a description of how a backup was created from HSMs that had different contents. The
 * control plane defines the format of the description.
 */
#ifndef LOCALHSM_STORE_ROWS_ORIGIN_H
#define LOCALHSM_STORE_ROWS_ORIGIN_H

#include "base/attributes.h"
#include "store/store.h"

MUST_CHECK int store_origin_put(
    struct store *store, int64_t partition, const char *text, struct error *err);
/*
 * Gets a backup's description as a string that the caller must free. Sets *text to NULL if there is
 * none.
 */
MUST_CHECK int store_origin_get(
    struct store *store, int64_t partition, char **text, struct error *err);
MUST_CHECK int store_origin_remove(struct store *store, int64_t partition, struct error *err);

#endif
