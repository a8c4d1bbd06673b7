/* cloudhsmv2 modify-backup-attributes: ModifyBackupAttributes. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    BACKUP_ID_OPTION("Backup that is changed"),
    {.name = "never-expires",
	.type = OPTION_FLAG,
	.one_of = 1,
	.help = "Keep the backup, whatever the retention of its cluster's backups is"},
    {.name = "no-never-expires",
	.type = OPTION_FLAG,
	.one_of = 1,
	.help = "Keep the backup for as long as that"},
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Keep a backup for good",
	"cloudhsmv2 modify-backup-attributes --backup-id <BACKUP_ID> --never-expires"},
};

const struct command command_cloudhsmv2_modify_backup_attributes = {
    .path = "cloudhsmv2 modify-backup-attributes",
    .summary = "Choose whether a backup expires",
    .description = "Chooses whether a backup is deleted when it is older than the retention of its "
		   "cluster's backups allows.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &cloudhsmv2_modify_backup_attributes_answer,
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("ModifyBackupAttributes"),
};
