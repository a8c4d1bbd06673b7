/* logout */
#include "commands/cloudhsm-cli/commands.h"

#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/client.h"

static const struct reply_node answer = {.name = "", .type = REPLY_STRING};

static int run(struct command_context *context, const struct args *args UNUSED, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	int rc = client_logout(app->connection, err);

	if (rc == 0)
		reply_string(reply, NULL, "Logout successful");
	return rc;
}

const struct command command_logout = {
    .path = "logout",
    .summary = "Logout of your cluster",
    .description =
	"Logs out of every HSM in the cluster. Any session keys that you created during the login "
	"are deleted. Logins to other clusters are not affected.",
    OPTIONS_OF(CLUSTER_ID_OPTION),
    EXAMPLES({{"Log out", "logout"}}),
    .reply = &answer,
    .needs = NEEDS_CLUSTER | MAY_LOGIN | IS_NO_REQUEST,
    .roles = BY_ADMIN | BY_CRYPTO_USER,
    .run = run,
};
