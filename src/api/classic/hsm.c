/* Implements the CreateHsm, ModifyHsm, and DeleteHsm operations of CloudHSM Classic. */
#include "api/classic/private.h"

#include "base/bytes.h"
#include "base/time.h"
#include "crypto/crypto.h"

#define CERTIFICATE_DAYS 3653

static void set_date(struct classic_call *call, const char *member)
{
	char text[TIME_TEXT_SIZE];

	classic_set(call, member, time_format(store_now(call->store), TIME_RFC3339, text));
}

/*
 * Creates the appliance's TLS certificate. No client ever makes a TLS connection to the simulated
 * appliance, so the private key is discarded. An EC key is used because it is fast to generate.
 */
static int make_server_certificate(struct classic_call *call)
{
	struct bytes public_key = BYTES_INIT, pem = BYTES_INIT;
	struct secret key = SECRET_INIT;
	int rc = crypto_generate(EC_SPEC(CURVE_SECP384R1), &key, &public_key, call->err);

	if (rc == 0)
		rc = crypto_root_ca(&key, classic_text(call, "EniIp"),
		    store_now(call->store) / USEC_PER_SEC, CERTIFICATE_DAYS, &pem, call->err);
	classic_set(call, "ServerCert", bytes_text(&pem));
	set_date(call, "ServerCertLastUpdated");
	secret_done(&key);
	bytes_done(&public_key);
	bytes_done(&pem);
	return rc;
}

static int configure(struct classic_call *call, enum classic_status status)
{
	int rc = classic_configure_network(call);

	classic_set(call, "IamRoleArn", input_text(call->input, "IamRoleArn"));
	if (rc == 0 && (input_text(call->input, "SubnetId") || input_text(call->input, "EniIp")))
		rc = make_server_certificate(call);
	return rc == 0 ? classic_begin_status(call, status) : rc;
}

static int provision(struct classic_call *call)
{
	struct luna_appliance appliance;
	int rc = classic_new(call, LUNA_ROW_API_HSM);

	if (rc == 0)
		rc = configure(call, CLASSIC_PENDING);
	if (rc == 0)
		rc = luna_appliance_create(call->store, classic_text(call, "EniIp"),
		    classic_number(call, "Due"), &appliance, call->err);
	if (rc != 0)
		return rc;
	classic_set_number(call, "SerialNumber", (int64_t)appliance.serial);
	classic_set(call, "VendorName", "SafeNet Inc.");
	classic_set(call, "HsmType", "Luna SA 7000");
	classic_set(call, "SoftwareVersion", LUNA_SOFTWARE);
	classic_set(call, "SshPublicKey", input_text(call->input, "SshKey"));
	classic_set(call, "SubscriptionType", input_text(call->input, "SubscriptionType"));
	classic_set(call, "ClientToken", input_text(call->input, "ClientToken"));
	set_date(call, "SubscriptionStartDate");
	set_date(call, "SshKeyLastUpdated");
	return 0;
}

static int create(struct classic_call *call)
{
	const char *token = input_text(call->input, "ClientToken");
	int rc = token ? classic_search(call, LUNA_ROW_API_HSM, "ClientToken", token) : 0;

	if (rc == 0 && !call->resource.record)
		rc = provision(call);
	return rc == 0 ? classic_save(call, "HsmArn") : rc;
}
CLASSIC_OPERATION(create, LUNA_WRITE)

static int modify(struct classic_call *call)
{
	struct luna_appliance appliance;
	int rc = classic_find_running(call, &appliance);

	if (rc == 0)
		rc = configure(call, CLASSIC_UPDATING);
	if (rc == 0)
		rc = luna_appliance_move(
		    call->store, appliance.serial, classic_text(call, "EniIp"), call->err);
	return rc == 0 ? classic_save(call, "HsmArn") : rc;
}
CLASSIC_OPERATION(modify, LUNA_WRITE)

static int terminate(struct classic_call *call)
{
	struct luna_appliance appliance;
	int rc = classic_find_running(call, &appliance);

	if (rc == 0 && appliance.is_initialized) {
		rc = error_raisef(call->err, ERR_CLASSIC_STATE,
		    "HSM %s is not zeroized. Zeroize it before you delete it.",
		    call->resource.row.name);
		error_advise(call->err,
		    "Zeroizing an HSM erases all of its keys. To zeroize this HSM, run: "
		    "LOCALHSM_LUNA=%s lunash hsm factoryReset",
		    appliance.address);
	}
	if (rc == 0)
		rc = luna_appliance_delete(call->store, appliance.serial, call->err);
	if (rc == 0)
		rc = classic_begin_status(call, CLASSIC_TERMINATING);
	if (rc != 0)
		return rc;
	json_remove(call->resource.record, "EniId");
	json_remove(call->resource.record, "EniIp");
	set_date(call, "SubscriptionEndDate");
	json_write_text(call->answer, "Status", "Successful");
	return classic_save(call, NULL);
}
CLASSIC_OPERATION(terminate, LUNA_WRITE)

static const char *const subscriptions[] = {"PRODUCTION", NULL};
static const struct api_shape subscription = {
    .type = JSON_STRING, .words = subscriptions, .sample = "PRODUCTION"};
static const struct api_shape subnet = PATTERN("subnet-[0-9a-f]{8}");
/* The SSH key is treated as a secret, because users can pass the private key by mistake. */
#define SSH_KEY "[a-zA-Z0-9+/= ._:\\\\@-]*"
static const struct api_shape ssh_key = {
    .type = JSON_STRING, .flags = API_SECRET, .pattern = SSH_KEY, .regex = "^" SSH_KEY "$"};
static const struct api_shape client_token = PATTERN("[a-zA-Z0-9]{1,64}");
static const struct api_shape external_id = MATCHING("[\\w :+=./-]*", "[a-zA-Z0-9_ :+=./-]*");
static const struct api_shape address =
    MATCHING("\\d{1,3}\\.\\d{1,3}\\.\\d{1,3}\\.\\d{1,3}", "([0-9]{1,3}\\.){3}[0-9]{1,3}");
static const struct api_shape role =
    MATCHING("arn:aws(-iso)?:iam::[0-9]{12}:role/[a-zA-Z0-9_\\+=,\\.\\-@]{1,64}",
	"arn:aws(-iso|-us-gov)?:iam::[0-9]{12}:role/[a-zA-Z0-9_+=,.@-]{1,64}");

static const struct api_member create_members[] = {
    {"SubnetId", &subnet, true},
    {"SshKey", &ssh_key, true},
    {"EniIp", &address, false},
    {"IamRoleArn", &role, true},
    {"ExternalId", &external_id, false},
    {"SubscriptionType", &subscription, true},
    {"ClientToken", &client_token, false},
    {"SyslogIp", &address, false},
};
static const struct api_member modify_members[] = {
    {"HsmArn", &classic_hsm_arn, true},
    {"SubnetId", &subnet, false},
    {"EniIp", &address, false},
    {"IamRoleArn", &role, false},
    {"ExternalId", &external_id, false},
    {"SyslogIp", &address, false},
};
static const struct api_member delete_members[] = {{"HsmArn", &classic_hsm_arn, true}};

static const struct api_operation operations[] = {
    {"CreateHsm", false, INPUT(create_members), run_create},
    {"ModifyHsm", false, INPUT(modify_members), run_modify},
    {"DeleteHsm", false, INPUT(delete_members), run_terminate},
};
const struct api_group classic_hsm_operations = {operations, ARRAY_LENGTH(operations)};
