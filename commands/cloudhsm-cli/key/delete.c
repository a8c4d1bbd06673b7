/* key delete */
#include "commands/cloudhsm-cli/commands.h"

#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/key/options.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/key.h"

enum option { OPT_CLUSTER_ID, OPT_FILTER };

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,
    [OPT_FILTER] = FILTER_OPTION("filter", "the key to delete", OPTION_REQUIRED),
};

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	struct key_filter filter = KEY_FILTER_INIT;
	int rc = option_filter(args, OPT_FILTER, &filter, err);

	if (rc == 0)
		rc = key_delete(app->connection, &filter, err);
	key_filter_done(&filter);
	if (rc == 0)
		message_reply_fill(reply, "Key deleted successfully");
	return rc;
}

const struct command command_key_delete = {
    .path = "key delete",
    .summary = "Delete a key in the HSM cluster",
    .description =
	"Deletes one key from every HSM, without asking for confirmation. You must own the key, "
	"and its 'destroyable' attribute must be true. Existing backups still contain the key.\n\n"
	"The filter must match exactly one key. The public and private keys of a key pair must be "
	"deleted separately.",
    OPTIONS(options),
    EXAMPLES({{"Delete a key", "key delete --filter attr.label=data"}}),
    .reply = &message_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_CRYPTO_USER,
    .check = check_filter_option,
    .run = run,
};
