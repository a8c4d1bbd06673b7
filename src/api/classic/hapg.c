/*
 * Implements the operations on high-availability partition groups (HAPGs). The label and partitions
 * of each HAPG are stored in a struct luna_group.
 */
#include "api/classic/private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

int classic_find_group(struct classic_call *call, const char *arn, struct luna_group *group)
{
	int rc = classic_find(call, LUNA_ROW_API_HAPG, arn);

	if (rc != 0)
		return rc;
	return luna_group_get(
	    call->store, (uint64_t)classic_number(call, "HapgSerial"), group, call->err);
}

static int create(struct classic_call *call)
{
	struct luna_group group;
	int rc =
	    luna_group_create(call->store, input_text(call->input, "Label"), &group, call->err);

	if (rc == 0)
		rc = classic_new(call, LUNA_ROW_API_HAPG);
	if (rc != 0)
		return rc;
	classic_set_number(call, "HapgSerial", (int64_t)group.serial);
	classic_touch(call);
	return classic_save(call, "HapgArn");
}
CLASSIC_OPERATION(create, LUNA_WRITE)

static int set_members(
    struct classic_call *call, const struct json *serials, struct luna_group *group)
{
	int64_t hsm_rows[LUNA_GROUP_MAX];
	int rc = 0;

	group->n_members = json_count(serials);
	if (group->n_members > LUNA_GROUP_MAX)
		return CLASSIC_REFUSE(call, "An HAPG has at most %d partitions.", LUNA_GROUP_MAX);
	for (size_t i = 0; i < group->n_members && rc == 0; i++) {
		group->members[i] = strtoull(json_string(json_at(serials, i)), NULL, 10);
		rc = classic_find_partition_hsm(call, group->members[i]);
		hsm_rows[i] = call->resource.row.number;
		for (size_t j = 0; j < i && rc == 0; j++) {
			if (hsm_rows[j] == hsm_rows[i])
				rc = CLASSIC_REFUSE(call,
				    "An HAPG can have only one partition of HSM %s.",
				    call->resource.row.name);
		}
	}
	return rc;
}

static int modify(struct classic_call *call)
{
	const struct json *serials = input_value(call->input, "PartitionSerialList");
	const char *new_label = input_text(call->input, "Label");
	struct luna_group group;
	int rc = classic_find_group(call, input_text(call->input, "HapgArn"), &group);

	if (rc != 0)
		return rc;
	classic_touch(call);
	rc = classic_save(call, "HapgArn");
	if (new_label)
		(void)snprintf(group.label, sizeof(group.label), "%s", new_label);
	if (rc == 0 && serials)
		rc = set_members(call, serials, &group);
	return rc == 0 ? luna_group_update(call->store, &group, call->err) : rc;
}
CLASSIC_OPERATION(modify, LUNA_WRITE)

static int write_partitions(const struct classic_call *call, const struct luna_group *group)
{
	bool all_reachable = true;
	int rc = 0;

	json_write_array(call->answer, "PartitionSerialList");
	for (size_t i = 0; i < group->n_members && rc == 0; i++) {
		struct luna_partition partition;
		char serial[24];

		rc = luna_partition_get(call->store, group->members[i], &partition, call->err);
		all_reachable = all_reachable && rc == 0 && partition.appliance.is_reachable;
		(void)snprintf(serial, sizeof(serial), "%" PRIu64, group->members[i]);
		json_write_text(call->answer, NULL, serial);
	}
	json_write_end(call->answer);
	json_write_text(call->answer, "State", all_reachable ? "READY" : "DEGRADED");
	return rc;
}

static int describe(struct classic_call *call)
{
	/*
	 * These lists in the DescribeHapg response are always empty. No change to a partition group
	 * is ever pending, because the CloudHSM Classic CLI changes the HSMs directly.
	 */
	static const char *const pending_lists[] = {
	    "HsmsLastActionFailed", "HsmsPendingDeletion", "HsmsPendingRegistration"};
	struct luna_group group;
	int rc = classic_find_group(call, input_text(call->input, "HapgArn"), &group);

	if (rc != 0)
		return rc;
	json_write_text(call->answer, "HapgArn", call->resource.row.name);
	classic_write_field(call, "HapgSerial");
	for (size_t i = 0; i < ARRAY_LENGTH(pending_lists); i++) {
		json_write_array(call->answer, pending_lists[i]);
		json_write_end(call->answer);
	}
	json_write_text(call->answer, "Label", group.label);
	classic_write_field(call, "LastModifiedTimestamp");
	return write_partitions(call, &group);
}
CLASSIC_OPERATION(describe, LUNA_READ)

/* Deletes the group, but not its partitions or their keys. */
static int delete_group(struct classic_call *call)
{
	struct luna_group group;
	int rc = classic_find_group(call, input_text(call->input, "HapgArn"), &group);

	if (rc == 0)
		rc = luna_group_delete(call->store, group.serial, call->err);
	json_write_text(call->answer, "Status", "Successful");
	return rc == 0 ? store_luna_remove(call->store, call->resource.row.number, call->err) : rc;
}
CLASSIC_OPERATION(delete_group, LUNA_WRITE)

static int list(struct classic_call *call)
{
	return classic_list(call, LUNA_ROW_API_HAPG, "HapgList", NULL);
}
CLASSIC_OPERATION(list, LUNA_READ)

static const struct api_shape label = PATTERN("[a-zA-Z0-9_.-]{1,64}");
static const struct api_shape partition_serial = MATCHING("\\d{6,12}", "[0-9]{6,12}");
static const struct api_shape partition_serials = {
    .type = JSON_ARRAY, .elements = &partition_serial};

static const struct api_member create_members[] = {{"Label", &label, true}};
static const struct api_member arn_members[] = {{"HapgArn", &classic_hapg_arn, true}};
static const struct api_member modify_members[] = {
    {"HapgArn", &classic_hapg_arn, true},
    {"Label", &label, false},
    {"PartitionSerialList", &partition_serials, false},
};

static const struct api_operation operations[] = {
    {"CreateHapg", false, INPUT(create_members), run_create},
    {"ModifyHapg", false, INPUT(modify_members), run_modify},
    {"DescribeHapg", true, INPUT(arn_members), run_describe},
    {"DeleteHapg", false, INPUT(arn_members), run_delete_group},
    {"ListHapgs", true, INPUT(classic_list_members), run_list},
};
const struct api_group classic_hapg_operations = {operations, ARRAY_LENGTH(operations)};
