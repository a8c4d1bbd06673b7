/* compare: what differs between two clusters. */
#include "lab/compare.h"

#include "commands/localhsm/commands.h"

#include "base/error.h"
#include "cli/args.h"
#include "cli/interrupt.h"
#include "cli/reply.h"
#include "commands/common/complete.h"
#include "commands/common/roles.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/cluster-choice.h"
#include "commands/localhsm/output.h"
#include "localhsm/config.h"
#include "localhsm/snapshot.h"

#include <string.h>

enum option { OPT_SOURCE_CLUSTER_ID, OPT_DESTINATION_CLUSTER_ID, OPT_SOURCE_SNAPSHOT, OPT_DELETE, OPT_CHECK, OPT_OUTPUT };

static const struct option_choice formats[] = {FORMATS_PAGE};

static const struct option_spec options[] = {
    [OPT_SOURCE_CLUSTER_ID] =
	{
	    .name = "source-cluster-id",
	    .complete = complete_cluster_names,
	    .type = OPTION_STRING,
	    .help = "Id or name of the cluster to use as the reference",
	    .flags = OPTION_NOT_EMPTY,
	    .default_text = ONLY_CLUSTER,
	},
    [OPT_DESTINATION_CLUSTER_ID] =
	{
	    .name = "destination-cluster-id",
	    .complete = complete_cluster_names,
	    .type = OPTION_STRING,
	    .help = "Id or name of the cluster that should match the source",
	    .flags = OPTION_NOT_EMPTY,
	    .default_text = ONLY_CLUSTER,
	},
    [OPT_SOURCE_SNAPSHOT] =
	{
	    .name = "source-snapshot",
	    .type = OPTION_PATH,
	    .metavar = "FILE",
	    .help = "Read the source cluster from this snapshot file instead of the estate",
	},
    [OPT_DELETE] =
	{
	    .name = "delete",
	    .type = OPTION_FLAG,
	    .help = "Also show commands that delete the last copy of a key",
	},
    [OPT_CHECK] = {.name = "check",
	.type = OPTION_FLAG,
	.help = "Exit with status 1 unless the clusters are equal"},
    [OPT_OUTPUT] = OUTPUT_OPTION_JSON(formats),
};

static const struct example examples[] = {
    {"Show what an older clone is missing",
	"compare --source-cluster-id <SOURCE_CLUSTER_ID> --destination-cluster-id "
	"<DESTINATION_CLUSTER_ID>"},
    {"Show what has changed in a cluster since a snapshot was saved",
	"compare --source-snapshot lab.snapshot --source-cluster-id <CLUSTER_ID> "
	"--destination-cluster-id <CLUSTER_ID>"},
};

static int refuse_same(struct error *err)
{
	return error_raise(err, ERR_USAGE,
	    "--source-cluster-id and --destination-cluster-id name the same cluster");
}

static int check(const struct args *args, struct error *err)
{
	const char *source = args_text(args, OPT_SOURCE_CLUSTER_ID);
	const char *destination = args_text(args, OPT_DESTINATION_CLUSTER_ID);

	if (!args_has(args, OPT_SOURCE_SNAPSHOT) && source && destination &&
	    strcmp(source, destination) == 0)
		return refuse_same(err);
	return 0;
}

/* choices has room for the source and the destination, and must live as long as request. */
static int compare(struct host *host, struct compare_request *request,
    struct cluster_choice choices[2], struct comparison *comparison, struct error *err)
{
	struct estate *source = request->source_estate ? request->source_estate : host->estate;
	const bool names_both = request->source_id && request->destination_id;
	int rc = request->source_estate && request->source_id
		     ? estate_try_name(source, &choices[0], &request->source_id, err)
		     : cluster_choose(
			   source, "--source-cluster-id", &choices[0], &request->source_id, err);

	if (rc != 0 && request->source_estate)
		error_prefix(err, "--source-snapshot");
	if (rc == 0)
		rc = cluster_choose(host->estate, "--destination-cluster-id", &choices[1],
		    &request->destination_id, err);
	if (rc != 0)
		return rc;
	if (!request->source_estate && strcmp(request->source_id, request->destination_id) == 0)
		return names_both
			   ? refuse_same(err)
			   : error_raisef(err, ERR_USAGE,
				 "%s is the only cluster. To compare it with an earlier state, add "
				 "--source-snapshot <FILE>",
				 request->source_id);
	rc = compare_request_configure(host->estate, request, host->config, err);
	return rc == 0 ? compare_clusters(host->estate, request, comparison, err) : rc;
}

/* The snapshot has every secret of an estate: an interrupt must not leave it lying there. */
static int compare_snapshot(struct host *host, const char *path, struct compare_request *request,
    struct cluster_choice choices[2], struct comparison *comparison, struct error *err)
{
	struct snapshot_copy copy;
	int rc;

	interrupt_hold(&host->ports);
	rc = snapshot_copy_open(host->home.estate, path, home_owner(&host->home), &host->ports, &copy, err);
	request->source_estate = copy.estate;
	if (rc == 0)
		rc = compare(host, request, choices, comparison, err);
	snapshot_copy_close(&copy);
	return rc;
}

static void show(const struct args *args, const struct compare_request *request,
    const struct comparison *comparison, struct reply *reply)
{
	struct output output = output_begin(args, reply);

	if (output.format == OUTPUT_JSON)
		compare_write_json(reply_members(reply), comparison, request);
	else
		compare_write_page(&output.text, comparison, request, output.medium);
	output_end(&output, reply);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct compare_request request = {
	    .source_id = args_text(args, OPT_SOURCE_CLUSTER_ID),
	    .destination_id = args_text(args, OPT_DESTINATION_CLUSTER_ID),
	    .deletes_last_copies = args_has(args, OPT_DELETE),
	};
	struct cluster_choice choices[2];
	struct comparison comparison;
	struct error ignored = ERROR_INIT;
	int rc;

	if (config_load(app->host.home.client, &app->host.config, &ignored) != 0)
		app->host.config = NULL;
	rc = args_has(args, OPT_SOURCE_SNAPSHOT)
		 ? compare_snapshot(&app->host, args_text(args, OPT_SOURCE_SNAPSHOT), &request,
		       choices, &comparison, err)
		 : compare(&app->host, &request, choices, &comparison, err);
	if (rc != 0)
		return rc;
	show(args, &request, &comparison, reply);
	if (args_has(args, OPT_CHECK) && comparison.count > 0) {
		context_warn_after(context, compare_summary(&comparison).text);
		context_set_status(context, 1);
	}
	comparison_done(&comparison);
	return rc;
}

const struct command command_compare = {
    .path = "compare",
    .summary = "Show what differs between two clusters",
    .description =
	"Compares the quorum values, users and token keys of two clusters, on all HSMs. It "
	"needs no login, sees the keys of all users, and writes nothing to an audit log. "
	"Password records and key material are compared, and never shown. HSM types, modes and "
	"trust anchors are not compared.\n\n"
	"Keys of clones are paired by reference. Keys of unrelated clusters are "
	"paired by class and material, which finds keys that were wrapped or imported; of "
	"several such keys, those with the same type, label and owner are paired first. "
	"Wrapping always changes the reference, local, always-sensitive and never-extractable, "
	"so these are then ignored, as are password records. paired-by names the method, and "
	"paired-keys counts the pairs.\n\n"
	"Each difference has a kind, the name of the user, key or service, and the values in "
	"both clusters. Kinds are quorum-value, user-coverage, user, role, locked, password, "
	"mfa, quorum, key, material, owner, attribute, sharee, key-quorum-value and "
	"key-coverage; member is the attribute, the sharee or the value. For a pair by "
	"material, name is the source's reference and destination-key-reference the other.\n\n"
	"A difference also has the cloudhsm-cli command that is the next step to fix it, or "
	"the reason why there is none. The command changes the destination, unless the "
	"source's HSMs disagree or its user is locked. An admin runs it, or the key's owner if "
	"run-by names one. Quorum values of 2 or more need approvals as usual, and prevent "
	"user replicate.\n\n"
	"Run the commands in the listed order. If several differences have the same command, "
	"run it once. Then compare again, until equal is true or no difference has a command. "
	"Some commands appear only after others have run: the source is fixed before the "
	"destination, owners and sharees before keys, and users before the quorum values that "
	"need them.\n\n"
	"A command is shown only if the HSMs accept it and have no fault. In a clone, an "
	"object that cannot be changed in place is deleted, and replicated after the next "
	"comparison. In an unrelated cluster, a key with a wrong type, owner or quorum value "
	"must be moved again; localhsm plan shows how keys can move. The last copy of a key is "
	"deleted only with --delete. A key whose material the source has under another "
	"reference is never deleted.\n\n"
	"Some differences cannot be fixed. Two records of one password always differ, which "
	"does no harm. They are made equal only if the user can be deleted and replicated "
	"without loss: a crypto user with no keys, no shared keys and no registration. A "
	"registration is removed if the source has none and the password record differs "
	"already; only the user can make one. If HSMs of the source have different roles or "
	"registrations for a user, compare does not know which is right.\n\n"
	"A twin stands for its real cluster, so only what its lists show counts. Its keys are "
	"the same if they have one modulus or point, or one check value and also one label or "
	"reference. What the lists do not settle has the kind unknown, a member that says what "
	"it is, and a reason; it has no command, and equal is then false. The answer counts "
	"these in unknown. A key that may be a copy of one in the source is never deleted. If "
	"the lists have a gap, commands only add users, keys and sharees. Lists show no "
	"passwords: passwords-compared is false for two twins.\n\n"
	"With --source-snapshot the source is read from a snapshot, and may be an earlier "
	"state of the destination. Then no difference has a command. To check a twin, use a "
	"snapshot of the original's estate. Key material, passwords and public keys of users "
	"are then not compared, because a twin has new ones.\n\n"
	"jq -r '.data.differences[].command // empty' prints the commands, for cloudhsm-cli "
	"interactive, bash or zsh. Labels with line breaks or invisible characters are written "
	"in $'', which dash and other plain POSIX shells do not support. The exit status is 0 "
	"if the clusters could be compared, equal or not, unless you give --check.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &compare_reply,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .progress = "Comparing the clusters",
    .needs = NEEDS_ESTATE,
    .check = check,
    .run = run,
};
