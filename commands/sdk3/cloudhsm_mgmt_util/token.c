/*
 * Implements the quorum token commands of cloudhsm_mgmt_util: getToken, approveToken, listTokens,
 * and delToken.
 */
#include "base/files.h"
#include "base/guess.h"
#include "commands/sdk3/cloudhsm_mgmt_util/commands.h"

enum { OPT_SERVICE, OPT_NAME, OPT_FILE };

static const struct option_spec get_options[] = {
    [OPT_SERVICE] = {CMU_SERVICE},
    [OPT_NAME] = {CMU_USER_NAME},
    [OPT_FILE] = {CMU_REQUIRED(OPTION_PATH, "token file", "specifies the file to write") |
		  OPTION_WRITTEN},
};

static int get_token(struct cmu_call *call, struct error *err)
{
	struct bytes record = BYTES_INIT;
	struct held_token token;
	int rc = held_token_get(call->connection, args_text(call->args, OPT_NAME),
	    sdk3_service(args_choice(call->args, OPT_SERVICE)), 0, &record, &token, err);

	if (rc == 0)
		rc = file_draft_append(call->data, record.data, record.len, err);
	bytes_done(&record);
	if (rc != 0)
		return rc;
	guess_record(GUESS_CMU_TOKEN_FILE);
	reply_print(call->reply, "getToken success on server %s\n", call->server->label);
	sdk3_print_token(call->reply, &token, call->status.node);
	return 0;
}

/*
 * Implements getToken. The output file is opened first, so that no quorum token is created on the
 * HSMs if the path is invalid.
 */
static int run_get(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct file_draft *file = NULL;
	int rc = file_draft_begin(
	    args_text(args, OPT_FILE), 0600 | FILE_ALLOW_IN_PLACE, NULL, &file, err);
	struct cmu_call call = {context->app, args, reply, file};

	if (rc != 0)
		return rc;
	rc = cmu_for_each_server(&call, err);
	if (call.succeeded == 0 || (rc != 0 && !reply_is_refused(reply)))
		file_draft_drop(file);
	else if (file_draft_end(file, true, err) != 0)
		rc = (int)err->code;
	return rc;
}

const struct command cmu_get_token = {
    CMU_ENTRY("getToken", "Get a token for user management", "getToken 3 admin admin.token"),
    .summary = "Initiate an MxN service and get Token",
    .description =
	"Gets a quorum token from each HSM for the logged-in crypto officer (CO). The tokens are "
	"written to one file, which the approvers sign. A token remains usable after the session "
	"ends. It authorizes one operation by the CO who requested it.",
    OPTIONS(get_options),
    .roles = BY_ADMIN,
    .data = CMU_STEP(get_token),
    .run = run_get,
};

static const struct option_spec approve_options[] = {
    {CMU_REQUIRED(OPTION_PATH, "approval file", "names the token and the signatures")},
};

static int approve(struct cmu_call *call, struct error *err)
{
	int rc = held_token_approve(call->connection, call->data, err);

	if (rc == 0)
		guess_record(GUESS_CMU_APPROVALS);
	return rc;
}

static int run_approve(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	struct quorum_approval *approval = NULL;
	int rc = approval_file_read(args_text(args, 0), &approval, err);

	if (rc == 0)
		rc = cmu_for_each_server(
		    &(struct cmu_call){context->app, args, reply, approval}, err);
	quorum_approval_free(approval);
	return rc;
}

const struct command cmu_approve_token = {
    CMU_ENTRY("approveToken", "Submit the signatures", "approveToken approval.txt"),
    .summary = "Approves an MxN service",
    .description = "Submits the approvers' signatures for a quorum token to each "
		   "HSM.\n\n" SDK3_APPROVAL_FORMAT,
    OPTIONS(approve_options),
    .roles = BY_ADMIN,
    .data = CMU_STEP(approve, .prints_success = true),
    .run = run_approve,
};

#define RULE "=====================\n"

static int list_tokens(struct cmu_call *call, struct error *err)
{
	reply_print(call->reply, "\n" RULE "    Server %s\n" RULE, call->server->label);
	return sdk3_print_tokens(call->reply, call->connection, err);
}

static int run_list(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	int rc = cmu_run(context, args, reply, err);

	if (rc == 0)
		reply_print(reply, "\nlistTokens success\n");
	return rc;
}

const struct command cmu_list_tokens = {
    CMU_ENTRY("listTokens", "Show tokens and their approvers", "listTokens"),
    .summary = "Lists all tokens",
    .description = "Lists the quorum tokens on each HSM. A token's validity period is ten minutes, "
		   "but the token still works after that. An HSM can delete expired tokens when it "
		   "reaches its limit of 1,024 tokens.",
    .roles = BY_ADMIN | BY_CRYPTO_USER,
    .data = CMU_STEP(list_tokens),
    .run = run_list,
};

static const struct option_spec delete_options[] = {
    {CMU_OPTIONAL(OPTION_U64, "token id", "specifies one token"), .min = 1, .max = UINT32_MAX},
};

static int delete_token(struct cmu_call *call, struct error *err)
{
	guess_record(GUESS_CMU_DELETE_TOKEN);
	return held_token_delete(call->connection, (unsigned)args_number(call->args, 0, 0), err);
}

const struct command cmu_delete_token = {
    CMU_ENTRY("delToken", "Delete all your tokens", "delToken"),
    .summary = "Deletes tokens",
    .description =
	"Deletes one of your quorum tokens. If you omit the token ID, deletes all of your tokens.",
    OPTIONS(delete_options),
    .roles = BY_ADMIN,
    .data = CMU_STEP(delete_token, .prints_success = true),
    .run = cmu_run,
};
