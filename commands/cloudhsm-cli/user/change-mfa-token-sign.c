/* user change-mfa token-sign */
#include "commands/cloudhsm-cli/commands.h"

#include "base/secret.h"
#include "cli/args.h"
#include "cli/new-password.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/cloudhsm-cli/signed-token.h"
#include "commands/cloudhsm-cli/user/reply.h"
#include "commands/common/roles.h"
#include "localhsm/mfa.h"
#include "localhsm/quorum.h"
#include "localhsm/user.h"

#include <stdlib.h>

enum option {
	OPT_CLUSTER_ID,
	OPT_USERNAME,
	OPT_ROLE,
	OPT_CHANGE_PASSWORD,
	OPT_TOKEN,
	OPT_APPROVAL,
	OPT_DEREGISTER,
	OPT_CHANGE_QUORUM,
};

enum one_of { ONE_OF_CHANGES = 1 };

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,
    [OPT_USERNAME] = USERNAME_OPTION("Username of the user whose MFA to change"),
    [OPT_ROLE] = ROLE_OPTION,
    [OPT_CHANGE_PASSWORD] =
	{
	    .name = "change-password",
	    .type = OPTION_SECRET,
	    .help = "New password of the user, in plain text. If omitted, you are prompted twice",
	},
    [OPT_TOKEN] =
	{
	    .name = "token",
	    .type = OPTION_PATH,
	    .flags = OPTION_WRITTEN,
	    .help = "File to write the unsigned tokens to, one for each HSM",
	    .one_of = ONE_OF_CHANGES,
	},
    [OPT_APPROVAL] = APPROVAL_OPTION,
    [OPT_DEREGISTER] =
	{
	    .name = "deregister",
	    .type = OPTION_FLAG,
	    .help = "Removes the MFA public key, if there is one",
	    .one_of = ONE_OF_CHANGES,
	},
    [OPT_CHANGE_QUORUM] =
	{
	    .name = "change-quorum",
	    .type = OPTION_FLAG,
	    .help = "Changes the quorum public key along with the MFA key",
	},
};

static int ask_password(struct command_context *context, const struct args *args,
    struct secret *password, struct error *err)
{
	const struct secret *given = args_secret(args, OPT_CHANGE_PASSWORD);

	if (!given)
		return context_ask_password(context, true, "--change-password", password, err);
	return secret_copy(password, given) != 0 ? error_raise(err, ERR_MEMORY) : 0;
}

/* Everything that is asked of the user, between the file of tokens and its signed form. */
static int ask_for_key(struct command_context *context, const struct args *args, char **token,
    char **public_key, struct error *err)
{
	const struct app *app = context->app;
	const char *path = args_text(args, OPT_TOKEN);
	int rc;

	if (!path)
		return 0;
	rc = mfa_ask(app->connection, path, err);
	if (rc == 0)
		rc = signed_token_ask(context, path, token, err);
	if (rc == 0)
		rc = context_ask_line(context, "Enter public key PEM file path:", public_key, err);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	enum user_role role = option_role(args, OPT_ROLE);
	struct quorum_approval *approval = NULL;
	struct secret password = SECRET_INIT;
	char username[USERNAME_MAX + 1];
	char *token = NULL, *public_key = NULL;
	int rc = user_name_normalise(args_text(args, OPT_USERNAME), username, err);

	if (rc == 0)
		rc = option_approval(args, OPT_APPROVAL, &approval, err);
	if (rc == 0)
		rc = ask_password(context, args, &password, err);
	if (rc == 0)
		rc = ask_for_key(context, args, &token, &public_key, err);
	if (rc == 0) {
		const struct mfa_change change = {
		    .username = args_text(args, OPT_USERNAME),
		    .role = role,
		    .password = &password,
		    .token_path = token,
		    .public_key_path = public_key,
		    .change_quorum = args_has(args, OPT_CHANGE_QUORUM),
		    .approval = approval,
		};

		rc = mfa_change(app->connection, &change, err);
	}
	free(token);
	free(public_key);
	new_password_advise(context, NULL, &password);
	secret_done(&password);
	quorum_approval_free(approval);
	if (rc == 0)
		user_reply_fill(reply, username, role);
	return rc;
}

const struct command command_user_change_mfa_token_sign = {
    .path = "user change-mfa token-sign",
    .summary = "Register or Deregister a public key using token-sign mfa strategy",
    .description =
	"Turns multi-factor authentication (MFA) on or off for a user, or replaces the user's MFA "
	"key. The command also sets a new password. Crypto users can change only their own MFA "
	"settings. Admins can change the settings of any user who isn't logged in elsewhere.\n\n"
	"To register a key, specify --token. The command prompts for the new password twice, "
	"unless you specify --change-password. It then writes a file that contains one token for "
	"each HSM, and prompts for the paths of the signed file and your public key. The public "
	"key must be a 2048-bit RSA key in PEM format. If the session reads commands from a file "
	"or pipe, the next two lines of input are used as the paths.\n\n"
	"Before you respond, decode each 'unsigned' value in the token file from base64. Sign the "
	"result, for example with 'openssl pkeyutl -sign -inkey user.key -pkeyopt digest:sha256'. "
	"Store each signature in the corresponding 'signed' field, in base64.\n\n"
	"Each user has one key for both MFA and quorum authentication. Turning on MFA therefore "
	"also registers the key for quorum authentication. If the user already has a different "
	"quorum key, either use that key for MFA or replace it by specifying --change-quorum.\n\n"
	"The --deregister option turns off MFA, and removes the quorum registration that came with "
	"it. To remove the quorum registration of a user who has no MFA, add "
	"--change-quorum.\n\n" APPROVAL_TEXT(
	    "user") " You don't need approval to change your own MFA settings.",
    OPTIONS(options),
    EXAMPLES({
	{"Go back to logging in with only a password",
	    "user change-mfa token-sign --username alice --role crypto-user --deregister "
	    "--change-password N3wPassw0rd"},
    }),
    .reply = &user_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_ADMIN | BY_CRYPTO_USER,
    .run = run,
};
