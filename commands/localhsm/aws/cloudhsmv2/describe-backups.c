/* cloudhsmv2 describe-backups: DescribeBackups. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    {.name = "filters",
	.type = OPTION_STRING,
	.metavar = "NAME=VALUE,...",
	.help = "Backups that are shown: backupIds, sourceBackupIds, clusterIds, states and "
		"neverExpires, as in clusterIds=ID,ID,states=READY or, in JSON, {\"states\": "
		"[\"READY\"]}"},
    {.name = "shared",
	.type = OPTION_FLAG,
	.help = "Show the backups that other accounts share. There are none: an estate is one "
		"account"},
    {.name = "no-shared",
	.type = OPTION_FLAG,
	.help = "Show the account's own backups, which is the default"},
    {.name = "sort-ascending", .type = OPTION_FLAG, .help = "Show the oldest backup first"},
    {.name = "no-sort-ascending",
	.type = OPTION_FLAG,
	.help = "Show the newest backup first, which is the default"},
    PAGING_OPTIONS,
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Show the backups of a cluster, the newest first",
	"cloudhsmv2 describe-backups --filters clusterIds=<CLUSTER_ID>"},
    {"Print the id of the newest backup of a cluster",
	"cloudhsmv2 describe-backups --filters clusterIds=<CLUSTER_ID> --output text --query "
	"'sort_by(Backups,&CreateTimestamp)[-1].BackupId'"},
};

const struct command command_cloudhsmv2_describe_backups = {
    .path = "cloudhsmv2 describe-backups",
    .summary = "Show backups",
    .description =
	"Shows backups, the newest first. A backup is made when a cluster is activated; of an "
	"active cluster every 24 hours by the clock of the estate, and whenever it is given an HSM "
	"or loses one; and before each HSM that a migration replaces. Backups are purged when the "
	"retention of their cluster says so, but for the last of each cluster, those that never "
	"expire, and copies from other regions. One that was purged is shown only when it is asked "
	"for by its id or by the state DELETED.\n\n"
	"All pages are fetched, unless --no-paginate, --max-results or --next-token asks for one.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &cloudhsmv2_describe_backups_answer,
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("DescribeBackups"),
};
