/*
 * Stores the current account ID, previous account IDs, and the caller's identity in the settings
 * table.
 */
#include "store/account.h"

#include "base/bytes.h"
#include "base/error.h"
#include "localhsm/resource.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SETTING "account-id"
/* This setting lists the previous account IDs, each followed by a space. */
#define FORMER_SETTING "former-account-ids"

int store_account(struct store *store, char account[ACCOUNT_SIZE], struct error *err)
{
	char *text = NULL;
	int rc = store_setting_get(store, SETTING, &text, err);

	if (rc == 0)
		(void)snprintf(account, ACCOUNT_SIZE, "%s", text ? text : ESTATE_ACCOUNT);
	free(text);
	return rc;
}

int store_account_is_own(struct store *store, const char *account, bool *is_own, struct error *err)
{
	char own[ACCOUNT_SIZE], *former = NULL;
	int rc = store_account(store, own, err);

	if (rc != 0)
		return rc;
	*is_own = strcmp(account, own) == 0;
	if (*is_own || !account_is_valid(account))
		return 0;
	rc = store_setting_get(store, FORMER_SETTING, &former, err);
	*is_own = former && strstr(former, account);
	free(former);
	return rc;
}

static int add_former(struct store *store, const char *account, struct error *err)
{
	struct bytes list = BYTES_INIT;
	char *former = NULL;
	int rc = store_setting_get(store, FORMER_SETTING, &former, err);

	if (rc == 0 && !(former && strstr(former, account))) {
		bytes_append_format(&list, "%s%s ", former ? former : "", account);
		rc = bytes_failed(&list)
			 ? error_raise(err, ERR_MEMORY)
			 : store_setting_set(store, FORMER_SETTING, bytes_text(&list), err);
	}
	bytes_done(&list);
	free(former);
	return rc;
}

int store_account_set(struct store *store, const char *account, bool keeps_old, struct error *err)
{
	char old[ACCOUNT_SIZE];
	int rc = store_account(store, old, err);

	if (rc != 0 || strcmp(old, account) == 0)
		return rc;
	if (keeps_old)
		rc = add_former(store, old, err);
	return rc == 0 ? store_setting_set(store, SETTING, account, err) : rc;
}

int store_caller(
    struct store *store, const char *region, struct identity *caller, struct error *err)
{
	char account[ACCOUNT_SIZE], *arn = NULL;
	int rc = store_account(store, account, err);

	if (rc == 0)
		rc = store_setting_get(store, CALLER_SETTING, &arn, err);
	if (rc == 0 && !identity_read(arn ? arn : IDENTITY_DEFAULT, region, account, caller))
		rc =
		    error_raise(err, ERR_ESTATE_ALTERED, "the 'caller' setting is not a valid ARN");
	free(arn);
	return rc;
}
