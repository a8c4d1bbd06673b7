/*
 * Implements the KMS operations that enable or disable a key, change its description, and schedule
 * or cancel its deletion.
 */
#include "api/kms/private.h"

#include "base/error.h"
#include "localhsm/estate.h"

#include <stdlib.h>
#include <string.h>

#define WINDOW_MIN 7
#define WINDOW_MAX 30

static const struct api_member key_members[] = {{"KeyId", &kms_key_name, true}};

static int set_disabled(
    struct estate *estate, const struct json *input, bool is_disabled, struct error *err)
{
	struct kms_key key;
	int rc = kms_begin(estate, input, KMS_SET_ENABLED, &key, err);

	if (rc == 0) {
		key.is_disabled = is_disabled;
		rc = kms_key_put(estate_store(estate), &key, err);
	}
	return kms_end(estate, rc, &key, err);
}

static int enable_key(struct estate *estate, const struct json *input,
    struct json_writer *answer UNUSED, struct error *err)
{
	return set_disabled(estate, input, false, err);
}

static int disable_key(struct estate *estate, const struct json *input,
    struct json_writer *answer UNUSED, struct error *err)
{
	return set_disabled(estate, input, true, err);
}

/* The UpdateKeyDescription operation. */

static const struct api_member describe_members[] = {
    {"KeyId", &kms_key_name, true},
    {"Description", &kms_description, true},
};

static int update_description(struct estate *estate, const struct json *input,
    struct json_writer *answer UNUSED, struct error *err)
{
	struct kms_key key;
	int rc = kms_begin(estate, input, KMS_MODIFY, &key, err);

	if (rc == 0) {
		free(key.description);
		key.description = strdup(input_text(input, "Description"));
		rc = key.description ? kms_key_put(estate_store(estate), &key, err)
				     : error_raise(err, ERR_MEMORY);
	}
	return kms_end(estate, rc, &key, err);
}

/* The ScheduleKeyDeletion and CancelKeyDeletion operations. */

static const struct api_shape window = {.type = JSON_NUMBER, .min = 1, .max = 365};
static const struct api_member schedule_members[] = {
    {"KeyId", &kms_key_name, true},
    {"PendingWindowInDays", &window, false},
};

static int schedule_deletion(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct store *store = estate_store(estate);
	uint64_t days = input_number(input, "PendingWindowInDays");
	struct kms_key key;
	int rc;

	if (days != 0 && (days < WINDOW_MIN || days > WINDOW_MAX))
		return error_raise_known(err, ERR_API_INVALID_REQUEST,
		    "PendingWindowInDays must be between %d and %d", WINDOW_MIN, WINDOW_MAX);
	days = days != 0 ? days : WINDOW_MAX;
	rc = kms_begin(estate, input, KMS_SCHEDULE_DELETION, &key, err);
	if (rc == 0)
		rc = kms_schedule_deletion(store, &key, days, err);
	if (rc == 0) {
		kms_put_arn(answer, "KeyId", &key);
		if (key.deletion != 0)
			kms_put_time(answer, "DeletionDate", store, key.deletion);
		json_write_text(answer, "KeyState", kms_state_name(kms_state(&key)));
		json_write_unsigned(answer, "PendingWindowInDays", days);
	}
	return kms_end(estate, rc, &key, err);
}

/*
 * Cancels a scheduled deletion. As on AWS, the key is left disabled. A key without material returns
 * to PendingImport instead, and an import enables it (KMS API Reference, ImportKeyMaterial).
 */
static int cancel_deletion(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct kms_key key;
	int rc = kms_begin(estate, input, KMS_CANCEL_DELETION, &key, err);

	if (rc == 0) {
		key.deletion = 0;
		key.deletion_days = 0;
		if (key.has_material)
			key.is_disabled = true;
		rc = kms_key_put(estate_store(estate), &key, err);
	}
	if (rc == 0)
		kms_put_arn(answer, "KeyId", &key);
	return kms_end(estate, rc, &key, err);
}

static const struct api_operation operations[] = {
    {"EnableKey", false, INPUT(key_members), enable_key, .is_void = true},
    {"DisableKey", false, INPUT(key_members), disable_key, .is_void = true},
    {"UpdateKeyDescription", false, INPUT(describe_members), update_description, .is_void = true},
    {"ScheduleKeyDeletion", false, INPUT(schedule_members), schedule_deletion},
    {"CancelKeyDeletion", false, INPUT(key_members), cancel_deletion},
};
const struct api_group kms_change_operations = {operations, ARRAY_LENGTH(operations)};
