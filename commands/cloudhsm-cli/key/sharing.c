/* Changes whom a key is shared with. */
#include "commands/cloudhsm-cli/key/sharing.h"

#include "cli/args.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/key/options.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/options.h"
#include "localhsm/key.h"
#include "localhsm/quorum.h"

int key_sharing_check(const struct args *args, struct error *err)
{
	return option_filter_check(args, SHARING_FILTER, err);
}

int key_sharing_run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct key_sharing *sharing = args_data(args);
	const struct app *app = context->app;
	struct key_filter filter = KEY_FILTER_INIT;
	struct quorum_approval *approval = NULL;
	int rc = option_filter(args, SHARING_FILTER, &filter, err);

	if (rc == 0)
		rc = option_approval(args, SHARING_APPROVAL, &approval, err);
	if (rc == 0)
		rc = sharing->change(app->connection, &filter, args_text(args, SHARING_USERNAME),
		    option_role(args, SHARING_ROLE), approval, err);
	quorum_approval_free(approval);
	key_filter_done(&filter);
	if (rc == 0)
		message_reply_fill(reply, sharing->done);
	return rc;
}
