/*
 * Implements the commands that initialize an HSM, add it to a high-availability partition group,
 * and remove it from a group.
 */
#include "commands/classic/cloudhsm/app.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* A partition's serial number is its appliance's serial number followed by three digits. */
static bool is_on_appliance(uint64_t partition, uint64_t appliance)
{
	return partition / 1000 == appliance;
}

void tool_member_name(const char *hapg_arn, uint64_t appliance, char name[LUNA_NAME_MAX + 1])
{
	(void)snprintf(
	    name, LUNA_NAME_MAX + 1, "%s_%" PRIu64, strrchr(hapg_arn, ':') + 1, appliance);
}

int tool_check_initialized(
    struct tool *tool, const char *arn, const struct luna_appliance *appliance)
{
	if (appliance->is_initialized)
		return 0;
	return TOOL_REFUSE(tool, "HSM %s at IP address %s is zeroized. It should be initialized.",
	    arn, appliance->address);
}

/*
 * Appends a serial number to a JSON array and returns the array. Frees the array and returns NULL
 * if memory runs out. Also returns NULL if 'list' is NULL.
 */
static struct json *append_serial(struct json *list, uint64_t serial)
{
	char text[24];

	(void)snprintf(text, sizeof(text), "%" PRIu64, serial);
	if (list && json_append(list, json_new_string(text)))
		return list;
	json_free(list);
	return NULL;
}

int tool_set_member(struct tool *tool, const char *hapg_arn, uint64_t appliance, uint64_t partition)
{
	const struct json *answer = NULL;
	struct luna_group group;
	struct json *serials;
	int rc = tool_find_hapg(tool, hapg_arn, &group);

	if (rc != 0)
		return rc;
	serials = json_new_array();
	for (size_t i = 0; i < group.n_members; i++) {
		if (!is_on_appliance(group.members[i], appliance))
			serials = append_serial(serials, group.members[i]);
	}
	if (partition != 0)
		serials = append_serial(serials, partition);
	return tool_call(tool, "ModifyHapg",
	    tool_json_add(tool_json_object("HapgArn", hapg_arn), "PartitionSerialList", serials),
	    &answer);
}

static int initialize(struct tool *tool)
{
	const char *arn = tool_option(tool, "hsm-arn");
	struct luna_appliance appliance;
	int rc = tool_find_hsm(tool, arn, &appliance);

	if (rc == 0 && appliance.is_initialized)
		rc = TOOL_REFUSE(
		    tool, "HSM %s at IP address %s is not zeroized.", arn, appliance.address);
	if (rc == 0)
		rc = luna_hsm_init(tool->store, appliance.serial, tool_option(tool, "label"),
		    &tool->so_password, &tool->domain, tool->err);
	return tool_status(tool, rc, "Initialization of the HSM successful");
}

struct membership {
	const char *hsm, *hapg;
	struct luna_appliance appliance;
	struct luna_so so;
	char name[LUNA_NAME_MAX + 1];
	struct luna_partition partition;
	bool has_partition, is_member;
};

static int find_membership(struct tool *tool, struct membership *membership)
{
	struct luna_group group;
	int rc;

	*membership =
	    (struct membership){tool_option(tool, "hsm-arn"), tool_option(tool, "hapg-arn")};
	rc = tool_find_hsm(tool, membership->hsm, &membership->appliance);
	if (rc == 0)
		rc = tool_find_hapg(tool, membership->hapg, &group);
	if (rc != 0)
		return rc;
	for (size_t i = 0; i < group.n_members; i++)
		membership->is_member = membership->is_member || is_on_appliance(group.members[i],
								     membership->appliance.serial);
	tool_member_name(membership->hapg, membership->appliance.serial, membership->name);
	rc = luna_partition_find(tool->store, membership->appliance.serial, membership->name,
	    &membership->partition, tool->err);
	membership->has_partition = rc == 0;
	if (rc != ERR_LUNA_MISSING)
		return rc;
	error_clear(tool->err);
	return 0;
}

/*
 * Adds an HSM to a high-availability group, or removes it from the group. We log in before starting
 * the database transaction, because a rollback would erase the record of a failed login.
 */
static int change_membership(struct tool *tool, struct membership *membership, bool is_add)
{
	const struct luna_new_partition wanted = {
	    membership->name, &tool->password, &tool->domain, 0};
	bool needs_so = membership->has_partition != is_add;
	int rc = 0;

	if (needs_so)
		rc = luna_so_login(tool->store, membership->appliance.serial, &tool->so_password,
		    &membership->so, tool->err);
	if (rc == 0)
		rc = estate_bundle_begin_brief(tool->host.estate, tool->err);
	if (rc != 0)
		return rc;
	if (needs_so && is_add)
		rc = luna_partition_create(
		    tool->store, &membership->so, &wanted, &membership->partition, tool->err);
	else if (needs_so)
		rc = luna_partition_delete(
		    tool->store, &membership->so, membership->partition.serial, tool->err);
	if (rc == 0)
		rc = tool_set_member(tool, membership->hapg, membership->appliance.serial,
		    is_add ? membership->partition.serial : 0);
	return estate_bundle_end(tool->host.estate, rc, tool->err);
}

static int add_hsm(struct tool *tool)
{
	struct membership membership;
	int rc = find_membership(tool, &membership);

	if (rc == 0)
		rc = tool_check_initialized(tool, membership.hsm, &membership.appliance);
	if (rc == 0 && membership.is_member) {
		rc = TOOL_REFUSE(tool, "HSM %s is already a member of HAPG %s.", membership.hsm,
		    membership.hapg);
		error_advise(tool->err, "To add it again, run remove-hsm-from-hapg first.");
	}
	if (rc == 0)
		rc = change_membership(tool, &membership, true);
	return tool_status(
	    tool, rc, "Addition of HSM %s to HAPG %s successful", membership.hsm, membership.hapg);
}

static int remove_hsm(struct tool *tool)
{
	struct membership membership;
	int rc = find_membership(tool, &membership);

	if (rc == 0)
		rc = change_membership(tool, &membership, false);
	return tool_status(
	    tool, rc, "Removal of HSM %s from HAPG %s successful", membership.hsm, membership.hapg);
}

const struct command tool_initialize = {
    TOOL_COMMAND("initialize-hsm", "Initialize an HSM",
	" -H <NEW_HSM_ARN> --label hsm3 -d localhsm --so-password so-password"),
    .description = "Sets the label, the security officer's password, and the cloning domain of a "
		   "new or erased (zeroized) HSM.",
    OPTIONS_OF(HSM_ARN, REQUIRED_OPTION('l', "label", OPTION_STRING, "Label of the HSM"),
	SO_PASSWORD, CLONING_DOMAIN, COMMON_OPTIONS),
    ACTION(initialize),
};

const struct command tool_add_hsm = {
    TOOL_COMMAND("add-hsm-to-hapg", "Add an HSM to an HA partition group",
	" -H <OTHER_HSM_ARN> -G <HAPG_ARN> -d localhsm --partition-password password --so-password "
	"so-password"),
    .description = "Creates a partition on the HSM, and adds the partition to the group. All "
		   "partitions in a group must have the same password and cloning domain, but this "
		   "command doesn't check that. Afterward, run register-client-to-hapg again so "
		   "that clients can use the new partition.",
    OPTIONS_OF(HSM_ARN, HAPG_ARN, SO_PASSWORD,
	REQUIRED_OPTION(0, "partition-password", OPTION_SECRET, "Password of the new partition"),
	CLONING_DOMAIN, COMMON_OPTIONS),
    ACTION(add_hsm),
};

const struct command tool_remove_hsm = {
    TOOL_COMMAND("remove-hsm-from-hapg", "Remove an HSM from an HA partition group",
	" -H <HSM_ARN> -G <HAPG_ARN> --so-password so-password --force"),
    .description =
	"Deletes the partition that add-hsm-to-hapg created on the HSM, including all of its keys.",
    OPTIONS_OF(HSM_ARN, HAPG_ARN, SO_PASSWORD, FORCE, COMMON_OPTIONS),
    ACTION(remove_hsm, "This deletes the group's partition on the HSM, and all keys in it."),
};
