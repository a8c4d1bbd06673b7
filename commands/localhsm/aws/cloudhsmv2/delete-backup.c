/* cloudhsmv2 delete-backup: DeleteBackup. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    BACKUP_ID_OPTION("Backup that is deleted"),
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Delete a backup", "cloudhsmv2 delete-backup --backup-id <BACKUP_ID>"},
};

const struct command command_cloudhsmv2_delete_backup = {
    .path = "cloudhsmv2 delete-backup",
    .summary = "Delete a backup",
    .description =
	"Deletes a backup in state READY. For seven days it is in state PENDING_DELETION, and "
	"restore-backup brings it back; then it is gone.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &cloudhsmv2_delete_backup_answer,
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("DeleteBackup"),
};
