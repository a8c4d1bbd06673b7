/* user list */
#include "commands/cloudhsm-cli/commands.h"

#include "base/guess.h"
#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/cloudhsm-cli/user/reply.h"
#include "commands/common/roles.h"
#include "localhsm/user.h"

#include <stdlib.h>

static const struct reply_node user_node = OBJECT_NODE("", user_view_fields);

static const struct reply_node answer = OBJECT_OF({
    LIST_NODE("users", &user_node),
});

static int run(struct command_context *context, const struct args *args UNUSED, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	struct user_view *users = NULL;
	size_t count = 0;
	int rc = user_list(app->connection, &users, &count, err);

	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	reply_array(reply, "users");
	for (size_t i = 0; i < count; i++)
		user_view_reply(reply, NULL, &users[guess_list_index(i, count)]);
	reply_end(reply);
	reply_end(reply);
	free(users);
	return 0;
}

const struct command command_user_list = {
    .path = "user list",
    .summary = "List the users in your cluster",
    .description =
	"Lists the cluster's users in the order in which they were created. The built-in user "
	"app_user is listed last. This command doesn't require a login. However, if CLOUDHSM_ROLE "
	"and CLOUDHSM_PIN are set, a single command logs in with them and fails if they are "
	"wrong.\n\n"
	"The 'locked' field is the string \"true\" or \"false\". The 'role' field is "
	"\"unactivated-admin\" for the first admin of a cluster that hasn't been activated. The "
	"'mfa' and 'quorum' fields list the token-sign strategy as \"enabled\" if the user has "
	"registered a key for that purpose. Any of these fields can show \"inconsistent\" if the "
	"HSMs disagree.\n\n"
	"The cluster-coverage field is \"full\" if the user is identical on every HSM in the "
	"cluster, and \"inconsistent\" otherwise. To fix inconsistent coverage, create the user "
	"again.",
    OPTIONS_OF(CLUSTER_ID_OPTION),
    EXAMPLES({{"List the users", "user list"}}),
    .reply = &answer,
    .needs = NEEDS_CLUSTER | MAY_LOGIN,
    .run = run,
};
