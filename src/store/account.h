/* Stores the estate's account ID and the IAM identity that makes API calls. */
#ifndef LOCALHSM_STORE_ACCOUNT_H
#define LOCALHSM_STORE_ACCOUNT_H

#include "base/arn.h"
#include "base/identity.h"
#include "store/store.h"

/*
 * Gets the estate's account ID. Inside a transaction, the value normally comes from the settings
 * cache.
 */
MUST_CHECK int store_account(struct store *store, char account[ACCOUNT_SIZE], struct error *err);
/*
 * Sets *is_own to true if 'account' is the current account ID, or a previous ID that might still
 * appear in ARNs.
 */
MUST_CHECK int store_account_is_own(
    struct store *store, const char *account, bool *is_own, struct error *err);
/*
 * Changes the account ID. If 'keeps_old' is true, ARNs that contain the previous ID remain valid.
 * Requires a write transaction.
 */
MUST_CHECK int store_account_set(
    struct store *store, const char *account, bool keeps_old, struct error *err);

/* Name of the setting that stores the caller's ARN, in a form that identity_read() accepts. */
#define CALLER_SETTING "caller"
/*
 * Gets the IAM identity that makes API calls. 'region' determines the AWS partition in the
 * identity's ARN.
 */
MUST_CHECK int store_caller(
    struct store *store, const char *region, struct identity *caller, struct error *err);

#endif
