/*
 * Implements 'localhsm approve', which adds signatures to a cloudhsm-cli quorum or MFA token file.
 */
#include "lab/approve.h"

#include "cli/args.h"
#include "cli/reply.h"
#include "commands/common/complete.h"
#include "commands/common/roles.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/commands.h"
#include "json/json.h"
#include "localhsm/cluster-name.h"

enum option { OPT_FILE, OPT_AS, OPT_KEY, OPT_CLUSTER_ID };

static const struct option_spec options[] = {
    [OPT_FILE] = {.type = OPTION_PATH,
	.metavar = "FILE",
	.help = "The token file that cloudhsm-cli generated",
	.flags = OPTION_POSITIONAL | OPTION_REQUIRED},
    [OPT_AS] = {.name = "as",
	.type = OPTION_LIST,
	.metavar = "NAME",
	.flags = OPTION_REPEATS,
	.help = "Sign as this user. Repeat the option to sign as several users"},
    [OPT_KEY] = {.name = "key",
	.type = OPTION_PATH,
	.metavar = "PEM",
	.help = "Sign with this private key instead of the keys that localhsm has saved"},
    [OPT_CLUSTER_ID] = {.name = "cluster-id",
	.type = OPTION_STRING,
	.metavar = "ID",
	.flags = OPTION_NOT_EMPTY,
	.help = "The ID or name of the cluster that issued the MFA token. Required if several "
		"clusters have a user with the same name",
	.complete = complete_cluster_names},
};

static const struct example examples[] = {
    {"Sign a token with your own key", "approve new.token --key admin.key"},
};

static const struct reply_node name_node = {"", REPLY_STRING};
static const struct reply_node members[] = {{"service", REPLY_STRING},
    OPTIONAL_STRING("cluster-id"), LIST_NODE("signed-by", &name_node), {"signatures", REPLY_NUMBER},
    {"required", REPLY_NUMBER}, {"still-needed", REPLY_NUMBER}};
static const struct reply_node answer = OBJECT_NODE("", members);

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	struct approve job = {.path = args_text(args, OPT_FILE),
	    .home = app->host.home.estate,
	    .key_path = args_text(args, OPT_KEY),
	    .cluster_id = args_text(args, OPT_CLUSTER_ID)};
	struct cluster_choice choice;
	int rc = estate_resolve_name(app->host.estate, &choice, &job.cluster_id, err);

	job.names = args_list(args, OPT_AS, &job.n_names);
	if (rc == 0)
		rc = approve_file(app->host.estate, &job, err);
	if (rc == 0) {
		if (job.is_key_unregistered)
			context_warn(context, "The token was signed with a key that is not "
					      "registered, so you can't use the token to log in. "
					      "You can use the token only to set up MFA with this "
					      "key");
		reply_object(reply, NULL);
		reply_string(reply, "service", job.service);
		if (job.token_cluster_id[0] != '\0')
			reply_string(reply, "cluster-id", job.token_cluster_id);
		reply_array(reply, "signed-by");
		for (const struct json *at = json_first(job.signed_by); at; at = json_next(at))
			reply_string(reply, NULL, json_string(at));
		reply_end(reply);
		reply_number(reply, "signatures", job.signatures);
		reply_number(reply, "required", job.required);
		reply_number(reply, "still-needed",
		    job.signatures < job.required ? job.required - job.signatures : 0);
		reply_end(reply);
	}
	json_free(job.signed_by);
	return rc;
}

const struct command command_approve = {
    .path = "approve",
    .summary = "Sign a quorum, registration, or MFA token",
    .description =
	"Adds signatures to a token file that cloudhsm-cli generated. The command fails if it "
	"can't add at least one signature. A quorum token is valid only while the user who "
	"generated it stays logged in, so keep that session open and run this command in a second "
	"terminal.\n\n"
	"For a quorum token, the command keeps any existing signatures and adds as many as are "
	"still required. The command signs on behalf of users who are allowed to approve the "
	"operation. Each of those users must have a registered signing key and must not be locked "
	"out. By default, it uses the private keys that 'localhsm up', 'localhsm apply', and "
	"'localhsm twin' save in the LOCALHSM_HOME directory as user-keys/CLUSTER_ID/USERNAME.pem. "
	"If you specify --key without --as, the command signs as the user who registered that "
	"key.\n\n"
	"A registration token or MFA token is signed by a single user. An MFA token doesn't "
	"identify its user. If exactly one user has MFA enabled, the command signs as that user. "
	"Otherwise, you must specify --as or --key. If the token is already signed, you can use "
	"--as or --key to sign it again with a different key. If the key doesn't belong to a known "
	"user, the 'signed-by' output field shows the path of the key file.\n\n"
	"This command doesn't support Client SDK 3 tokens, which require a separate file for each "
	"signature. For those tokens, see the help for the approveToken command in "
	"cloudhsm_mgmt_util or key_mgmt_util.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &answer,
    .style = ANSWER_CLOUDHSM,
    .needs = NEEDS_ESTATE,
    .run = run,
};
