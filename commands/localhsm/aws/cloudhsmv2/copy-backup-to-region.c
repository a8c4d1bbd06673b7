/* cloudhsmv2 copy-backup-to-region: CopyBackupToRegion. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    {.name = "destination-region",
	.complete = complete_regions,
	.type = OPTION_STRING,
	.flags = OPTION_REQUIRED,
	.help = "Region that gets the copy"},
    BACKUP_ID_OPTION("Backup that is copied"),
    TAG_LIST_OPTION(0, "Tags of the copy, which else are those of the backup"),
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Copy a backup to another region",
	"cloudhsmv2 copy-backup-to-region --destination-region eu-west-1 --backup-id <BACKUP_ID>"},
};

const struct command command_cloudhsmv2_copy_backup_to_region = {
    .path = "cloudhsmv2 copy-backup-to-region",
    .summary = "Copy a backup to another region",
    .description =
	"Copies a backup in state READY to another region, where clusters can be made from it. "
	"The copy has an id of its own, which describe-backups shows there with --region; "
	"--filters sourceBackupIds=ID finds it. A copy does not expire.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &cloudhsmv2_copy_backup_to_region_answer,
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("CopyBackupToRegion"),
};
