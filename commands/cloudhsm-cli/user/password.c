/* Gives a user a password, be the user new or not. */
#include "commands/cloudhsm-cli/user/password.h"

#include "base/secret.h"
#include "cli/args.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/cloudhsm-cli/user/reply.h"
#include "localhsm/quorum.h"

int user_password_run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct user_password_kind *kind = args_data(args);
	const struct app *app = context->app;
	enum user_role role = option_role(args, USER_ROLE);
	struct quorum_approval *approval = NULL;
	struct secret password = SECRET_INIT;
	char username[USERNAME_MAX + 1];
	int rc = user_name_normalise(args_text(args, USER_USERNAME), username, err);

	if (rc == 0)
		rc = option_approval(args, USER_APPROVAL, &approval, err);
	if (rc == 0)
		rc = option_password(context, args, USER_PASSWORD, ASK_TWICE, &password, err);
	if (rc == 0)
		rc = kind->give(app->connection, args, username, role, &password, approval, err);
	secret_done(&password);
	quorum_approval_free(approval);
	if (rc == 0)
		user_reply_fill(reply, username, role);
	return rc;
}
