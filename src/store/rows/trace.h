/*
 * Stores key traces, which record how keys were saved, exported, and used for wrapping while
 * commands are being recorded. Each trace is an opaque blob.
 */
#ifndef LOCALHSM_STORE_ROWS_TRACE_H
#define LOCALHSM_STORE_ROWS_TRACE_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "store/store.h"

/* Deletes all existing traces, and turns tracing on. */
MUST_CHECK int store_trace_begin(struct store *store, struct error *err);
/* Turns tracing off, but keeps the existing traces. */
MUST_CHECK int store_trace_end(struct store *store, struct error *err);
MUST_CHECK int store_trace_is_on(struct store *store, bool *is_on, struct error *err);
/*
 * Appends a trace, unless it is identical to the previous one. Duplicates occur because every HSM
 * in a cluster adds the same trace.
 */
MUST_CHECK int store_trace_add(struct store *store, const struct bytes *blob, struct error *err);

/* Receives one trace. 'at' is the store_monotonic_now() time at which the trace was added. */
typedef int store_trace_fn(void *context, int64_t at, const struct bytes *blob, struct error *err);
/* Calls 'take' for each trace, oldest first. */
MUST_CHECK int store_trace_each(
    struct store *store, store_trace_fn *take, void *context, struct error *err);

#endif
