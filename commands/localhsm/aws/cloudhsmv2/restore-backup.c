/* cloudhsmv2 restore-backup: RestoreBackup. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    BACKUP_ID_OPTION("Backup that is restored"),
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Bring back a backup that was deleted", "cloudhsmv2 restore-backup --backup-id <BACKUP_ID>"},
};

const struct command command_cloudhsmv2_restore_backup = {
    .path = "cloudhsmv2 restore-backup",
    .summary = "Bring back a backup that was deleted",
    .description =
	"Brings back a backup in state PENDING_DELETION: it is READY again. To make a cluster "
	"from a backup use create-cluster with --source-backup-id.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &cloudhsmv2_restore_backup_answer,
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("RestoreBackup"),
};
