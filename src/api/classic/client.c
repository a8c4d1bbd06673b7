/*
 * Implements the CloudHSM Classic operations on Luna clients. These operations only store client
 * records. To register a client with an HSM appliance, users run the CloudHSM Classic CLI.
 */
#include "api/classic/private.h"

#include "base/validation.h"
#include "localhsm/x509-parts.h"

#include <ctype.h>
#include <string.h>

#define FINGERPRINT "CertificateFingerprint"

static const struct api_shape label = PATTERN("[a-zA-Z0-9_.-]{2,64}");

/*
 * Parses the request's certificate, and rejects it if another client already uses it. 'arn'
 * identifies the client that is being modified, or is NULL for a new client.
 */
static int read_certificate(struct classic_call *call, const char *arn, struct x509_parts *parts)
{
	const char *pem = input_text(call->input, "Certificate");
	int rc = x509_read(pem, strlen(pem), parts, call->err);

	if (rc == ERR_CERTIFICATE_INVALID)
		return CLASSIC_REFUSE(call, "Certificate is not an X.509 certificate in PEM form.");
	if (rc == 0)
		rc = classic_search(call, LUNA_ROW_API_CLIENT, FINGERPRINT, parts->fingerprint);
	if (rc == 0 && call->resource.record && (!arn || strcmp(arn, call->resource.row.name) != 0))
		rc = CLASSIC_REFUSE(
		    call, "Client %s has this certificate already.", call->resource.row.name);
	return rc;
}

/* Updates the client identified by 'arn', or creates a client if 'arn' is NULL. */
static int put_client(struct classic_call *call, const char *arn)
{
	const char *given = input_text(call->input, "Label");
	struct x509_parts parts;
	int rc = read_certificate(call, arn, &parts);

	if (rc == 0)
		rc = arn ? classic_find(call, LUNA_ROW_API_CLIENT, arn)
			 : classic_new(call, LUNA_ROW_API_CLIENT);
	if (rc == 0 && !arn && !given && pattern_match(label.regex, parts.common_name) != 0)
		rc = CLASSIC_REFUSE(call,
		    "The common name of the certificate labels the client, and must match %s.",
		    label.pattern);
	if (rc == 0) {
		if (!arn)
			classic_set(call, "Label", given ? given : parts.common_name);
		classic_set(call, "Certificate", input_text(call->input, "Certificate"));
		classic_set(call, FINGERPRINT, parts.fingerprint);
		classic_touch(call);
		rc = classic_save(call, "ClientArn");
	}
	x509_parts_done(&parts);
	return rc;
}

static int create(struct classic_call *call)
{
	return put_client(call, NULL);
}
CLASSIC_OPERATION(create, LUNA_WRITE)

static int modify(struct classic_call *call)
{
	return put_client(call, input_text(call->input, "ClientArn"));
}
CLASSIC_OPERATION(modify, LUNA_WRITE)

static int describe(struct classic_call *call)
{
	const char *arn = input_text(call->input, "ClientArn");
	const char *given = input_text(call->input, FINGERPRINT);
	char wanted[X509_FINGERPRINT_SIZE] = "";
	int rc;

	if (!arn && !given)
		return CLASSIC_REFUSE(
		    call, "Either ClientArn or " FINGERPRINT " must be specified.");
	for (size_t i = 0; given && i + 1 < sizeof(wanted) && given[i]; i++)
		wanted[i] = (char)toupper((unsigned char)given[i]);
	rc = arn ? classic_find(call, LUNA_ROW_API_CLIENT, arn)
		 : classic_search(call, LUNA_ROW_API_CLIENT, FINGERPRINT, wanted);
	if (rc == 0 && given && strcmp(wanted, classic_text(call, FINGERPRINT)) != 0)
		rc = CLASSIC_REFUSE(call, "No client matches the fingerprint %s.", given);
	json_write_text(call->answer, "ClientArn", call->resource.row.name);
	classic_write_field(call, "Certificate");
	classic_write_field(call, FINGERPRINT);
	classic_write_field(call, "LastModifiedTimestamp");
	classic_write_field(call, "Label");
	return rc;
}
CLASSIC_OPERATION(describe, LUNA_READ)

static int delete_client(struct classic_call *call)
{
	int rc = classic_find(call, LUNA_ROW_API_CLIENT, input_text(call->input, "ClientArn"));

	json_write_text(call->answer, "Status", "Successful");
	return rc == 0 ? store_luna_remove(call->store, call->resource.row.number, call->err) : rc;
}
CLASSIC_OPERATION(delete_client, LUNA_WRITE)

static int list(struct classic_call *call)
{
	return classic_list(call, LUNA_ROW_API_CLIENT, "ClientList", NULL);
}
CLASSIC_OPERATION(list, LUNA_READ)

static const struct api_shape fingerprint =
    PATTERN("([0-9a-fA-F][0-9a-fA-F]:){15}[0-9a-fA-F][0-9a-fA-F]");
/*
 * The certificate is treated as a secret, because users can pass the private key file by mistake.
 */
static const struct api_shape certificate = {.type = JSON_STRING,
    .min = 600,
    .max = 2400,
    .flags = API_SECRET,
    .pattern = "[\\w :+=./\\n-]*",
    .regex = "^[a-zA-Z0-9_ :+=./\n-]*$"};

static const struct api_member create_members[] = {
    {"Label", &label, false},
    {"Certificate", &certificate, true},
};
static const struct api_member modify_members[] = {
    {"ClientArn", &classic_client_arn, true},
    {"Certificate", &certificate, true},
};
static const struct api_member describe_members[] = {
    {"ClientArn", &classic_client_arn, false},
    {FINGERPRINT, &fingerprint, false},
};
static const struct api_member delete_members[] = {{"ClientArn", &classic_client_arn, true}};

static const struct api_operation operations[] = {
    {"CreateLunaClient", false, INPUT(create_members), run_create},
    {"ModifyLunaClient", false, INPUT(modify_members), run_modify},
    {"DescribeLunaClient", true, INPUT(describe_members), run_describe},
    {"DeleteLunaClient", false, INPUT(delete_members), run_delete_client},
    {"ListLunaClients", true, INPUT(classic_list_members), run_list},
};
const struct api_group classic_client_operations = {operations, ARRAY_LENGTH(operations)};
