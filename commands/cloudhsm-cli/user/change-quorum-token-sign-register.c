/* user change-quorum token-sign register */
#include "commands/cloudhsm-cli/commands.h"

#include "cli/args.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/cloudhsm-cli/user/reply.h"
#include "commands/common/roles.h"
#include "localhsm/client.h"
#include "localhsm/quorum.h"

enum option { OPT_CLUSTER_ID, OPT_PUBLIC_KEY, OPT_SIGNED_TOKEN };

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,
    [OPT_PUBLIC_KEY] =
	{
	    .name = "public-key",
	    .type = OPTION_PATH,
	    .help = "PEM file that contains your public key",
	    .flags = OPTION_REQUIRED,
	},
    [OPT_SIGNED_TOKEN] =
	{
	    .name = "signed-token",
	    .type = OPTION_PATH,
	    .help = "Registration token file that you signed with your private key",
	    .flags = OPTION_REQUIRED,
	},
};

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	int rc = quorum_register(app->connection, args_text(args, OPT_PUBLIC_KEY),
	    args_text(args, OPT_SIGNED_TOKEN), err);

	if (rc == 0)
		user_reply_fill(
		    reply, connection_username(app->connection), connection_role(app->connection));
	return rc;
}

const struct command command_user_change_quorum_token_sign_register = {
    .path = "user change-quorum token-sign register",
    .summary = "Register a user for quorum authentication with a public key",
    .description =
	"Registers your public key on every HSM in the cluster, so that you can approve operations "
	"that require a quorum. Admins can approve operations of the 'user', 'quorum', and "
	"'cluster' services. Crypto users can approve operations on keys that they own or that are "
	"shared with them. The new key replaces any key that you registered earlier.\n\n"
	"The key must be a 2048-bit RSA key that you generate yourself. For example, run 'openssl "
	"genrsa -out user.key 2048', and then 'openssl rsa -in user.key -pubout -out user.pub'.\n\n"
	"To prove that you have the private key, you must sign a registration token. Generate the "
	"token with 'quorum token-sign generate --service registration', and decode its 'unsigned' "
	"value from base64. Sign the result, for example with 'openssl pkeyutl -sign -inkey "
	"user.key -pkeyopt digest:sha256'. Store the signature in the 'signed' field, in base64. "
	"Alternatively, sign the token file with 'localhsm approve <FILE> --key <PEM>'.\n\n"
	"If you use multi-factor authentication (MFA), you must register the same key that you use "
	"for MFA.",
    OPTIONS(options),
    EXAMPLES({
	{"Register your public key with a signed token",
	    "user change-quorum token-sign register --public-key alice.pub --signed-token "
	    "alice.token"},
    }),
    .reply = &user_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_ADMIN | BY_CRYPTO_USER,
    .run = run,
};
