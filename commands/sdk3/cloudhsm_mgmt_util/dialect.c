/*
 * Defines the output of older and newer releases of cloudhsm_mgmt_util. The wording of the newer
 * releases comes from AWS's user guide and from customers' transcripts and scripts.
 */
#include "commands/sdk3/cloudhsm_mgmt_util/dialect.h"

#include "base/guess.h"
#include "commands/sdk3/dialect.h"

static const char *early_ask_to_sign(struct reply *reply, const char *path, bool needs_key)
{
	guess_record(GUESS_CMU_2FA_TEXTS);
	reply_print(reply, "Sign the digests in %s, and add the signatures%s.\n", path,
	    needs_key ? " and the public key" : "");
	return "Enter the path of the signed file (empty for the same path):";
}

static const char *late_ask_to_sign(struct reply *reply, const char *path, bool needs_key)
{
	reply_print(reply,
	    "Authentication data written to: \"%s\"\n"
	    "Generate Base64-encoded signatures for SHA256 digests in the authentication data\n"
	    "file. To generate the signatures, use the RSA private key, which is the second\n"
	    "factor of authentication for this user. Paste the signatures%s\n"
	    "into the authentication data file and provide the file path below.\n"
	    "Leave this field blank to use the path initially provided.\n",
	    path, needs_key ? " and the corresponding public key" : "");
	return "Enter filename:";
}

/*
 * Prints an HSM error in the format of older cloudhsm_mgmt_util releases. The generic "invalid
 * input" message is replaced with localhsm's own message, which explains the cause.
 */
static void early_print_error(
    struct reply *reply, const struct sdk3_code *code, const struct error *refusal)
{
	if (sdk3_code_is_generic(code))
		reply_print(reply, "%s\n", refusal->text);
	else
		reply_print(reply, "%s: %s\n", code->kind, code->text);
}

static void late_print_error(
    struct reply *reply, const struct sdk3_code *code, const struct error *refusal)
{
	const char *text = sdk3_code_text(SDK3_LATE, code);

	if (sdk3_code_is_generic(code) || refusal->code == ERR_USER_TYPE)
		guess_record(GUESS_CMU_LATE_REFUSALS);
	if (refusal->code == ERR_HSM_PASSWORD_LENGTH)
		reply_print(reply, "%s: min pswd len 7 and max pswd len 32\n", code->kind);
	else if (refusal->code == ERR_USER_TYPE)
		reply_print(reply, "%s: invalid user type\n", code->kind);
	else if (sdk3_code_is_generic(code))
		reply_print(reply, "%s: %s (%s)\n", code->kind, text, refusal->text);
	else
		reply_print(reply, "%s: %s\n", code->kind, text);
}

static const struct cmu_dialect dialects[] = {
    [SDK3_EARLY] =
	{
	    .greeting = "",
	    .create = {"Enter password:"},
	    .change = {"Enter password:"},
	    .ask_to_sign = early_ask_to_sign,
	    .print_error = early_print_error,
	},
    [SDK3_LATE] =
	{
	    .greeting = "Ignoring E2E enable flag in the configuration file\n\n",
	    .missing_server_message = "Connection to one of servers failed, exiting...",
	    .enables_e2e = true,
	    .create = {"Enter password:", "Re-enter password:"},
	    .change = {"Enter new password:", "Re-enter new password:"},
	    .prints_password_success = true,
	    .servers_check_input = true,
	    .announces_before_2fa = true,
	    .ask_to_sign = late_ask_to_sign,
	    .print_error = late_print_error,
	},
};

const struct cmu_dialect *cmu_dialect(const struct cmu_app *app)
{
	return &dialects[app->base.dialect];
}
