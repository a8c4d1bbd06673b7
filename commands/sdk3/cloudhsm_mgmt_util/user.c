/* Implements the logoutHSM, deleteUser, and listUsers commands of cloudhsm_mgmt_util. */
#include "commands/sdk3/cloudhsm_mgmt_util/commands.h"

#include "commands/sdk3/dialect.h"

#include <stdlib.h>

static int log_out(struct cmu_call *call, struct error *err)
{
	return client_logout(call->connection, err);
}

const struct command cmu_logout = {
    CMU_ENTRY("logoutHSM", "Log out", "logoutHSM"),
    .summary = "Logout from the HSMs",
    .description = "Logs out of each HSM, so that another user can log in.",
    .roles = CMU_ANY_LOGIN,
    .data = CMU_STEP(log_out, .prints_success = true, .skips_faults = true),
    .run = cmu_run,
};

enum { OPT_TYPE, OPT_NAME };

static const struct option_choice types[] = {{"CO"}, {"CU"}};
static const struct option_spec delete_options[] = {
    [OPT_TYPE] = {CMU_CHOICE("user type", "specifies the type", types, ARRAY_LENGTH(types))},
    [OPT_NAME] = {CMU_USER_NAME},
};

static int delete_user(struct cmu_call *call, struct error *err)
{
	enum user_role role = ROLE_NONE;
	int rc = sdk3_role(args_text(call->args, OPT_TYPE), &role, err);

	return rc != 0
		   ? rc
		   : hsm_user_delete(call->connection, args_text(call->args, OPT_NAME), role, err);
}

static int run_delete(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	reply_print(reply, "Deleting user %s(%s) on %zu nodes\n", args_text(args, OPT_NAME),
	    args_text(args, OPT_TYPE), cmu_target_count(context->app));
	return cmu_run(context, args, reply, err);
}

const struct command cmu_delete_user = {
    CMU_ENTRY("deleteUser", "Delete a crypto user", "deleteUser CU bob"),
    .summary = "Deletes a user",
    .description = "Deletes a user from each HSM without asking for confirmation. You can't delete "
		   "a user who owns keys or is logged in.",
    OPTIONS(delete_options),
    .roles = BY_ADMIN,
    .data = CMU_STEP(delete_user, .prints_success = true, .recovery = CMU_RETRY_ROLLBACK_IGNORE,
	.is_recovery_known = true),
    .run = run_delete,
};

static int list_users(struct cmu_call *call, struct error *err)
{
	struct hsm_user *users = NULL;
	size_t count = 0;
	int rc = hsm_user_list(call->connection, &users, &count, err);

	if (rc != 0)
		return rc;
	reply_print(call->reply, "Users on server %s:\nNumber of users found:%zu\n\n",
	    call->server->label, count);
	reply_print(call->reply, "    %-20s%-16s%-35s%-14s%-24s%s\n", "User Id", "User Type",
	    "User Name", "MofnPubKey", "LoginFailureCnt", "2FA");
	for (size_t i = 0; i < count; i++)
		reply_print(call->reply, "%10u%14s%-16s%-32s%11s%16u%17s\n", users[i].id, "",
		    sdk3_listed_type(call->app->base.dialect, &users[i]), users[i].name,
		    sdk3_yes_no(users[i].quorum), users[i].failures, sdk3_yes_no(users[i].mfa));
	free(users);
	return 0;
}

const struct command cmu_list_users = {
    CMU_ENTRY("listUsers", "List the users of each server", "listUsers"),
    .summary = "Lists all users",
    .description = "Lists the users on each HSM, with their IDs. No login is required. If an HSM "
		   "missed a change, it can have different users from the other HSMs, or different "
		   "IDs for the same users.",
    .data = CMU_STEP(list_users),
    .run = cmu_run,
};
