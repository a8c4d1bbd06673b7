/* quorum token-sign generate */
#include "commands/cloudhsm-cli/commands.h"

#include "base/error.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/key/options.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/client.h"
#include "localhsm/quorum.h"

enum option { OPT_CLUSTER_ID, OPT_SERVICE, OPT_TOKEN, OPT_FILTER };

/* In the order of enum quorum_service. */
static const struct option_choice services[QUORUM_SERVICES] = {
    {.value = "user",
	.help = "Create or delete a user, or change another user's password or MFA"},
    {.value = "quorum", .help = "Set the quorum value of any service"},
    {.value = "cluster", .help = "Change cluster-wide settings, such as mutual TLS"},
    {.value = "registration", .help = "Register your public key for quorum authentication"},
    {.value = "key-usage", .help = "Sign with a key"},
    {.value = "key-management",
	.help = "Wrap, unwrap, share, or unshare a key, or change its attributes"},
};

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,
    [OPT_SERVICE] =
	{
	    .name = "service",
	    CHOICES(services),
	    .help = "Service that the token is for",
	    .flags = OPTION_REQUIRED,
	},
    [OPT_TOKEN] =
	{
	    .name = "token",
	    .type = OPTION_PATH,
	    .help = "File to write the unsigned token to",
	    .flags = OPTION_REQUIRED | OPTION_WRITTEN,
	},
    [OPT_FILTER] = FILTER_OPTION("filter", "the key for a key-usage or key-management token", 0),
};

static const struct reply_node answer = OBJECT_OF({
    {.name = "path", .type = REPLY_STRING},
});

static bool is_about_key(enum quorum_service service)
{
	return service == QUORUM_KEY_USAGE || service == QUORUM_KEY_MANAGEMENT;
}

static int check(const struct args *args, struct error *err)
{
	bool about_key = is_about_key((enum quorum_service)args_choice(args, OPT_SERVICE));

	if (about_key && !args_has(args, OPT_FILTER))
		return error_raise(err, ERR_USAGE,
		    "the 'key-usage' and 'key-management' services require --filter to select a "
		    "key");
	if (!about_key && args_has(args, OPT_FILTER))
		return error_raise(
		    err, ERR_USAGE, "--filter can be used only with the 'key-usage' and "
			"'key-management' services");
	return option_filter_check(args, OPT_FILTER, err);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	enum quorum_service service = (enum quorum_service)args_choice(args, OPT_SERVICE);
	const char *path = args_text(args, OPT_TOKEN);
	struct key_filter filter = KEY_FILTER_INIT;
	int rc = 0;

	if (service != QUORUM_REGISTRATION && connection_role(app->connection) == ROLE_NONE)
		return error_raise(err, ERR_USER_REQUIRED);
	rc = option_filter(args, OPT_FILTER, &filter, err);
	if (rc == 0)
		rc = quorum_generate(
		    app->connection, service, is_about_key(service) ? &filter : NULL, path, err);
	key_filter_done(&filter);
	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	reply_string(reply, "path", path);
	reply_end(reply);
	if (!context->interactive && service != QUORUM_REGISTRATION)
		context_report_mistake(context,
		    "This token is no longer valid, because the login that created it ended "
		    "when the command exited. Generate and use the token in one interactive "
		    "session.");
	return 0;
}

const struct command command_quorum_token_sign_generate = {
    .path = "quorum token-sign generate",
    .summary = "Generate a token",
    .description =
	"Requests a quorum token from every HSM in the cluster, and writes the tokens to a JSON "
	"file for approvers to sign. A token is valid for one operation, and expires after ten "
	"minutes of simulated time. It also becomes invalid when you log out. A single command "
	"logs out when it exits, so you must generate and use the token in one interactive "
	"session. For example:\n\n"
	"  login --username alice --role crypto-user\n"
	"  quorum token-sign generate --service key-usage \\\n"
	"    --filter attr.label=data --token usage.token\n\n"
	"Admins can generate tokens for the 'user', 'quorum', and 'cluster' services, and can have "
	"one token for each service at a time. A token for the 'quorum' service requires a quorum "
	"value of 2 or more for that service. Only hsm2m.medium has the 'cluster' service. Crypto "
	"users can generate tokens for the 'key-usage' and 'key-management' services. For these "
	"services, use --filter to select a key that you own or that is shared with you.\n\n"
	"The file's 'token' field contains the base64-encoded SHA-256 hash of its 'approval_data' "
	"field. Each approver decodes the token and signs it, for example with 'openssl pkeyutl "
	"-sign -inkey user.key -pkeyopt digest:sha256 -in token.bin'. The approver then adds an "
	"object to the 'signatures' list, with the fields 'username', 'role', and 'signature'. The "
	"role is admin or crypto-user, and the signature is in base64. The user who generated the "
	"token can be one of the approvers. For testing, you can sign the file with 'localhsm "
	"approve'. Finally, pass the signed file to the command with --approval.\n\n"
	"If an HSM is added after you generate the token, that HSM rejects the file. In that case, "
	"delete the token and generate a new one.\n\n"
	"A token for the 'registration' service doesn't require a login, doesn't involve the HSMs, "
	"and never expires. Its file has a different format. Sign its 'unsigned' value, and store "
	"the signature in the 'signed' field. See 'user change-quorum token-sign register'.",
    OPTIONS(options),
    EXAMPLES({
	{"Generate a token for registering your public key",
	    "quorum token-sign generate --service registration --token registration.token"},
    }),
    .reply = &answer,
    .needs = NEEDS_CLUSTER | MAY_LOGIN,
    .check = check,
    .run = run,
};
