/* Implements the getHSMInfo, getPartitionInfo, and getCert commands of cloudhsm_mgmt_util. */
#include "commands/sdk3/cloudhsm_mgmt_util/commands.h"

#include "base/guess.h"

struct info_type {
	const char *name;
	int (*print)(struct reply *reply, struct connection *connection, struct error *err);
};

static int describe(struct cmu_call *call, struct error *err)
{
	const struct info_type *info_type = call->data;
	int rc;

	reply_print(call->reply, "%16s*** Server %zu %s Info ***\n\n", "", call->server->number,
	    info_type->name);
	rc = info_type->print(call->reply, call->connection, err);
	reply_print(call->reply, "\n");
	return rc;
}

static int describe_all(struct cmu_call *call, struct error *err)
{
	const struct info_type *info_type = call->data;

	reply_print(call->reply, "Getting %s Info on %zu nodes\n", info_type->name,
	    cmu_target_count(call->app));
	return cmu_for_each_server(call, err);
}

static int run_hsm_info(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	struct info_type info_type = {"HSM", sdk3_print_hsm_info};

	return describe_all(&(struct cmu_call){context->app, args, reply, &info_type}, err);
}

const struct command cmu_get_hsm_info = {
    CMU_ENTRY("getHSMInfo", "Show the hardware", "getHSMInfo"),
    .summary = "Gets the HSM Information",
    .description = "Shows the model, serial number, FIPS state, and versions of each HSM. The "
		   "memory and temperature values aren't simulated and never change.",
    .data = CMU_STEP(describe),
    .run = run_hsm_info,
};

static int run_partition_info(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	struct info_type info_type = {"Partition", sdk3_print_partition_info};

	guess_record(GUESS_CMU_PARTITION_INFO);
	return describe_all(&(struct cmu_call){context->app, args, reply, &info_type}, err);
}

const struct command cmu_get_partition_info = {
    CMU_ENTRY("getPartitionInfo", "Show how full the HSMs are", "getPartitionInfo"),
    .summary = "Gets the Partition Information",
    .description = "Shows the current and maximum number of users and keys on each HSM. Also shows "
		   "the quorum minimum values (M values).",
    .data = CMU_STEP(describe),
    .run = run_partition_info,
};

enum { OPT_FILE, OPT_CERTIFICATE };

static const struct option_spec cert_options[] = {
    [OPT_FILE] = {CMU_REQUIRED(OPTION_PATH, "file", "specifies the file to write") |
		  OPTION_WRITTEN},
    [OPT_CERTIFICATE] = {CMU_CHOICE(
	"certificate type", "specifies the certificate", sdk3_certificates, SDK3_CERTIFICATES)},
};

static int get_cert(struct cmu_call *call, struct error *err)
{
	int rc = sdk3_save_certificate(call->connection, args_choice(call->args, OPT_CERTIFICATE),
	    args_text(call->args, OPT_FILE), err);

	if (rc == 0)
		reply_print(call->reply, "getCert Success\n");
	return rc;
}

const struct command cmu_get_cert = {
    CMU_ENTRY("getCert", "Save the customer's root certificate", "getCert root.crt 4"),
    .summary = "Gets a certificate of an HSM",
    .description = "Writes one of the HSM's certificates to a PEM file. You must first select an "
		   "HSM with the 'server' command.",
    OPTIONS(cert_options),
    .needs = CMU_SERVER_MODE,
    .roles = CMU_ANY_LOGIN,
    .data = CMU_STEP(get_cert),
    .run = cmu_run,
};
