/* The AWS account that owns the resources of an estate, and who calls in it. */
#ifndef LOCALHSM_STORE_ACCOUNT_H
#define LOCALHSM_STORE_ACCOUNT_H

#include "base/arn.h"
#include "base/identity.h"
#include "store/store.h"

#include <stdbool.h>

/* Within a transaction this takes no statement of its own. */
MUST_CHECK int store_account(struct store *store, char account[ACCOUNT_SIZE], struct error *err);
/* Whether it is the estate's account, or was so when the estate gave out ARNs. */
MUST_CHECK int store_account_is_own(
    struct store *store, const char *account, bool *is_own, struct error *err);
/* In a write transaction. keeps_old: ARNs with the present account go on resolving. */
MUST_CHECK int store_account_set(
    struct store *store, const char *account, bool keeps_old, struct error *err);

#define CALLER_SETTING "caller" /* an ARN that identity_read takes */
/* As store_account. The region gives the partition. */
MUST_CHECK int store_caller(
    struct store *store, const char *region, struct identity *caller, struct error *err);

#endif
