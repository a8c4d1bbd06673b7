/* Implements getKeyInfo and shareKey, which show and change who can use a key. */
#include "commands/sdk3/cloudhsm_mgmt_util/commands.h"
#include "commands/sdk3/key.h"

enum { INFO_K, INFO_HANDLE, INFO_FILE };

static const struct option_spec info_options[] = {
    [INFO_K] = {.name = "k", .help = "may come before the handle"},
    [INFO_HANDLE] = {CMU_HANDLE},
    [INFO_FILE] = {CMU_OUTPUT},
};

static int get_info(struct cmu_call *call, struct error *err)
{
	struct key_view key;
	int rc = key_get(
	    call->connection, KEY_HANDLE(args_number(call->args, INFO_HANDLE, 0)), &key, err);

	if (rc != 0)
		return rc;
	/*
	 * The key is always a token key, because this tool can't see other processes' session keys.
	 */
	bytes_append_format(
	    &call->out, "Key Info on server %s:\n\n\tToken/Flash Key,\n\n", call->server->label);
	rc = sdk3_key_info(call->connection, &key, &call->out, err);
	key_view_done(&key);
	return rc;
}

static int run_info(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct cmu_call call = {context->app, args, reply};

	return cmu_for_each_server_to(&call, args_text(args, INFO_FILE), err);
}

const struct command cmu_get_key_info = {
    CMU_ENTRY("getKeyInfo", "Show who can use a key", "getKeyInfo 262151"),
    .summary = "Gets the users of a key",
    .description = "Shows the user IDs of a key's owner and of the users that the key is shared "
		   "with. Also shows the key's quorum value.",
    OPTIONS(info_options),
    .roles = BY_CRYPTO_USER,
    .data = CMU_STEP(get_info),
    .run = run_info,
};

enum { OPT_HANDLE, OPT_USER, OPT_SHARE };

static const struct option_spec share_options[] = {
    [OPT_HANDLE] = {CMU_HANDLE},
    [OPT_USER] = {CMU_USER_ID},
    [OPT_SHARE] = {CMU_REQUIRED(OPTION_U64, "share", "is 1 to share, or 0 to unshare"), .max = 1},
};

static int share(struct cmu_call *call, struct error *err)
{
	uint64_t handle = args_number(call->args, OPT_HANDLE, 0);
	bool shares = args_number(call->args, OPT_SHARE, 0) == 1;
	struct quorum_approval *approval = NULL;
	struct hsm_user user;
	int rc = hsm_user_by_id(call->connection, args_number(call->args, OPT_USER, 0), &user, err);

	if (rc == 0)
		rc = held_approval(call->connection, QUORUM_KEY_MANAGEMENT, handle, &approval, err);
	if (rc == 0)
		rc = (shares ? key_share : key_unshare)(
		    call->connection, KEY_HANDLE(handle), user.name, user.role, approval, err);
	quorum_approval_free(approval);
	return rc;
}

static int run_share(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	return cmu_confirm_and_run(&(struct cmu_call){context->app, args, reply}, err);
}

const struct command cmu_share_key = {
    CMU_ENTRY("shareKey", "Share a key with user 4", "shareKey 262151 4 1"),
    .summary = "Shares or unshares a key",
    .description = "Shares a key that you own with another crypto user (CU), or stops sharing it. "
		   "The other user can use the key, but can't delete, export, share, or modify it. "
		   "Each HSM looks up the user ID in its own user list. If the key requires quorum "
		   "approval, first get a token approved in key_mgmt_util.",
    OPTIONS(share_options),
    .roles = BY_CRYPTO_USER,
    .data = CMU_STEP(share, .prints_success = true),
    .run = run_share,
};
