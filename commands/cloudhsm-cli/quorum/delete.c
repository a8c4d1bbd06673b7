/* quorum token-sign delete */
#include "commands/cloudhsm-cli/commands.h"

#include "cli/args.h"
#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/quorum.h"

enum option { OPT_CLUSTER_ID, OPT_SCOPE };
enum scope { SCOPE_USER, SCOPE_ALL };

static const struct option_choice scopes[] = {
    [SCOPE_USER] = {.value = "user", .help = "Your own tokens"},
    [SCOPE_ALL] = {.value = "all", .help = "The tokens of all users"},
};

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,
    [OPT_SCOPE] =
	{
	    .name = "scope",
	    CHOICES(scopes),
	    .help = "Whose tokens to delete",
	    .flags = OPTION_REQUIRED,
	},
};

static const struct reply_node answer = {.name = "", .type = REPLY_STRING};

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	int rc =
	    quorum_delete_tokens(app->connection, args_choice(args, OPT_SCOPE) == SCOPE_ALL, err);

	if (rc == 0)
		reply_string(reply, NULL, "Deletion of quorum token(s) successful");
	return rc;
}

const struct command command_quorum_token_sign_delete = {
    .path = "quorum token-sign delete",
    .summary = "Delete one or more Quorum Tokens",
    .description =
	"Deletes your own quorum tokens, or those of all users, from every HSM in the cluster. A "
	"token file can't approve an operation after its token is deleted. Only admins can run "
	"this command. It succeeds even if there are no tokens to delete.",
    OPTIONS(options),
    EXAMPLES({
	{"Delete your own tokens", "quorum token-sign delete --scope user"},
	{"Delete all tokens", "quorum token-sign delete --scope all"},
    }),
    .reply = &answer,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_ADMIN,
    .run = run,
};
