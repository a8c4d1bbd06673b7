/* cluster activate */
#include "commands/cloudhsm-cli/commands.h"

#include "base/secret.h"
#include "cli/new-password.h"
#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/client.h"
#include "localhsm/hsm-rules.h"

enum option { OPT_CLUSTER_ID, OPT_PASSWORD };

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,
    [OPT_PASSWORD] =
	{
	    .name = "password",
	    .type = OPTION_SECRET,
	    .help = "Password for the first admin, in plain text. If omitted, you are prompted "
		    "twice",
	    .flags = OPTION_IN_USAGE,
	},
};

static const struct reply_node answer = {.name = "", .type = REPLY_STRING};

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	struct secret password = SECRET_INIT;
	int rc = option_password(context, args, OPT_PASSWORD, ASK_TWICE, &password, err);

	if (rc == 0)
		rc = client_activate(app->connection, &password, err);
	new_password_advise(context, NULL, &password);
	secret_done(&password);
	if (rc == 0)
		reply_string(reply, NULL, "Cluster activation successful");
	return rc;
}

const struct command command_cluster_activate = {
    .path = "cluster activate",
    .summary = "Activate a cluster",
    .description = "Activates a cluster by setting the password of its first admin. The cluster "
		   "must be initialized and have an HSM. Activation changes the role of the user "
		   "named admin from unactivated-admin to admin. It also changes the cluster's "
		   "state to ACTIVE, and creates a backup. You can activate a cluster only once. A "
		   "cluster that was created from a backup doesn't need to be activated.\n\n"
		   "This command doesn't require a login, and ignores CLOUDHSM_ROLE and "
		   "CLOUDHSM_PIN. The password must have " PASSWORD_TEXT ", and can't contain a "
		   "colon.",
    OPTIONS(options),
    EXAMPLES({{"Activate a new cluster", "cluster activate --password Passw0rd!"}}),
    .reply = &answer,
    .needs = NEEDS_CLUSTER,
    .run = run,
};
