/* Creates Luna appliances, initializes them, and creates their partitions. */
#include "lab/luna.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/ports.h"
#include "json/json.h"
#include "localhsm/api-model.h"
#include "localhsm/api.h"
#include "localhsm/estate.h"
#include "localhsm/resource.h"
#include "localhsm/waits.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define ZONES 3

/*
 * Calls a CloudHSM Classic API operation, and appends one field of the response to 'value'.
 * 'member' is the name of that field. Frees 'input'.
 */
static int call_classic_api(struct estate *estate, const char *operation, struct bytes *input,
    const char *member, struct bytes *value, struct error *err)
{
	static const struct api_caller caller = {
	    .source_ip = "127.0.0.1", .user_agent = "localhsm up", .service = &api_cloudhsm};
	char reason[128];
	struct json *response = NULL,
		    *tree = json_parse(bytes_text(input), input->len, reason, sizeof(reason));
	int rc = tree ? api_call_tree(estate, &caller, operation, tree, &response, err)
		      : error_raise(err, ERR_MEMORY);
	const char *text = rc == 0 ? json_string(json_member(response, member)) : NULL;

	if (text)
		bytes_append_text(value, text);
	json_free(response);
	json_free(tree);
	bytes_done(input);
	return rc == 0 && bytes_failed(value) ? error_raise(err, ERR_MEMORY) : rc;
}

/*
 * Creates one Luna appliance. Appliances are assigned to Availability Zones in round-robin order.
 * The SSH key is a placeholder, because nobody connects to a simulated appliance over SSH.
 */
static int create_appliance(
    struct estate *estate, size_t index, uint64_t *serial, struct error *err)
{
	struct bytes input = BYTES_INIT, arn = BYTES_INIT, number = BYTES_INIT;
	char account[ACCOUNT_SIZE], role[ARN_IAM_SIZE];
	int rc = estate_account(estate, account, err);

	if (rc != 0)
		return rc;
	arn_format_iam(estate_chosen_region(estate), account, "role/cloudhsm", role);
	bytes_append_format(&input,
	    "{\"SubnetId\": \"subnet-0000001%c\", \"SshKey\": \"ssh-rsa AAAA localhsm\", "
	    "\"IamRoleArn\": \"%s\", \"SubscriptionType\": \"PRODUCTION\"}",
	    'a' + (int)(index % ZONES), role);
	rc = call_classic_api(estate, "CreateHsm", &input, "HsmArn", &arn, err);
	if (rc == 0) {
		bytes_append_format(&input, "{\"HsmArn\": \"%s\"}", bytes_text(&arn));
		rc = call_classic_api(estate, "DescribeHsm", &input, "SerialNumber", &number, err);
	}
	*serial = strtoull(bytes_text(&number), NULL, 10);
	bytes_done(&arn);
	bytes_done(&number);
	return rc;
}

/* Initializes the appliance's HSM, and leaves the security officer (SO) logged in. */
static int initialize(struct store *store, const struct lab_luna_request *request, uint64_t serial,
    struct luna_so *so, struct error *err)
{
	char label[LUNA_LABEL_MAX + 1];
	int rc;

	(void)snprintf(label, sizeof(label), "luna%" PRIu64, serial);
	rc = luna_hsm_init(store, serial, label, request->so_password, request->domain, err);
	if (rc == 0)
		rc = luna_so_login(store, serial, request->so_password, so, err);
	if (rc != 0 || !request->is_fips)
		return rc;
	rc = luna_hsm_set_policy(store, so, LUNA_ALLOW_NON_FIPS, 0, err);
	return rc == 0 ? luna_so_login(store, serial, request->so_password, so, err) : rc;
}

static int set_up(
    struct store *store, const struct lab_luna_request *request, uint64_t serial, struct error *err)
{
	char name[LUNA_NAME_MAX + 1];
	const struct luna_new_partition wanted = {.name = name, .password = request->pin};
	struct luna_partition partition;
	struct luna_so so;
	int rc = initialize(store, request, serial, &so, err);

	if (rc == 0)
		rc = luna_client_register(store, serial, request->client, request->client, err);
	for (size_t i = 0; rc == 0 && i < request->partitions; i++) {
		(void)snprintf(name, sizeof(name), "partition%zu", i + 1);
		rc = luna_partition_create(store, &so, &wanted, &partition, err);
		if (rc == 0)
			rc = luna_client_assign(store, request->client, partition.serial, err);
	}
	return rc;
}

int lab_make_luna(struct estate *estate, const struct ports *ports,
    const struct lab_luna_request *request, uint64_t *serials, struct error *err)
{
	int rc = estate_finish_pending(estate, err);

	if (rc == 0)
		rc = estate_bundle_begin(estate, err);
	if (rc != 0)
		return rc;
	estate_skip_lag(estate);
	for (size_t i = 0; rc == 0 && i < request->appliances; i++) {
		ports_progress(ports, "Creating appliances", i, request->appliances);
		rc = create_appliance(estate, i, &serials[i], err);
		if (rc == 0)
			rc = set_up(estate_store(estate), request, serials[i], err);
		if (rc == 0)
			rc = ports_check_interrupt(ports, err);
	}
	return estate_bundle_end(estate, rc, err);
}
