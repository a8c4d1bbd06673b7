/* Gets the cluster and HSM quotas from inside a transaction that is already open. */
#ifndef LOCALHSM_QUOTA_H
#define LOCALHSM_QUOTA_H

#include "base/attributes.h"

#include <stdint.h>

struct error;
struct estate;
struct estate_quotas;

/* AWS's default quota for the HSMs in one Region of an account. */
#define QUOTA_DEFAULT_HSMS 6

/* Works like estate_quotas(), but runs inside the caller's transaction. */
MUST_CHECK int estate_count_quotas(
    struct estate *estate, struct estate_quotas *quotas, struct error *err);
/* Counts the Region's HSMs that aren't being deleted. Call it inside a transaction. */
MUST_CHECK int estate_count_staying_hsms(struct estate *estate, uint64_t *count, struct error *err);

#endif
