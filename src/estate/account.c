/* This file manages the estate's account ID and the IAM identity of the caller. */
#include "estate/private.h"

#include "base/error.h"
#include "base/region.h"
#include "localhsm/caller.h"
#include "localhsm/resource.h"
#include "store/account.h"
#include "store/rows/kms.h"

#include <stdlib.h>
#include <string.h>

int estate_account(struct estate *estate, char account[ACCOUNT_SIZE], struct error *err)
{
	return store_account(estate->store, account, err);
}

/*
 * Sets *found to true if changing the account ID would change the ARN of an existing resource. This
 * applies to backups and KMS resources. CloudHSM Classic resources are unaffected, because their
 * complete ARNs are stored.
 */
static int has_arns(struct store *store, bool *found, struct error *err)
{
	struct backup_row *backups = NULL;
	struct kms_row row;
	size_t count = 0;
	int rc = store_kms_next(store, 0, &row, found, err);

	if (rc != 0)
		return rc;
	if (*found) {
		kms_row_done(&row);
		return 0;
	}
	rc = store_backup_list(store, &backups, &count, err);
	free(backups);
	*found = count > 0;
	return rc;
}

int estate_set_account(struct estate *estate, const char *account, struct error *err)
{
	bool keeps_old = false;
	int rc;

	if (!account_is_valid(account))
		return error_raisef(err, ERR_LAB,
		    "Invalid account ID %s. Specify 12 digits, such as " ESTATE_ACCOUNT,
		    account[0] != '\0' ? account : "''");
	rc = store_begin(estate->store, STORE_FLUSH, err);
	if (rc != 0)
		return rc;
	rc = has_arns(estate->store, &keeps_old, err);
	if (rc == 0)
		rc = store_account_set(estate->store, account, keeps_old, err);
	return estate_finish(estate, rc, err);
}

int estate_caller(
    struct estate *estate, const char *region, struct identity *caller, struct error *err)
{
	return store_caller(estate->store, region, caller, err);
}

static int check_caller(const char *text, const char *account, struct error *err)
{
	struct identity identity;
	struct arn arn;

	if (!arn_parse(text, &arn) || !identity_read(text, region_at(0), account, &identity))
		return error_raisef(err, ERR_LAB,
		    "Invalid caller %s. Specify the ARN of an IAM user, a role, a role session, or "
		    "the root user, such as arn:aws:iam::%s:role/deploy",
		    text[0] != '\0' ? text : "''", account);
	if (strcmp(arn.account, account) != 0)
		return error_raisef(err, ERR_LAB,
		    "The caller must belong to the estate's account, %s. To change the account "
		    "ID, run 'localhsm set account-id --id %s' first",
		    account, arn.account);
	return 0;
}

int estate_set_caller(struct estate *estate, const char *arn, struct error *err)
{
	char account[ACCOUNT_SIZE];
	int rc = store_begin(estate->store, STORE_FLUSH, err);

	if (rc != 0)
		return rc;
	rc = store_account(estate->store, account, err);
	if (rc == 0)
		rc = check_caller(arn, account, err);
	if (rc == 0)
		rc = store_setting_set(estate->store, CALLER_SETTING, arn, err);
	return estate_finish(estate, rc, err);
}
