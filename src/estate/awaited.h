/* Matches API calls with the pending operations that they wait for. */
#ifndef LOCALHSM_ESTATE_AWAITED_H
#define LOCALHSM_ESTATE_AWAITED_H

#include "localhsm/waits.h"

struct kms_key;
struct task_row;

/*
 * Sets *is_awaited if a describe call asks about the pending operation that 'task' ends, or if that
 * operation caused a call's rejection. 'key' is set only for TASK_KMS_KEY. Requires a transaction.
 */
MUST_CHECK int estate_is_awaited(struct estate *estate, const struct waiting_call *call,
    const struct task_row *task, const struct kms_key *key, bool *is_awaited, struct error *err);

#endif
