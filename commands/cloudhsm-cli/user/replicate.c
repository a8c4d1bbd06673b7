/* user replicate */
#include "commands/cloudhsm-cli/commands.h"

#include "cli/args.h"
#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/cloudhsm-cli/user/reply.h"
#include "commands/common/roles.h"
#include "localhsm/user.h"

enum option { OPT_USERNAME, OPT_ROLE, OPT_SOURCE_CLUSTER_ID, OPT_DESTINATION_CLUSTER_ID };

static const struct option_spec options[] = {
    [OPT_USERNAME] = USERNAME_OPTION("Username of the user to replicate"),
    [OPT_ROLE] = ROLE_OPTION,
    [OPT_SOURCE_CLUSTER_ID] = SOURCE_CLUSTER_OPTION("the user"),
    [OPT_DESTINATION_CLUSTER_ID] = DESTINATION_CLUSTER_OPTION("the user"),
};

static const struct reply_node answer = OBJECT_OF({
    OBJECT_NODE("user", user_view_fields),
    {.name = "message", .type = REPLY_STRING},
});

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	struct user_view user;
	int rc = user_replicate(app->source, app->destination, args_text(args, OPT_USERNAME),
	    option_role(args, OPT_ROLE), &user, err);

	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	user_view_reply(reply, "user", &user);
	reply_string(reply, "message", "Successfully replicated user");
	reply_end(reply);
	return 0;
}

const struct command command_user_replicate = {
    .path = "user replicate",
    .summary = "Replicate a user from a source to a destination cluster",
    .description =
	"Copies a user to a clone of the cluster, including the user's password hash and the "
	"public key for MFA and quorum authentication. Two clusters are clones if one was created "
	"from a backup of the other, or if both were created from backups of the same cluster. "
	"Both clusters must be in the configuration file.\n\n"
	"You must be logged in to both clusters as an admin. In an interactive session, log in to "
	"each cluster with --cluster-id. For a single command, set CLOUDHSM_ROLE and CLOUDHSM_PIN "
	"for the source, and DESTINATION_CLOUDHSM_ROLE and DESTINATION_CLOUDHSM_PIN for the "
	"destination.\n\n"
	"The user must exist on all of the source's HSMs, with the same role, lock status, MFA "
	"settings, and quorum registration. A destination HSM that already has the user is "
	"unchanged. An HSM rejects the copy if it has a different user with the same name. The "
	"error message says how many HSMs rejected the user. The other HSMs keep their complete "
	"copies. You can't copy users from hsm2m.medium to hsm1.medium.\n\n"
	"This command doesn't accept quorum approval. It therefore can't add a user if the "
	"destination's 'user' service has a quorum value of 2 or more. In that case, use 'user "
	"create' instead.",
    OPTIONS(options),
    EXAMPLES({
	{"Copy a crypto user to a clone of the cluster",
	    "user replicate --username carol --role crypto-user --source-cluster-id "
	    "<SOURCE_CLUSTER_ID> --destination-cluster-id <DESTINATION_CLUSTER_ID>"},
    }),
    .reply = &answer,
    .needs = NEEDS_TWO_CLUSTERS,
    .roles = BY_ADMIN,
    .run = run,
};
