/* quorum token-sign list-quorum-values */
#include "commands/cloudhsm-cli/commands.h"

#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/quorum.h"

static const struct reply_node answer = OBJECT_OF({
    {.name = "user", .type = REPLY_NUMBER},
    {.name = "quorum", .type = REPLY_NUMBER},
    {.name = "cluster", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
});

static int run(struct command_context *context, const struct args *args UNUSED, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	struct quorum_values values;
	int rc = quorum_get_values(app->connection, &values, err);

	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	for (enum quorum_service i = QUORUM_USER; i < QUORUM_VALUES; i++) {
		if (i == QUORUM_CLUSTER && !values.has_cluster)
			continue;
		reply_number(reply, quorum_service_name(i), values.values[i]);
	}
	reply_end(reply);
	return 0;
}

const struct command command_quorum_token_sign_list_quorum_values = {
    .path = "quorum token-sign list-quorum-values",
    .summary = "List current quorum values",
    .description =
	"Lists the number of approvals that the 'user', 'quorum', and 'cluster' services require. "
	"Only hsm2m.medium has the 'cluster' service. A value of 1 means that no approval is "
	"required. This command doesn't require a login.\n\n"
	"If the HSMs have different values, the output shows the highest, and a warning lists the "
	"HSMs that require fewer approvals. To fix this, set the quorum value again.\n\n"
	"To see the quorum values of keys, run 'key list --verbose'.",
    OPTIONS_OF(CLUSTER_ID_OPTION),
    EXAMPLES({{"List the quorum values", "quorum token-sign list-quorum-values"}}),
    .reply = &answer,
    .needs = NEEDS_CLUSTER | MAY_LOGIN,
    .run = run,
};
