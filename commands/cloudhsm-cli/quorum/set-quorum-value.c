/* quorum token-sign set-quorum-value */
#include "commands/cloudhsm-cli/commands.h"

#include "cli/args.h"
#include "cli/reply.h"
#include "commands/cloudhsm-cli/advice/advice.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/hsm-rules.h"
#include "localhsm/quorum.h"

enum option { OPT_CLUSTER_ID, OPT_SERVICE, OPT_VALUE, OPT_APPROVAL };

/* In the order of enum quorum_service. */
static const struct option_choice services[QUORUM_VALUES] = {
    {.value = "user", .help = "Creating and deleting users, and changing other users' passwords or "
			      "MFA"},
    {.value = "quorum", .help = "Changing quorum values"},
    {.value = "cluster", .help = "Changing cluster-wide settings, such as mutual TLS"},
};

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,
    [OPT_SERVICE] =
	{
	    .name = "service",
	    CHOICES(services),
	    .help = "Service whose quorum value you want to set",
	    .flags = OPTION_REQUIRED,
	},
    [OPT_VALUE] =
	{
	    .name = "value",
	    .type = OPTION_U64,
	    .help = "Number of approvals that the service requires",
	    .max = UINT8_MAX, /* what is out of range is for the HSM to say */
	    .flags = OPTION_REQUIRED,
	},
    [OPT_APPROVAL] = APPROVAL_OPTION,
};

static const struct reply_node answer = {.name = "", .type = REPLY_STRING};

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	struct quorum_approval *approval = NULL;
	int rc = option_approval(args, OPT_APPROVAL, &approval, err);

	if (rc == 0)
		rc = quorum_set_value(app->connection,
		    (enum quorum_service)args_choice(args, OPT_SERVICE),
		    (unsigned)args_number(args, OPT_VALUE, 0), approval, err);
	quorum_approval_free(approval);
	if (rc != 0)
		return rc;
	reply_string(reply, NULL, "Set quorum value successful");
	advise_admin_quorum(context, (unsigned)args_number(args, OPT_VALUE, 0));
	return 0;
}

const struct command command_quorum_token_sign_set_quorum_value = {
    .path = "quorum token-sign set-quorum-value",
    .summary = "Set a quorum value",
    .description =
	"Sets the number of approvals that a service requires, on every HSM in the cluster. The "
	"value must be from " QUORUM_TEXT ", and can't exceed the number of admins. You can also "
	"specify 1, which turns off quorum authentication for the service. Any admin can set the "
	"value. However, only admins who have registered a key with 'user change-quorum token-sign "
	"register' can approve operations.\n\n"
	"Raise the values of both the 'user' and 'quorum' services. If the 'quorum' value is 1, a "
	"single admin can lower the other values. If the 'user' value is 1, a single admin can "
	"create more admins to act as approvers. Unless the 'quorum' value is 1, the 'user' value "
	"can't exceed it.\n\n" APPROVAL_TEXT(
	    "quorum") " Lowering a quorum value also requires approval.\n\n"
		"Always keep more registered admins than the quorum value. If too few approvers "
		"remain, you can't lower the value.\n\n"
		"Quorum values aren't synchronized between HSMs. An HSM that is unreachable or "
		"still joining the cluster keeps its old value, which might let a single admin act "
		"alone on that HSM. A warning lists any HSMs that weren't updated. Set the value "
		"again when those HSMs are reachable.",
    OPTIONS(options),
    EXAMPLES({
	{"Allow user management without approval, which is the default",
	    "quorum token-sign set-quorum-value --service user --value 1"},
    }),
    .reply = &answer,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_ADMIN,
    .run = run,
};
