/* login, and the form of it with a second factor. */
#include "commands/cloudhsm-cli/commands.h"

#include "base/error.h"
#include "base/secret.h"
#include "base/leniency.h"
#include "cli/args.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/cloudhsm-cli/signed-token.h"
#include "commands/cloudhsm-cli/user/reply.h"
#include "commands/common/roles.h"
#include "localhsm/client.h"
#include "localhsm/mfa.h"

#include <stdlib.h>

enum option { OPT_CLUSTER_ID, OPT_USERNAME, OPT_ROLE, OPT_PASSWORD, OPT_TOKEN };

#define LOGIN_OPTIONS                                                                              \
	[OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,                                                      \
	[OPT_USERNAME] = USERNAME_OPTION("Username to log in with (case-insensitive)"),            \
	[OPT_ROLE] = ROLE_OPTION, [OPT_PASSWORD] = PASSWORD_OPTION

static const struct option_spec options[] = {LOGIN_OPTIONS};

static void fill(struct command_context *context, struct reply *reply)
{
	const struct app *app = context->app;

	user_reply_fill(
	    reply, connection_username(app->connection), connection_role(app->connection));
	if (!context->interactive)
		context_hint(context, "This login ended when the command exited. To stay logged "
		    "in, use an interactive session. For single commands, set CLOUDHSM_ROLE and "
		    "CLOUDHSM_PIN.");
}

static int log_in_with_mfa(struct command_context *context, const struct args *args,
    const struct secret *password, struct error *err)
{
	const struct app *app = context->app;
	const char *token = args_text(args, OPT_TOKEN);
	char *path = NULL;
	int rc = mfa_ask(app->connection, token, err);

	if (rc == 0)
		rc = signed_token_ask(context, token, &path, err);
	if (rc == 0)
		rc = mfa_login(app->connection, args_text(args, OPT_USERNAME),
		    option_role(args, OPT_ROLE), password, path, err);
	free(path);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	struct secret password = SECRET_INIT;
	int rc;

	/* Nobody should type a password for nothing. */
	if (connection_role(app->connection) != ROLE_NONE)
		return error_raise(err, ERR_ALREADY_LOGGED_IN);
	rc = option_password(context, args, OPT_PASSWORD, ASK_ONCE, &password, err);
	if (rc == 0 && args_has_by_name(args, "token"))
		rc = log_in_with_mfa(context, args, &password, err);
	else if (rc == 0)
		rc = client_login(app->connection, args_text(args, OPT_USERNAME),
		    option_role(args, OPT_ROLE), &password, err);
	secret_done(&password);
	if (rc == 0)
		fill(context, reply);
	return rc;
}

const struct command command_login = {
    .path = "login",
    .summary = "Login to your cluster",
    .description =
	"Logs in to every HSM in the cluster. The login lasts until you log out or end the "
	"session. To switch to another user, log out first. To log in to several clusters in one "
	"session, run this command once for each, with --cluster-id.\n\n"
	"Usernames are case-insensitive, and are displayed in lowercase. The role and password "
	"must match exactly. You get the same error for a wrong password, an unknown user, a wrong "
	"role, and a locked user.\n\n"
	"Each HSM counts failed logins separately, and locks a user after more than five wrong "
	"passwords. A user who is locked on any HSM can't log in. To unlock the user, an admin "
	"must set a new password with 'user change-password'.\n\n"
	"Outside an interactive session, this command only checks the password, because the login "
	"ends when the process exits. Other single commands log in with CLOUDHSM_ROLE and "
	"CLOUDHSM_PIN, but this command ignores those variables.\n\n"
	"Users who have multi-factor authentication (MFA) must use 'login mfa-token-sign'.",
    OPTIONS(options),
    EXAMPLES({
	{"Log in as a crypto user",
	    "login --username alice --role crypto-user --password Passw0rd!"},
	{"Log in as an admin", "login --username admin --role admin --password Passw0rd!"},
    }),
    .reply = &user_reply,
    .needs = NEEDS_CLUSTER | IS_NO_REQUEST,
    .flags = COMMAND_LOGIN,
    .run = run,
};

static const struct option_spec mfa_options[] = {
    LOGIN_OPTIONS,
    [OPT_TOKEN] =
	{
	    .name = "token",
	    .type = OPTION_PATH,
	    .help = "File to write the unsigned tokens to, one for each HSM",
	    .flags = OPTION_REQUIRED | OPTION_WRITTEN,
	},
};

static int check_mfa(const struct args *args, struct error *err)
{
	for (unsigned i = OPT_USERNAME; i <= OPT_PASSWORD; i++) {
		if (args_follows_path(args, i) && !leniency_allows(LENIENCY_LOGIN_ORDER))
			return error_raisef(err, ERR_USAGE, "unexpected argument '--%s' found",
			    mfa_options[i].name);
	}
	return 0;
}

const struct command command_login_mfa_token_sign = {
    .path = "login mfa-token-sign",
    .summary = "Login with token-sign mfa",
    .description =
	"Logs in with a password and multi-factor authentication (MFA). Put the login options, "
	"such as --username, before mfa-token-sign.\n\n"
	"The command writes a file that contains one token for each HSM, and then prompts for the "
	"path of the signed file. Before you respond, decode each 'unsigned' value in the file "
	"from base64. Sign the result with the private key whose public key you registered with "
	"'user change-mfa token-sign'. For example, use 'openssl pkeyutl -sign -inkey user.key "
	"-pkeyopt digest:sha256'. Store each signature in the corresponding 'signed' field, in "
	"base64. The 'localhsm approve' command can do these steps for you.\n\n"
	"If the session reads commands from a file or pipe, the next line of input is used as the "
	"path. An empty line selects the file that you specified with --token.\n\n"
	"A wrong signature counts as a failed login, and causes the same error as a wrong "
	"password. A file with a missing signature is rejected, but doesn't count as a failed "
	"login.\n\n"
	"An MFA login doesn't extend to HSMs that are added or reconnected later. Your changes "
	"don't reach those HSMs until you log in again. A warning lists any HSMs that a change "
	"missed.",
    OPTIONS(mfa_options),
    EXAMPLES({
	{"Log in with a password and a signed token",
	    "login --username alice --role crypto-user --password Passw0rd! mfa-token-sign --token "
	    "login.token"},
    }),
    .reply = &user_reply,
    .needs = NEEDS_CLUSTER | IS_NO_REQUEST,
    .flags = COMMAND_LOGIN,
    .check = check_mfa,
    .run = run,
};
