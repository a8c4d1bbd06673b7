/*
 * Records how a backup was made when the cluster's HSMs were out of sync: by merging all of them,
 * or by copying one. The control plane defines the format of the record.
 */
#ifndef LOCALHSM_STORE_ROWS_ORIGIN_H
#define LOCALHSM_STORE_ROWS_ORIGIN_H

#include "base/attributes.h"
#include "store/store.h"

/* Saves the text that describes where a backup's contents came from, replacing any earlier text. */
MUST_CHECK int store_origin_put(
    struct store *store, int64_t partition, const char *text, struct error *err);
/*
 * Gets the record of which HSMs a backup was made from, as a string that the caller must free. Sets
 * *text to NULL if there is no record.
 */
MUST_CHECK int store_origin_get(
    struct store *store, int64_t partition, char **text, struct error *err);
MUST_CHECK int store_origin_remove(struct store *store, int64_t partition, struct error *err);

#endif
