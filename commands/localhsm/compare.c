/* compare: what differs between two clusters. */
#include "localhsm/compare.h"

#include "commands/localhsm/commands.h"

#include "base/error.h"
#include "cli/args.h"
#include "cli/interrupt.h"
#include "cli/reply.h"
#include "commands/common/complete.h"
#include "commands/common/reply-nodes.h"
#include "commands/common/roles.h"
#include "commands/localhsm/app.h"
#include "localhsm/config.h"
#include "localhsm/report.h"
#include "localhsm/snapshot.h"

#include <string.h>

enum option { OPT_SOURCE_CLUSTER_ID, OPT_DESTINATION_CLUSTER_ID, OPT_SOURCE_SNAPSHOT, OPT_DELETE };

static const struct option_spec options[] = {
    [OPT_SOURCE_CLUSTER_ID] =
	{
	    .name = "source-cluster-id",
	    .complete = complete_clusters,
	    .type = OPTION_STRING,
	    .help = "Cluster to use as the reference",
	    .flags = OPTION_REQUIRED | OPTION_NOT_EMPTY,
	},
    [OPT_DESTINATION_CLUSTER_ID] =
	{
	    .name = "destination-cluster-id",
	    .complete = complete_clusters,
	    .type = OPTION_STRING,
	    .help = "Cluster that should match the source",
	    .flags = OPTION_REQUIRED | OPTION_NOT_EMPTY,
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
};

static const struct example examples[] = {
    {"Show what an older clone is missing",
	"compare --source-cluster-id <SOURCE_CLUSTER_ID> --destination-cluster-id "
	"<DESTINATION_CLUSTER_ID>"},
    {"Show what has changed in a cluster since a snapshot was saved",
	"compare --source-snapshot lab.snapshot --source-cluster-id <CLUSTER_ID> "
	"--destination-cluster-id <CLUSTER_ID>"},
};

static const struct reply_node difference_fields[] = {
    {.name = "kind", .type = REPLY_STRING},
    {.name = "name", .type = REPLY_STRING},
    {.name = "label", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
    {.name = "member", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
    {.name = "source", .type = REPLY_STRING},
    {.name = "destination", .type = REPLY_STRING},
    {.name = "command", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
    {.name = "run-by", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
    {.name = "reason", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
};

static const struct reply_node difference_node = OBJECT_NODE("", difference_fields);

static const struct reply_node members[] = {
    {.name = "source-cluster-id", .type = REPLY_STRING},
    {.name = "destination-cluster-id", .type = REPLY_STRING},
    {.name = "clones", .type = REPLY_BOOL},
    {.name = "equal", .type = REPLY_BOOL},
    LIST_NODE("differences", &difference_node),
};

static const struct reply_node answer = OBJECT_NODE("", members);

static int check(const struct args *args, struct error *err)
{
	return !args_has(args, OPT_SOURCE_SNAPSHOT) &&
		       strcmp(args_text(args, OPT_SOURCE_CLUSTER_ID),
			   args_text(args, OPT_DESTINATION_CLUSTER_ID)) == 0
		   ? error_raise(err, ERR_USAGE,
			 "--source-cluster-id and --destination-cluster-id name the same cluster")
		   : 0;
}

/* The snapshot has every secret of an estate: an interrupt must not leave it lying there. */
static int compare_snapshot(struct host *host, const char *path, struct compare_request *request,
    struct comparison *comparison, struct error *err)
{
	struct snapshot_copy copy;
	int rc;

	interrupt_hold(&host->ports);
	rc = snapshot_copy_open(host->home.estate, path, home_owner(&host->home), &host->ports, &copy, err);
	request->source_estate = copy.estate;
	if (rc == 0)
		rc = compare_clusters(host->estate, request, comparison, err);
	snapshot_copy_close(&copy);
	return rc;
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
	struct comparison comparison;
	struct error ignored = ERROR_INIT;
	int rc;

	if (config_load(app->host.home.client, &app->host.config, &ignored) != 0)
		app->host.config = NULL;
	compare_request_configure(&request, app->host.config);
	rc = args_has(args, OPT_SOURCE_SNAPSHOT)
		 ? compare_snapshot(
		       &app->host, args_text(args, OPT_SOURCE_SNAPSHOT), &request, &comparison, err)
		 : compare_clusters(app->host.estate, &request, &comparison, err);
	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	rc = report_comparison(reply_members(reply), &comparison, &request, err);
	reply_end(reply);
	comparison_done(&comparison);
	return rc;
}

const struct command command_compare = {
    .path = "compare",
    .summary = "Show what differs between two clusters",
    .description =
	"Compares the quorum values, the users and the token keys of two clusters of the "
	"estate, on all HSMs. It needs no login, and so compares keys of all users. It writes "
	"nothing to an audit log. Password records and key material are compared, and never "
	"shown.\n\n"
	"Each difference has a kind, the name of the user, key or service, the label of a key, "
	"and the values in the source and the destination. It also has the cloudhsm-cli command "
	"that is the next step to fix it, or the reason why there is none. The command changes "
	"the destination, unless the fault is in the source alone: its HSMs disagree "
	"(user-coverage, key-coverage), or a user is locked. Kinds are quorum-value, "
	"user-coverage, user, role, locked, password, mfa, quorum, key, material, owner, "
	"attribute, sharee, key-quorum-value and key-coverage; member is the attribute, the "
	"sharee or the value.\n\n"
	"Run the commands in the order in which they are listed: quorum values to be lowered "
	"(quorum first), users, keys, deletions of users that only the destination has, and "
	"quorum values to be raised (quorum last). If several differences of a user or a key "
	"have the same command, run it once: it fixes all of them. Then compare again, until "
	"equal is true or no difference has a command.\n\n"
	"With --source-snapshot the source is read from a snapshot, and may be an earlier state "
	"of the destination. Then no difference has a command. If the two are not clones, key "
	"material, passwords and public keys of users are not compared. This lets you compare a "
	"twin with a snapshot of another estate.\n\n"
	"Admins run the commands, but only a key's owner can delete, share or change it. For "
	"those commands, run-by names the owner. Run it when logged in as that crypto user, or it "
	"is refused and shown again.\n\n"
	"A command is shown only if the HSMs accept it: not for a key that the destination's "
	"HSM type or mode refuses, or has no room for. An object that cannot be changed in place "
	"is deleted first, and replicated after the next comparison, if the HSMs accept the "
	"replica. The last copy of a key is deleted only with --delete.\n\n"
	"A difference has no command while another one must be fixed first. Inconsistencies in "
	"the source come before the destination, keys before an owner who has the wrong role, "
	"owners and sharees before keys, and users before the quorum values that need them. Nor "
	"does it have a command while an HSM that the command must reach has a fault.\n\n"
	"Some differences cannot be fixed. Two records of one password always differ, even after "
	"user change-password. A password record is fixed only if the user can be deleted and "
	"replicated without loss: a crypto user who has no keys, with whom no key is shared, and "
	"who is not registered. For other users the difference stays. It does no harm if the "
	"passwords are the same. A registration is removed if the source has none and the "
	"password record differs already; it is never made, because only the user can do that. If "
	"HSMs of the source have different roles or registrations for a user, compare does not "
	"know which is right.\n\n"
	"Users are replicated only if the quorum value of the user service is 1. If values of the "
	"destination, or of a key, are 2 or more, the commands need approvals as usual.\n\n"
	"Keys are found by their references, which are the same in clones. Clusters that are "
	"not clones of each other (clones is false) have no key in common, and their password "
	"records are not compared. HSM types, modes and trust anchors are not compared "
	"either.\n\n"
	"jq -r '.data.differences[].command // empty' prints the commands, for cloudhsm-cli "
	"interactive, bash or zsh. Labels with line breaks or invisible characters are written "
	"in $'', which dash and other plain POSIX shells do not support. The exit status is 0 if "
	"the clusters could be compared, equal or not. In a script, test for equality with jq -e "
	".data.equal, whose status is 1 unless it is true.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &answer,
    .style = ANSWER_CLOUDHSM,
    .progress = "Comparing the clusters",
    .needs = NEEDS_ESTATE,
    .check = check,
    .run = run,
};
