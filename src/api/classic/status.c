/*
 * Implements the DescribeHsm and ListHsms operations of CloudHSM Classic. An HSM's status is
 * computed from the current simulated time and the state of the underlying Luna appliance.
 */
#include "api/classic/private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const names[] = {
    [CLASSIC_PENDING] = "PENDING",
    [CLASSIC_UPDATING] = "UPDATING",
    [CLASSIC_TERMINATING] = "TERMINATING",
    [CLASSIC_TERMINATED] = "TERMINATED",
    [CLASSIC_RUNNING] = "RUNNING",
    [CLASSIC_DEGRADED] = "DEGRADED",
};

int classic_begin_status(struct classic_call *call, enum classic_status status)
{
	int64_t duration = 0;
	int rc =
	    estate_classic_lag(call->estate, status == CLASSIC_TERMINATING, &duration, call->err);

	classic_set_number(call, "Status", status);
	classic_set_number(
	    call, "Due", duration > 0 ? store_monotonic_now(call->store) + duration : 0);
	return rc;
}

static enum classic_status status_by_clock(const struct classic_call *call)
{
	enum classic_status entered = (enum classic_status)classic_number(call, "Status");

	if (store_monotonic_now(call->store) < classic_number(call, "Due"))
		return entered;
	return entered == CLASSIC_TERMINATING ? CLASSIC_TERMINATED : CLASSIC_RUNNING;
}

/* Gets the HSM's status and its appliance. If the HSM has been deleted, *appliance is zeroed. */
static int read_status(
    const struct classic_call *call, enum classic_status *status, struct luna_appliance *appliance)
{
	int rc = 0;

	*appliance = (struct luna_appliance){.serial = 0};
	*status = status_by_clock(call);
	if (*status != CLASSIC_TERMINATING && *status != CLASSIC_TERMINATED)
		rc = luna_appliance_get(call->store, (uint64_t)classic_number(call, "SerialNumber"),
		    appliance, call->err);
	if (*status == CLASSIC_RUNNING && !appliance->is_reachable)
		*status = CLASSIC_DEGRADED;
	return rc;
}

int classic_find_running(struct classic_call *call, struct luna_appliance *appliance)
{
	enum classic_status status;
	int rc = classic_find(call, LUNA_ROW_API_HSM, input_text(call->input, "HsmArn"));

	if (rc != 0)
		return rc;
	rc = read_status(call, &status, appliance);
	if (rc != 0 || status == CLASSIC_RUNNING)
		return rc;
	rc = error_raisef(call->err, ERR_CLASSIC_STATE, "HSM %s is %s. It must be RUNNING.",
	    call->resource.row.name, names[status]);
	if (status == CLASSIC_PENDING)
		error_advise(call->err, "The HSM is still being created. Repeat describe-hsm until "
					"its status is RUNNING.");
	return rc;
}

int classic_find_partition_hsm(struct classic_call *call, uint64_t partition)
{
	struct luna_partition found;
	char serial[24];
	int rc = luna_partition_get(call->store, partition, &found, call->err);

	if (rc == 0) {
		(void)snprintf(serial, sizeof(serial), "%" PRIu64, found.appliance.serial);
		rc = classic_search(call, LUNA_ROW_API_HSM, "SerialNumber", serial);
	}
	if (rc == ERR_LUNA_MISSING || (rc == 0 && !call->resource.record))
		rc = CLASSIC_REFUSE(call, "Partition %" PRIu64 " is on none of your HSMs in %s.",
		    partition, estate_chosen_region(call->estate));
	return rc;
}

static int find_by_arn_or_serial(struct classic_call *call)
{
	const char *arn = input_text(call->input, "HsmArn");
	const char *serial = input_text(call->input, "HsmSerialNumber");
	int rc;

	if (!arn && !serial)
		return CLASSIC_REFUSE(call, "Either HsmArn or HsmSerialNumber must be specified.");
	rc = arn ? classic_find(call, LUNA_ROW_API_HSM, arn)
		 : classic_search(call, LUNA_ROW_API_HSM, "SerialNumber", serial);
	if (rc == 0 && serial && strcmp(serial, classic_text(call, "SerialNumber")) != 0)
		rc = CLASSIC_REFUSE(call, "No HSM matches the serial number %s.", serial);
	return rc;
}

static int write_partitions(const struct classic_call *call, uint64_t appliance)
{
	struct luna_partition *partitions = NULL;
	char arn[LUNA_ROW_NAME_MAX + 40];
	size_t count = 0;
	int rc = luna_partition_list(call->store, appliance, &partitions, &count, call->err);

	json_write_array(call->answer, "Partitions");
	for (size_t i = 0; i < count; i++) {
		(void)snprintf(arn, sizeof(arn), "%s/partition-%" PRIu64, call->resource.row.name,
		    partitions[i].serial);
		json_write_text(call->answer, NULL, arn);
	}
	json_write_end(call->answer);
	free(partitions);
	return rc;
}

static int describe(struct classic_call *call)
{
	static const char *const members[] = {"AvailabilityZone", "EniId", "EniIp",
	    "SubscriptionType", "SubscriptionStartDate", "SubscriptionEndDate", "VpcId", "SubnetId",
	    "IamRoleArn", "SerialNumber", "VendorName", "HsmType", "SoftwareVersion",
	    "SshPublicKey", "SshKeyLastUpdated", "ServerCertLastUpdated"};
	struct luna_appliance appliance;
	enum classic_status status;
	int rc = find_by_arn_or_serial(call);

	if (rc == 0)
		rc = read_status(call, &status, &appliance);
	if (rc != 0)
		return rc;
	json_write_text(call->answer, "HsmArn", call->resource.row.name);
	json_write_text(call->answer, "Status", names[status]);
	if (status == CLASSIC_DEGRADED)
		json_write_text(call->answer, "StatusDetails", "The HSM does not answer.");
	for (size_t i = 0; i < ARRAY_LENGTH(members); i++)
		classic_write_field(call, members[i]);
	return appliance.serial != 0 ? write_partitions(call, appliance.serial) : 0;
}
CLASSIC_OPERATION(describe, LUNA_READ)

static bool is_provisioned(const struct classic_call *call)
{
	return status_by_clock(call) != CLASSIC_TERMINATED;
}

static int list(struct classic_call *call)
{
	return classic_list(call, LUNA_ROW_API_HSM, "HsmList", is_provisioned);
}
CLASSIC_OPERATION(list, LUNA_READ)
CLASSIC_OPERATION(classic_list_zones, LUNA_READ)

static const struct api_shape serial_number = MATCHING("\\d{1,16}", "[0-9]{1,16}");
static const struct api_member describe_members[] = {
    {"HsmArn", &classic_hsm_arn, false},
    {"HsmSerialNumber", &serial_number, false},
};

static const struct api_operation operations[] = {
    {"DescribeHsm", true, INPUT(describe_members), run_describe},
    {"ListHsms", true, INPUT(classic_list_members), run_list},
    {"ListAvailableZones", true, {.type = JSON_OBJECT}, run_classic_list_zones},
};
const struct api_group classic_status_operations = {operations, ARRAY_LENGTH(operations)};
