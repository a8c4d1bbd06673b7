/*
 * Stores records of key activity: when keys are saved, exported, or used for wrapping. Activity is
 * recorded only while the journal is enabled. The store treats each record as an opaque blob.
 */
#ifndef LOCALHSM_STORE_ROWS_TRACE_H
#define LOCALHSM_STORE_ROWS_TRACE_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "store/store.h"

/* Starts recording key activity, and deletes any earlier records. */
MUST_CHECK int store_trace_begin(struct store *store, struct error *err);
/* Stops recording key activity, but keeps the existing records. */
MUST_CHECK int store_trace_end(struct store *store, struct error *err);
MUST_CHECK int store_trace_is_on(struct store *store, bool *is_on, struct error *err);
/*
 * Appends a record of key activity, unless it is identical to the previous record. Duplicates occur
 * because every HSM in a cluster reports the same operation.
 */
MUST_CHECK int store_trace_add(struct store *store, const struct bytes *blob, struct error *err);

/*
 * A callback that receives one record of key activity. 'at' is the time when the record was added,
 * from store_monotonic_now().
 */
typedef int store_trace_fn(void *context, int64_t at, const struct bytes *blob, struct error *err);
/* Calls 'take' for each record of key activity, oldest first. */
MUST_CHECK int store_trace_each(
    struct store *store, store_trace_fn *take, void *context, struct error *err);
/* Calls 'take' for the first record. */
MUST_CHECK int store_trace_first(
    struct store *store, store_trace_fn *take, void *context, struct error *err);
MUST_CHECK int store_trace_replace_first(
    struct store *store, int64_t at, const struct bytes *blob, struct error *err);

#endif
