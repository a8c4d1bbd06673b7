/* What the state, the usage and the origin of a key allow. */
#include "kms/kms.h"

#include "base/error.h"

int kms_check_key_store(struct store *store, struct kms_key *key, struct error *err)
{
	struct key_store row;
	int rc;

	if (key->key_store[0] == '\0')
		return 0;
	rc = key_store_find(store, key->region, key->key_store, &row, err);
	key->is_unavailable = rc == 0 && row.state != KEY_STORE_CONNECTED;
	key_store_done(&row);
	return rc;
}

enum kms_state kms_state(const struct kms_key *key)
{
	if (key->deletion != 0)
		return KMS_PENDING_DELETION;
	if (!key->has_material)
		return KMS_PENDING_IMPORT;
	if (key->is_unavailable)
		return KMS_UNAVAILABLE;
	return key->is_disabled ? KMS_DISABLED : KMS_ENABLED;
}

const char *kms_state_name(enum kms_state state)
{
	static const char *const names[KMS_STATES] = {
	    "Enabled", "Disabled", "PendingDeletion", "PendingImport", "Unavailable"};

	return names[state];
}

/* Refused: what the service says of the key. Allowed: NULL. */
#define DELETION "is pending deletion."
#define IMPORT "is pending import."
#define DISABLED "is disabled."
#define KEPT "is not pending deletion."
#define AWAY "is unavailable."
static const char *const refusals[KMS_ACTIONS][KMS_STATES] = {
    [KMS_USE] = {NULL, DISABLED, DELETION, IMPORT, AWAY},
    [KMS_SWITCH] = {NULL, NULL, DELETION, IMPORT, NULL},
    [KMS_CHANGE] = {NULL, NULL, DELETION, NULL, NULL},
    [KMS_KEEP] = {KEPT, KEPT, NULL, KEPT, KEPT},
    [KMS_ROTATE] = {NULL, DISABLED, DELETION, IMPORT, AWAY},
    [KMS_ALLOW] = {NULL, DISABLED, DELETION, IMPORT, NULL},
};

int kms_check_state(const struct kms_key *key, enum kms_action action, struct error *err)
{
	enum kms_state state = kms_state(key);
	const char *refusal = refusals[action][state];
	char arn[KMS_ARN_SIZE];

	if (!refusal)
		return 0;
	kms_arn(key, arn);
	return error_raisef(err,
	    state == KMS_DISABLED && action != KMS_KEEP ? ERR_KMS_DISABLED : ERR_KMS_STATE, "%s %s",
	    arn, refusal);
}

int kms_check_usage(
    const struct kms_key *key, enum kms_usage usage, const char *operation, struct error *err)
{
	char arn[KMS_ARN_SIZE];

	if (key->usage == usage)
		return 0;
	kms_arn(key, arn);
	return error_raisef(err, ERR_KMS_KEY_USAGE, "%s key usage is %s which is not valid for %s.",
	    arn, kms_usage_names[key->usage], operation);
}

int kms_check_origin(const struct kms_key *key, enum kms_origin origin, struct error *err)
{
	char arn[KMS_ARN_SIZE];

	if (key->origin == origin)
		return 0;
	kms_arn(key, arn);
	return error_raisef(err, ERR_KMS_UNSUPPORTED,
	    "%s origin is %s which is not valid for this operation.", arn,
	    kms_origin_names[key->origin]);
}
