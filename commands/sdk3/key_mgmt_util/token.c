/*
 * Implements getToken, delToken, approveToken, and listTokens for keys that require quorum
 * approval.
 */
#include "commands/sdk3/key_mgmt_util/commands.h"

#include "base/files.h"
#include "base/guess.h"
#include "commands/sdk3/hsm.h"
#include "commands/sdk3/key_mgmt_util/options.h"

static int make_token(struct connection *connection, const struct args *args,
    struct file_draft *file, struct held_token *token, struct error *err)
{
	struct bytes records = BYTES_INIT;
	int rc = held_token_get(connection, connection_username(connection),
	    sdk3_service(SDK3_CO_SERVICES + (int)kmu_choice(args, "s")), kmu_number(args, "k"),
	    &records, token, err);

	if (rc == 0)
		rc = file_draft_append(file, records.data, records.len, err);
	bytes_done(&records);
	if (rc == 0)
		return file_draft_end(file, true, err);
	file_draft_drop(file);
	return rc;
}

static int get_token(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct kmu_app *app = context->app;
	struct file_draft *file = NULL;
	struct hsm_status status;
	struct held_token token;
	int rc = hsm_get_status(app->connection, &status, err);

	guess_record(GUESS_KMU_TOKENS);
	if (rc == 0)
		rc = file_draft_begin(
		    args_text_by_name(args, "out"), 0600 | FILE_ALLOW_IN_PLACE, NULL, &file, err);
	if (rc == 0)
		rc = make_token(app->connection, args, file, &token, err);
	if (rc != 0)
		return rc;
	kmu_print_success(app, reply);
	sdk3_print_token(reply, &token, status.node);
	return 0;
}

static const struct option_spec get_options[] = {
    {.name = "s",
	.type = OPTION_ENUM,
	.metavar = "service",
	.help = "specifies the service",
	.choices = sdk3_services + SDK3_CO_SERVICES,
	.n_choices = SDK3_SERVICES - SDK3_CO_SERVICES,
	.flags = OPTION_REQUIRED},
    HANDLE_OPTION("k", "the key"),
    OUT_OPTION("the token"),
};

const struct command kmu_get_token = {
    .path = "getToken",
    .summary = "Initiate an MxN service and get Token",
    .description =
	"Gets a quorum token for one operation on a key that was created with -m_value. Use "
	"service 5 to sign with the key. Use service 6 to wrap, unwrap, share, or modify the key. "
	"The token remains usable after the session ends. To approve the token, the key's users "
	"must first register their public keys with cloudhsm-cli.",
    OPTIONS(get_options),
    EXAMPLE("Get a token to sign with key 11", "getToken -s 5 -k 11 -out key.token"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3GetToken", KMU_NODES),
    .run = get_token,
};

static int delete_token(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	const struct kmu_app *app = context->app;
	int rc = held_token_delete(app->connection, (unsigned)kmu_number(args, "id"), err);

	guess_record(GUESS_KMU_TOKENS);
	if (rc == 0)
		kmu_print_success(app, reply);
	return rc;
}

const struct command kmu_delete_token = {
    .path = "delToken",
    .summary = "delete Token(s)",
    .description =
	"Deletes one of your quorum tokens. If you omit the token ID, deletes all of your tokens.",
    OPTIONS_OF(NUMBER_OPTION("id", "token ID", "one token", 1, UINT32_MAX, 0)),
    EXAMPLE("Delete all your tokens", "delToken"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3DeleteToken", KMU_NODES),
    .run = delete_token,
};

static int approve_token(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	const struct kmu_app *app = context->app;
	struct quorum_approval *approval = NULL;
	int rc = approval_file_read(args_text_by_name(args, "f"), &approval, err);

	guess_record(GUESS_KMU_TOKENS);
	if (rc == 0)
		rc = held_token_approve(app->connection, approval, err);
	quorum_approval_free(approval);
	if (rc == 0)
		kmu_print_success(app, reply);
	return rc;
}

const struct command kmu_approve_token = {
    .path = "approveToken",
    .summary = "Approves an MxN service",
    .description = "Submits the approvers' signatures for a quorum token to the "
		   "HSMs.\n\n" SDK3_APPROVAL_FORMAT,
    OPTIONS_OF(IN_OPTION("the approvals")),
    EXAMPLE("Submit the signatures", "approveToken -f approval.txt"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3ApproveToken", KMU_NODES),
    .run = approve_token,
};

static int list_tokens(struct command_context *context, const struct args *args UNUSED,
    struct reply *reply, struct error *err)
{
	const struct kmu_app *app = context->app;
	int rc = sdk3_print_tokens(reply, app->connection, err);

	guess_record(GUESS_KMU_TOKENS);
	if (rc == 0)
		kmu_print_success(app, reply);
	return rc;
}

const struct command kmu_list_tokens = {
    .path = "listTokens",
    .summary = "List all Tokens in the current partition",
    .description =
	"Lists the quorum tokens on one HSM in the cluster, and the users who approved each token.",
    EXAMPLE("Show tokens and their approvers", "listTokens"),
    .roles = KMU_CU | KMU_CO,
    .data = KMU_CALL("Cfm3ListTokens"),
    .run = list_tokens,
};
