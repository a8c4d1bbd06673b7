/* Implements the cloudhsmv2 operations on HSMs. */
#include "api/cloudhsmv2/cloudhsmv2.h"

#include "base/error.h"
#include "base/ports.h"
#include "base/trial.h"
#include "store/store.h"

/* The CreateHsm operation. */

static const struct api_member create_hsm_members[] = {
    {"ClusterId", &shape_text, true, "The ID of the cluster to add the HSM to"},
    {"AvailabilityZone", &shape_text, true,
	"The Availability Zone for the HSM. The cluster must have a subnet in this zone"},
    {"IpAddress", &shape_text, false,
	"An unused IP address in the subnet. By default, an address is assigned automatically"},
};

static const struct reply_node hsm_members[] = {{"Hsm", REPLY_OBJECT, 0, hsm_fields, HSM_FIELDS}};

static const struct api_help create_hsm_help = {
    .summary = "Add an HSM to a cluster",
    .description =
	"Adds an HSM to a cluster. The first HSM in a new cluster generates the cluster's key and "
	"certificate signing request, which describe-clusters shows in the ClusterCsr field. You "
	"can't add a second HSM until the cluster is active.\n\n"
	"The response doesn't include EniId or an automatically assigned EniIp, which is a random "
	"address in the subnet. Read them from describe-clusters after the HSM becomes active.\n\n"
	"When you add an HSM to an active cluster, one existing HSM is backed up, and the backup "
	"is "
	"restored to the new HSM. The backup omits any users or keys that are missing from the "
	"existing HSM. If the cluster has no other HSMs, its newest backup is used.\n\n"
	"The new HSM misses any changes that you make between the backup and the time it becomes "
	"active. Token keys are later copied to it automatically, but users and policies aren't. "
	"If you have run 'localhsm set lag realistic', the backup is taken 49 seconds after the "
	"call. The HSM becomes active 313 seconds after the call.",
    .examples = {{"Add an HSM to a cluster",
	"cloudhsmv2 create-hsm --cluster-id <CLUSTER_ID> --availability-zone us-east-1a"}},
};

static int create_hsm(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	const char *address = input_text(input, "IpAddress");
	/* Returning a requested address is the guess REQUESTED_ADDRESS. */
	const unsigned omitted = OMIT_ENI_ID | OMIT_ENI_IP_V6 | (address ? 0 : OMIT_ENI_IP);
	const struct trial_port *trial = store_ports(estate_store(estate))->trial;
	struct hsm_view hsm;
	int rc = estate_create_hsm(estate, input_text(input, "ClusterId"),
	    input_text(input, "AvailabilityZone"), address, &hsm, err);

	if (rc == 0)
		output_hsm(answer, "Hsm", &hsm, omitted);
	if (rc == 0 && trial && trial->event)
		trial->event(EVENT_NEW_HSM, hsm.hsm_id);
	return rc;
}

/* The DeleteHsm operation. */

static const struct api_member delete_hsm_members[] = {
    {"ClusterId", &shape_text, true, "The ID of the cluster that contains the HSM"},
    {"HsmId", &shape_text, false, "The ID of the HSM to delete"},
    {"EniId", &shape_text, false, "The ID of the HSM's elastic network interface (ENI)"},
    {"EniIp", &shape_text, false, "The IP address of the HSM to delete"},
};

static const struct reply_node hsm_id_members[] = {{.name = "HsmId", .type = REPLY_STRING}};

static const struct api_help delete_hsm_help = {
    .summary = "Delete an HSM",
    .description = "Deletes an HSM from a cluster. To identify the HSM, specify exactly one of "
		   "--hsm-id, --eni-id, or --eni-ip. An active cluster is backed up first, so you "
		   "can delete its last HSM and add a new one later.",
    .examples = {{"Delete the HSM that has a specific IP address",
	"cloudhsmv2 delete-hsm --cluster-id <CLUSTER_ID> --eni-ip 10.0.2.4"}},
};

static int delete_hsm(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	char deleted[RESOURCE_ID_MAX + 1];
	int rc =
	    estate_delete_hsm(estate, input_text(input, "ClusterId"), input_text(input, "HsmId"),
		input_text(input, "EniId"), input_text(input, "EniIp"), deleted, err);

	if (rc == 0)
		json_write_text(answer, "HsmId", deleted);
	return rc;
}

static const struct api_operation operations[] = {
    {"CreateHsm", false, INPUT(create_hsm_members), create_hsm, ANSWER(hsm_members),
	&create_hsm_help},
    {"DeleteHsm", false, INPUT(delete_hsm_members), delete_hsm, ANSWER(hsm_id_members),
	&delete_hsm_help},
};
const struct api_group hsm_operations = {operations, ARRAY_LENGTH(operations)};
