/*
 * Implements 'localhsm approve', which adds signatures to a cloudhsm-cli quorum or MFA token file.
 */
#include "lab/approve.h"

#include "base/plural.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/common/complete.h"
#include "commands/common/roles.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/approve-register.h"
#include "commands/localhsm/commands.h"
#include "commands/localhsm/sharing.h"
#include "json/json.h"
#include "localhsm/cluster-name.h"
#include "localhsm/key-files.h"

enum option { OPT_FILE, OPT_AS, OPT_KEY, OPT_REGISTER, OPT_CLUSTER_ID };

static const struct option_spec options[] = {
    [OPT_FILE] = {.type = OPTION_PATH,
	.metavar = "FILE",
	.help = "The token file that cloudhsm-cli generated",
	.flags = OPTION_POSITIONAL | OPTION_IN_USAGE | OPTION_WRITTEN},
    [OPT_AS] = {.name = "as",
	.type = OPTION_LIST,
	.metavar = "NAME",
	.flags = OPTION_REPEATS,
	.help = "Sign as this user. Repeat the option to sign as several users"},
    [OPT_KEY] = {.name = "key",
	.type = OPTION_PATH,
	.metavar = "PEM",
	.flags = OPTION_REPEATS,
	.help =
	    "Sign with this private key instead of the keys that localhsm has saved. Repeat the "
	    "option to sign with several keys. With --register, specify one key for each user, in "
	    "the same order, to register those keys instead of new ones"},
    [OPT_REGISTER] = {.name = "register",
	.type = OPTION_SECRET,
	.metavar = "NAME[:PASSWORD]",
	.flags = OPTION_REPEATS,
	.help =
	    "Instead of signing a token, create and register a signing key for this user. If "
	    "you omit the password, the command prompts you. Repeat the option for several users"},
    [OPT_CLUSTER_ID] = {.name = "cluster-id",
	.type = OPTION_STRING,
	.metavar = "ID",
	.flags = OPTION_NOT_EMPTY,
	.help =
	    "The ID or name of the cluster. If you have several clusters, this option is required "
	    "with --register, and for an MFA token whose user's name isn't unique",
	.complete = complete_cluster_names},
};

static const struct reply_node name_node = {"", REPLY_STRING};
static const struct reply_node answer =
    OBJECT_OF({{"service", REPLY_STRING}, OPTIONAL_STRING("cluster-id"),
	/* These fields describe a signed token. */
	{"signed-by", REPLY_ARRAY, REPLY_OPTIONAL, &name_node, 1},
	{"signatures", REPLY_NUMBER, REPLY_OPTIONAL}, {"required", REPLY_NUMBER, REPLY_OPTIONAL},
	{"still-needed", REPLY_NUMBER, REPLY_OPTIONAL},
	/* These fields are the result of --register. */
	{"registered", REPLY_ARRAY, REPLY_OPTIONAL, &name_node, 1},
	{"already-registered", REPLY_ARRAY, REPLY_OPTIONAL, &name_node, 1},
	OPTIONAL_STRING("user-keys")});

static int check(const struct args *args, struct error *err)
{
	size_t names, keys;

	(void)args_list(args, OPT_AS, &names);
	(void)args_list(args, OPT_KEY, &keys);
	if (args_has(args, OPT_REGISTER) && (args_has(args, OPT_FILE) || names > 0))
		return error_raise(err, ERR_USAGE,
		    "the argument '--register' cannot be used with a token file or '--as'. Repeat "
		    "'--register' for each user");
	if (!args_has(args, OPT_REGISTER) && !args_has(args, OPT_FILE))
		return error_raise(err, ERR_USAGE, "specify a token file to sign, or '--register'");
	if (names > 0 && keys > names)
		return error_raise(err, ERR_USAGE,
		    "there are more '--key' options than '--as' options. To sign as the user who "
		    "registered each key, omit '--as'");
	return 0;
}

static void warn_of_unregistered(struct command_context *context, const char *command)
{
	struct bytes lines = BYTES_INIT;

	bytes_append_format(&lines, "\n  %s", command);
	context_warn_lines_after(context,
	    "The token needs more signatures, and some approvers have no signing key. Register "
	    "keys for them with this command, and then sign the token again:",
	    bytes_text(&lines));
	bytes_done(&lines);
}

/* Says why a signing key might be missing: in the error, if there is one, or else in a warning. */
static void explain_missing_key(
    struct command_context *context, const char *home, struct error *err)
{
	struct bytes text = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	struct share_view view;
	char denied[PATH_MAX];

	if (key_files_find_denied(home, denied)) {
		bytes_append_format(&text,
		    "You don't have permission to read the saved signing keys in %s. Run 'localhsm "
		    "doctor' for a command that gives you access",
		    denied);
		if (err)
			error_raise(err, ERR_LAB, "The token wasn't signed");
	} else if (share_describe(home, &view, &ignored) == 0 && view.is_shared) {
		bytes_append_text(&text,
		    "Signing keys aren't stored in the shared database. If localhsm generated the "
		    "missing keys on another host, run '");
		sharing_append_pack_command(&text, NULL);
		bytes_append_text(
		    &text, "' there. Then copy user-keys.tar to this host, and run '");
		sharing_append_unpack_command(&text, home);
		bytes_append_char(&text, '\'');
	}
	if (text.len > 0 && err)
		error_append(err, ". %s", bytes_text(&text));
	else if (text.len > 0)
		context_warn_after(context, bytes_text(&text));
	bytes_done(&text);
}

static void summarize(struct command_context *context, const struct approve *job)
{
	if (job->token_cluster_id[0] == '\0')
		context_summarize(context, "Signed the token in %s.", job->path);
	else
		context_summarize(context,
		    "Signed the token for %s, so it now has %zu %s and requires %u.",
		    job->token_cluster_id, COUNTED(job->signatures, "signature"), job->required);
}

static int sign(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	struct approve job = {.path = args_text(args, OPT_FILE),
	    .home = app->host.home.estate,
	    .cluster_id = args_text(args, OPT_CLUSTER_ID)};
	struct cluster_choice choice;
	int rc = estate_resolve_name(app->host.estate, &choice, &job.cluster_id, err);

	job.names = args_list(args, OPT_AS, &job.n_names);
	job.key_paths = args_list(args, OPT_KEY, &job.n_key_paths);
	if (rc == 0)
		rc = approve_file(app->host.estate, &job, err);
	if (job.lacks_saved_key && (rc != 0 || job.signatures < job.required))
		explain_missing_key(context, job.home, rc == 0 ? NULL : err);
	if (rc == 0) {
		if (job.is_key_unregistered)
			context_warn(context, "The token was signed with a key that is not "
					      "registered, so you can't use the token to log in. "
					      "You can use the token only to set up MFA with this "
					      "key");
		if (job.register_command.len > 0)
			warn_of_unregistered(context, bytes_text(&job.register_command));
		summarize(context, &job);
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
	bytes_done(&job.register_command);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	return args_has(args, OPT_REGISTER) ? approve_run_register(context, args, reply, err)
					    : sign(context, args, reply, err);
}

const struct command command_approve = {
    .path = "approve",
    .summary = "Sign a quorum or MFA token, or register signing keys",
    .description =
	"Adds signatures to a quorum, registration, or MFA token file that cloudhsm-cli generated. "
	"By default, the command signs with the keys that localhsm has saved for the approvers.\n\n"
	"A quorum token is valid only while the user who generated it stays logged in, so keep "
	"that "
	"session open. Press Ctrl-Z to suspend the session, run this command, and then resume the "
	"session with 'fg'.\n\n"
	"With --register, the command instead prepares existing admins or crypto users to approve "
	"operations. It logs in as each user, generates and registers a signing key, and saves the "
	"private key unencrypted in the estate's directory. If the users already have private "
	"keys, add --key to register those keys instead.",
    .details =
	"For a quorum token, the command keeps any existing signatures and adds as many as are "
	"still required. The command signs on behalf of users who are allowed to approve the "
	"operation. Each of those users must have a registered signing key and must not be "
	"locked out. If you specify --key without --as, the command signs as the user who "
	"registered each key. The command fails if it can't add at least one signature.\n\n"
	"A registration token or MFA token is signed by a single user. An MFA token doesn't "
	"identify its user. If exactly one user has MFA enabled, the command signs as that "
	"user. "
	"Otherwise, you must specify --as or --key. If the token is already signed, you can "
	"use "
	"--as or --key to sign it again with a different key. If the key doesn't belong to a "
	"known user, the 'signed-by' output field shows the path of the key file.\n\n"
	"With --register, the command first tries every password, so a wrong name or password "
	"fails before any key is registered. A wrong password counts toward the user's "
	"lockout. "
	"A user who has already registered a key keeps that key, and is listed in the "
	"'already-registered' output field. However, a key that you specify with --key replaces "
	"the user's registered key, unless the user has MFA enabled. localhsm doesn't save a copy "
	"of that key, so specify it again when you sign a token.\n\n"
	"Generated private keys are saved unencrypted in the LOCALHSM_HOME directory, as "
	"user-keys/CLUSTER_ID/USERNAME.pem. 'localhsm up', 'localhsm apply', and 'localhsm "
	"twin' "
	"save their keys in the same place.\n\n"
	"This command doesn't support Client SDK 3 tokens, which require a separate file for "
	"each signature. For those tokens, see the help for the approveToken command in "
	"cloudhsm_mgmt_util or key_mgmt_util.",
    .check = check,
    OPTIONS(options),
    EXAMPLES({
	{"Sign a token with your own key", "approve new.token --key admin.key"},
	{"Create and register a signing key for a user", "approve --register alice:Passw0rd!"},
	{"Register a user's existing private key",
	    "approve --register admin:Passw0rd! --key admin.key"},
    }),
    .reply = &answer,
    .style = ANSWER_FIELDS,
    .needs = NEEDS_ESTATE,
    .run = run,
};
