/* user delete */
#include "commands/cloudhsm-cli/commands.h"

#include "cli/args.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/cloudhsm-cli/user/reply.h"
#include "commands/common/roles.h"
#include "localhsm/quorum.h"
#include "localhsm/user.h"

enum option { OPT_CLUSTER_ID, OPT_USERNAME, OPT_ROLE, OPT_APPROVAL };

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,
    [OPT_USERNAME] = USERNAME_OPTION("Username of the user to delete"),
    [OPT_ROLE] = ROLE_OPTION,
    [OPT_APPROVAL] = APPROVAL_OPTION,
};

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	enum user_role role = option_role(args, OPT_ROLE);
	struct quorum_approval *approval = NULL;
	char username[USERNAME_MAX + 1];
	int rc = user_name_normalise(args_text(args, OPT_USERNAME), username, err);

	if (rc == 0)
		rc = option_approval(args, OPT_APPROVAL, &approval, err);
	if (rc == 0)
		rc = user_delete(
		    app->connection, args_text(args, OPT_USERNAME), role, approval, err);
	quorum_approval_free(approval);
	if (rc == 0)
		user_reply_fill(reply, username, role);
	return rc;
}

const struct command command_user_delete = {
    .path = "user delete",
    .summary = "Delete a user",
    .description =
	"Deletes a user from every HSM in the cluster. Only admins can run this command.\n\n"
	"You can't delete a user who owns keys, so log in as that user and delete the keys first. "
	"You also can't delete a user who is logged in, including yourself. If --role doesn't "
	"match the user's role, the command reports that the user wasn't found.\n\n"
	"If user management requires a quorum, keep more registered admins than the quorum value. "
	"With too few admins, you permanently lose the ability to create, delete, or change "
	"users.\n\n"
	"Deleting a user also removes that user's access to shared keys, even if those keys "
	"require a quorum. If a key is left with fewer users than its quorum value, its operations "
	"can never be approved again.\n\n" APPROVAL_TEXT("user"),
    OPTIONS(options),
    EXAMPLES({
	{"Delete a crypto user who owns no keys", "user delete --username bob --role crypto-user"},
    }),
    .reply = &user_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_ADMIN,
    .run = run,
};
