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

enum option {
	OPT_SOURCE_CLUSTER_ID,
	OPT_DESTINATION_CLUSTER_ID,
	OPT_SOURCE_SNAPSHOT,
	OPT_DELETE,
	OPT_CHECK,
	OPT_OUTPUT
};

static const struct option_choice formats[] = {FORMATS_PAGE};

static const struct option_spec options[] = {
    [OPT_SOURCE_CLUSTER_ID] =
	{
	    .name = "source-cluster-id",
	    .complete = complete_cluster_names,
	    .type = OPTION_STRING,
	    .help = "ID or name of the cluster to compare against",
	    .flags = OPTION_NOT_EMPTY,
	    .default_text = ONLY_CLUSTER,
	},
    [OPT_DESTINATION_CLUSTER_ID] =
	{
	    .name = "destination-cluster-id",
	    .complete = complete_cluster_names,
	    .type = OPTION_STRING,
	    .help = "ID or name of the cluster that should match the source",
	    .flags = OPTION_NOT_EMPTY,
	    .default_text = ONLY_CLUSTER,
	},
    [OPT_SOURCE_SNAPSHOT] =
	{
	    .name = "source-snapshot",
	    .type = OPTION_PATH,
	    .metavar = "FILE",
	    .help = "Read the source cluster from this snapshot file instead of the simulated "
		    "account",
	},
    [OPT_DELETE] =
	{
	    .name = "delete",
	    .type = OPTION_FLAG,
	    .help = "Also suggest commands to delete keys that exist only on the destination. "
		    "Those commands can destroy the last copy of a key",
	},
    [OPT_CHECK] = {.name = "check",
	.type = OPTION_FLAG,
	.help = "Exit with status 1 unless the clusters match"},
    [OPT_OUTPUT] = OUTPUT_OPTION_JSON(formats),
};

static const struct example examples[] = {
    {"Show the users and keys that an older clone of a cluster is missing",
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
				 "%s is the only cluster. To compare it with an earlier state, "
				 "add --source-snapshot <FILE>",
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
	rc = snapshot_copy_open(
	    host->home.estate, path, home_owner(&host->home), &host->ports, &copy, err);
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
	"Compares the users, registered signing keys, token keys, quorum values, trust anchors, "
	"and mutual TLS enforcement of two clusters, on every HSM. The command doesn't log in or "
	"write to the audit log, and it sees the keys of all users. Password hashes and key "
	"material are compared but never shown. HSM types and cluster modes are not compared.\n\n"
	"If the clusters are clones, keys are matched by key reference. Otherwise, keys are "
	"matched by class and key material, so a wrapped or imported copy is matched with its "
	"original. When several keys have the same material, those with the same type, label, and "
	"owner are matched first. Wrapping changes a key's reference and its 'local', "
	"'always-sensitive', and 'never-extractable' attributes, so these properties are ignored "
	"unless the clusters are clones. Password hashes are compared only if the clusters are "
	"clones. In the JSON output, 'paired-by' shows the matching method, and 'paired-keys' is "
	"the number of matched keys.\n\n"
	"Each difference has a 'kind' field and a 'name' field, and shows the value on each "
	"cluster. The 'name' field identifies the user, key, service, or trust anchor. The "
	"possible values of 'kind' are quorum-value, user-coverage, user, role, locked, password, "
	"mfa, quorum, key, material, owner, attribute, sharee, key-quorum-value, key-coverage, "
	"trust-anchor, and mtls. The 'member' field names the attribute, shared user, or key "
	"quorum value that differs. For keys that are matched by material, 'name' is the key "
	"reference on the source, and 'destination-key-reference' is the reference on the "
	"destination.\n\n"
	"For each difference, the output suggests the next cloudhsm-cli command to run, or "
	"explains why no command can be suggested. Most suggested commands change the destination. "
	"A command changes the source only to repair inconsistent HSMs or to unlock a user. Run "
	"the command as an admin, or as the key's owner if the 'run-by' field shows an owner. If a "
	"quorum value is 2 or more, the affected commands require approvals as usual, and 'user "
	"replicate' is unavailable.\n\n"
	"Run the commands in the order shown. If several differences have the same command, run it "
	"once. Then compare again, until the clusters match or no more commands are suggested. "
	"Some commands appear only after others have run: the source is repaired before the "
	"destination, users are created before their keys, and admins are created before quorum "
	"values are raised.\n\n"
	"A command is suggested only if the HSMs would accept it and no HSM has an injected fault. "
	"If a user or key on a clone can't be changed in place, the suggested command deletes it, "
	"and the next comparison suggests replicating it from the source. On a cluster that is not "
	"a clone, a key with the wrong type, owner, or quorum value must be migrated again; see "
	"'localhsm plan'. No command deletes the last copy of a key unless you specify --delete. "
	"Even with --delete, a key is never deleted if the source has the same key material under "
	"a different key reference.\n\n"
	"Some differences can't be fixed with a command. For example, if you set the same password "
	"separately on each cluster, the password hashes differ, but the difference is harmless. "
	"For a twin (a local replica of a cluster), only data collected from the original is "
	"compared. Anything that can't be compared is reported with the kind 'unknown'. For "
	"details, see localhsm-pairing(7).\n\n"
	"With --source-snapshot, the source cluster is read from a snapshot, and no commands are "
	"suggested. The snapshot can contain an earlier state of the destination. To compare a "
	"simulated cluster with its twin, specify a snapshot that contains that cluster. Key "
	"material, passwords, signing keys, and mutual TLS enforcement aren't copied to a twin, so "
	"they aren't compared.\n\n"
	"To print only the commands, pipe the JSON output to jq -r '.data.differences[].command // "
	"empty'. The commands are quoted for 'cloudhsm-cli interactive', bash, and zsh. Labels "
	"that contain line breaks or invisible characters use $'...' quoting, which dash and other "
	"plain POSIX shells don't support.\n\n"
	"Without --check, the exit status is 0 even if the clusters differ.",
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
