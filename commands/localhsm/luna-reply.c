/* Luna appliances in the answers of up and status. */
#include "commands/localhsm/luna-reply.h"

#include "cli/reply.h"

#include <stdlib.h>

static const struct reply_node name[] = {{.name = "", .type = REPLY_STRING}};

static const struct reply_node fields[] = {
    {.name = "serial", .type = REPLY_NUMBER},
    {.name = "address", .type = REPLY_STRING},
    {.name = "state", .type = REPLY_STRING},
    {.name = "mode", .type = REPLY_STRING},
    {.name = "firmware", .type = REPLY_STRING},
    {.name = "label", .type = REPLY_STRING},
    LIST_NODE("partitions", name),
};

const struct reply_node luna_reply_item[1] = {OBJECT_NODE("", fields)};

static const char *state_of(const struct luna_appliance *appliance)
{
	if (!appliance->is_reachable)
		return appliance->is_cut_off ? "UNREACHABLE" : "STARTING";
	return appliance->is_initialized ? "INITIALIZED" : "ZEROIZED";
}

int luna_reply_fill(struct reply *reply, struct store *store, uint64_t serial, struct error *err)
{
	struct luna_partition *partitions = NULL;
	struct luna_appliance appliance;
	size_t count = 0;
	int rc = luna_appliance_get(store, serial, &appliance, err);

	if (rc == 0)
		rc = luna_partition_list(store, serial, &partitions, &count, err);
	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	reply_number(reply, "serial", serial);
	reply_string(reply, "address", appliance.address);
	reply_string(reply, "state", state_of(&appliance));
	reply_string(reply, "mode", appliance.policies[LUNA_ALLOW_NON_FIPS] ? "NON_FIPS" : "FIPS");
	reply_string(reply, "firmware", luna_firmware_name(appliance.firmware));
	reply_string(reply, "label", appliance.label);
	reply_array(reply, "partitions");
	for (size_t i = 0; i < count; i++)
		reply_string(reply, NULL, partitions[i].name);
	reply_end(reply);
	reply_end(reply);
	free(partitions);
	return 0;
}

int luna_reply_all(struct reply *reply, struct store *store, struct error *err)
{
	struct luna_appliance *all = NULL;
	size_t count = 0;
	int rc = luna_appliance_list(store, &all, &count, err);

	if (rc == 0 && count > 0) {
		reply_array(reply, "appliances");
		for (size_t i = 0; rc == 0 && i < count; i++)
			rc = luna_reply_fill(reply, store, all[i].serial, err);
		reply_end(reply);
	}
	free(all);
	return rc;
}
