/*
 * Implements getHSMInfo, getPartitionInfo, listUsers, and getCert, which query only the cluster's
 * first HSM.
 */
#include "commands/sdk3/key_mgmt_util/commands.h"

#include "base/guess.h"
#include "commands/sdk3/dialect.h"
#include "commands/sdk3/hsm.h"
#include "commands/sdk3/key_mgmt_util/options.h"

#include <stdlib.h>

static int finish_output(const struct kmu_app *app, struct reply *reply, int rc)
{
	if (rc == 0) {
		reply_print(reply, "\n");
		kmu_print_success(app, reply);
	}
	return rc;
}

static int get_hsm_info(struct command_context *context, const struct args *args UNUSED,
    struct reply *reply, struct error *err)
{
	const struct kmu_app *app = context->app;

	return finish_output(app, reply, sdk3_print_hsm_info(reply, app->connection, err));
}

const struct command kmu_get_hsm_info = {
    .path = "getHSMInfo",
    .summary = "Gets the HSM Information",
    .description =
	"Shows the model, serial number, FIPS state, and versions of one HSM in the cluster.",
    EXAMPLE("Show the hardware", "getHSMInfo"),
    .needs = KMU_CLUSTER,
    .data = KMU_CALL("Cfm3GetHSMInfo"),
    .run = get_hsm_info,
};

static int get_partition_info(struct command_context *context, const struct args *args UNUSED,
    struct reply *reply, struct error *err)
{
	const struct kmu_app *app = context->app;

	guess_record(GUESS_KMU_PARTITION_INFO);
	return finish_output(app, reply, sdk3_print_partition_info(reply, app->connection, err));
}

const struct command kmu_get_partition_info = {
    .path = "getPartitionInfo",
    .summary = "Gets the Partition Information",
    .description = "Shows the current and maximum number of users and keys on one HSM in the "
		   "cluster. Also shows the quorum minimum values (M values).",
    EXAMPLE("Show how full the HSM is", "getPartitionInfo"),
    .needs = KMU_CLUSTER,
    .data = KMU_CALL("Cfm3GetPartitionInfo"),
    .run = get_partition_info,
};

static int list_users(struct command_context *context, const struct args *args UNUSED,
    struct reply *reply, struct error *err)
{
	const struct kmu_app *app = context->app;
	struct hsm_user *users = NULL;
	size_t count = 0;
	int rc = hsm_user_list(app->connection, &users, &count, err);

	if (rc != 0)
		return rc;
	reply_print(reply, "\tNumber Of Users found %zu\n\n\t%-12s%-12s%-16s%-20s%-14s%-24s%s\n",
	    count, "Index", "User ID", "User Type", "User Name", "MofnPubKey", "LoginFailureCnt",
	    "2FA");
	for (size_t i = 0; i < count; i++)
		reply_print(reply, "\t%-16zu%2u%6s%-16s%-25s %-17s%-16u%s\n", i + 1, users[i].id,
		    "", sdk3_listed_type(app->base.dialect, &users[i]), users[i].name,
		    sdk3_yes_no(users[i].quorum), users[i].failures, sdk3_yes_no(users[i].mfa));
	free(users);
	return finish_output(app, reply, 0);
}

const struct command kmu_list_users = {
    .path = "listUsers",
    .summary = "Lists all users of a partition",
    .description = "Lists the users on one HSM in the cluster. You can pass the listed user IDs to "
		   "the -u option of other commands.",
    EXAMPLE("List the users", "listUsers"),
    .needs = KMU_CLUSTER,
    .data = KMU_CALL("Cfm3ListUsers"),
    .run = list_users,
};

static int get_cert(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct kmu_app *app = context->app;
	int rc = sdk3_save_certificate(
	    app->connection, (int)kmu_choice(args, "s"), args_text_by_name(args, "f"), err);

	if (rc == 0)
		reply_print(reply, "Cfm3GetCert() returned 0 :HSM Return: SUCCESS\n");
	return rc;
}

static const struct option_spec cert_options[] = {
    FILE_OPTION("f", "the file to write the certificate to", OPTION_REQUIRED | OPTION_WRITTEN),
    CHOICE_OPTION("s", "certificate type", "the certificate", sdk3_certificates, OPTION_REQUIRED),
};

const struct command kmu_get_cert = {
    .path = "getCert",
    .summary = "Gets Partition Certificates stored on HSM",
    .description = "Writes one of the cluster's certificates to a PEM file.",
    OPTIONS(cert_options),
    EXAMPLE("Save the customer's root certificate", "getCert -f root.crt -s 4"),
    .roles = KMU_CU | KMU_CO,
    .data = KMU_CALL("Cfm3GetCert", KMU_NO_INDENT),
    .run = get_cert,
};
