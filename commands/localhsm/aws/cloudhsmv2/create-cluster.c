/* cloudhsmv2 create-cluster: CreateCluster. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    {.name = "backup-retention-policy",
	.type = OPTION_STRING,
	.metavar = "Type=DAYS,Value=N",
	.default_text = "Type=DAYS,Value=90",
	.help = "How long backups of the cluster are kept: 7 to 379 days. In JSON, {\"Type\": "
		"\"DAYS\", \"Value\": \"N\"}"},
    {.name = "hsm-type",
	.type = OPTION_STRING,
	.flags = OPTION_REQUIRED,
	.help = "Type of the HSMs of the cluster: hsm2m.medium or hsm1.medium"},
    {.name = "source-backup-id",
	.complete = complete_backups,
	.type = OPTION_STRING,
	.help = "Id or ARN of the backup that the cluster is made from"},
    {.name = "subnet-ids",
	.complete = complete_subnets,
	.type = OPTION_LIST,
	.metavar = "SUBNET_ID",
	.flags = OPTION_REQUIRED | OPTION_ONE_TOKEN,
	.help = "Subnets in which the cluster can have HSMs, at most one of them in each zone; "
		"words, or one JSON array"},
    {.name = "network-type",
	.type = OPTION_STRING,
	.default_text = "IPV4",
	.help = "IPV4, or DUALSTACK for HSMs that have an IPv6 address, too; hsm2m.medium only"},
    TAG_LIST_OPTION(0, "Tags of the cluster"),
    {.name = "mode",
	.type = OPTION_STRING,
	.help = "FIPS or NON_FIPS, for as long as the cluster lives. Required but for "
		"hsm1.medium, which is FIPS"},
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Create a cluster that can have HSMs in two zones",
	"cloudhsmv2 create-cluster --hsm-type hsm2m.medium --mode FIPS --subnet-ids "
	"subnet-0000000000000001a subnet-0000000000000001b"},
    {"Create a clone of a cluster from one of its backups",
	"cloudhsmv2 create-cluster --hsm-type hsm2m.medium --mode FIPS --subnet-ids "
	"subnet-0000000000000001a --source-backup-id <BACKUP_ID>"},
};

const struct command command_cloudhsmv2_create_cluster = {
    .path = "cloudhsmv2 create-cluster",
    .summary = "Create a cluster",
    .description =
	"Creates a cluster without HSMs. Its mode is for ever, and its HSMs are in the zones of "
	"its subnets. Each region of an estate has a VPC with three subnets, the same in every "
	"estate; status --region shows them. Those of us-east-1 are "
	"subnet-0000000000000001a in us-east-1a, subnet-0000000000000001b in us-east-1b and "
	"subnet-0000000000000001c in us-east-1c.\n\n"
	"A new cluster has to be given an HSM, initialised and activated. A cluster made from a "
	"backup needs an HSM only: it has the users, keys and certificate of the cluster that the "
	"backup was taken of, of which it is a clone. A backup keeps its mode, and its type of HSM "
	"can only be replaced by a newer one; 3DES keys keep it from hsm2m.medium in FIPS mode.\n\n"
	"On the real service there are no new clusters of hsm1.medium. Here there are, so that "
	"leaving them can be rehearsed. If there is no estate, it is made.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &cloudhsmv2_create_cluster_answer,
    .needs = NEEDS_ESTATE | MAY_CREATE_ESTATE,
    AWS_OPERATION("CreateCluster"),
};
