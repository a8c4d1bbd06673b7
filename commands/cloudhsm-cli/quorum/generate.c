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
	.help = "To create and delete users, and to change the password or MFA of others"},
    {.value = "quorum", .help = "To set the quorum value of any service"},
    {.value = "cluster", .help = "To configure the cluster as a whole, such as cluster mtls"},
    {.value = "registration", .help = "To register a public key"},
    {.value = "key-usage", .help = "To use a key: crypto sign"},
    {.value = "key-management",
	.help = "To manage a key: wrap, unwrap, share, unshare, set-attribute"},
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
	    .flags = OPTION_REQUIRED,
	},
    [OPT_FILTER] = FILTER_OPTION("filter", "the key, for key-usage and key-management,", 0),
};

static const struct example examples[] = {
    {"Get a token to register your public key with",
	"quorum token-sign generate --service registration --token registration.token"},
};

static const struct reply_node answer_fields[] = {
    {.name = "path", .type = REPLY_STRING},
};

static const struct reply_node answer = OBJECT_NODE("", answer_fields);

static bool is_about_key(enum quorum_service service)
{
	return service == QUORUM_KEY_USAGE || service == QUORUM_KEY_MANAGEMENT;
}

static int check(const struct args *args, struct error *err)
{
	bool about_key = is_about_key((enum quorum_service)args_choice(args, OPT_SERVICE));

	if (about_key && !args_has(args, OPT_FILTER))
		return error_raise(err, ERR_USAGE,
		    "the services key-usage and key-management need --filter, which selects the "
		    "key");
	if (!about_key && args_has(args, OPT_FILTER))
		return error_raise(
		    err, ERR_USAGE, "--filter is for the services key-usage and key-management");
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
		context_hint(context,
		    "This token is no longer valid, because the login that created it ended "
		    "when the command exited. Generate and use the token in one interactive "
		    "session.");
	return 0;
}

const struct command command_quorum_token_sign_generate = {
    .path = "quorum token-sign generate",
    .summary = "Generate a token",
    .description =
	"Gets a token from every HSM of the cluster and writes them to a file, as JSON, for the "
	"approvers to sign. A token is good for one operation, in the login that made it, for ten "
	"minutes of the estate's clock. Generate it in an interactive session, and keep the "
	"session open until the operation is done: a single command ends its login, and the token "
	"with it.\n\n"
	"  login --username alice --role crypto-user\n"
	"  quorum token-sign generate --service key-usage \\\n"
	"    --filter attr.label=data --token usage.token\n\n"
	"Admins get tokens for the services user, quorum and cluster, one at a time for each; "
	"crypto users get tokens for key-usage and key-management of a key that is theirs or "
	"shared with them, which --filter selects. The cluster service is for hsm2m.medium "
	"only.\n\n"
	"An approver decodes the token member of the file, which is the SHA-256 of its "
	"approval_data, and signs it: openssl pkeyutl -sign -inkey user.key -pkeyopt "
	"digest:sha256 -in token.bin. The signature goes into the signatures list, in base64, as "
	"an object with username, role (admin or crypto-user) and signature. The user who "
	"generates the token can be one of the approvers. Pass the file to the operation with "
	"--approval. To rehearse, sign it with localhsm approve.\n\n"
	"An HSM that joins meanwhile has no token of its own, and refuses the file: delete the "
	"token and generate another.\n\n"
	"A registration token involves no HSM, needs no login, and has a different format: sign "
	"its unsigned value, and put the signature into signed. It does not expire. See user "
	"change-quorum token-sign register.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &answer,
    .needs = NEEDS_CLUSTER | MAY_LOGIN,
    .check = check,
    .run = run,
};
