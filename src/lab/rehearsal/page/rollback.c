/* Writes the part of the report that explains how to roll back each source cluster, and by when. */
#include "lab/rehearsal/private.h"

#include <string.h>

/* The maximum number of clusters whose rollback is described on the first page. */
#define ROLLBACKS_MAX 2

void rehearsal_say_backup_state(
    struct page *page, const struct movement_site *site, const struct movement_backup *backup)
{
	char deadline[TIME_TEXT_SIZE];

	if (strcmp(backup->region, site->region) != 0)
		page_say(page, " The backup is in Region %s.", backup->region);
	if (backup->is_pending_deletion)
		page_say(page,
		    " The backup is pending deletion, so you must first recover it with "
		    "restore-backup before %s. If the backup has expired, increase its cluster's "
		    "backup retention period beforehand.",
		    rehearsal_format_time(backup->until, deadline));
}

static void say_backups(struct page *page, const struct movement_site *site)
{
	const struct rollback *rollback = &site->rollback;
	const struct movement_backup *backup = &rollback->backup;
	size_t lost = rollback->n_gone - rollback->n_in_backups;
	char expiration[TIME_TEXT_SIZE];

	if (site->is_deleted)
		page_say(page, "Cluster %s was deleted.", site->id);
	else
		page_say(
		    page, "Cluster %s no longer has %zu of its keys.", site->id, rollback->n_gone);
	if (rollback->n_in_backups == 0) {
		page_say(page, " No backup contains the deleted %s.", plural(lost, "key", "keys"));
		return;
	}
	if (backup->is_pending_deletion || backup->is_copy) {
		page_say(page, " To roll back, create a cluster from the backup %s.", backup->id);
	} else if (backup->until != 0) {
		page_say(page,
		    " To roll back, create a cluster from the backup %s before it expires at %s.",
		    backup->id, rehearsal_format_time(backup->until, expiration));
	} else {
		page_say(page,
		    " To roll back, create a cluster from the backup %s, which is kept until you "
		    "delete it.",
		    backup->id);
	}
	rehearsal_say_backup_state(page, site, backup);
	if (rollback->presumes_contents)
		page_say(page, " The inventory doesn't show which keys are in the backup on AWS.");
	if (rollback->presumes_retention)
		page_say(page, " The expiration time assumes the default backup retention period.");
	if (rollback->n_backups > 1)
		page_say(page, " Some of the deleted keys are not in that backup, so you must also "
			       "restore other backups.");
	if (lost > 0)
		page_say(page,
		    lost == 1 ? " %zu key is not in any backup."
			      : " %zu keys are not in any backup.",
		    lost);
}

static void say_recovery_method(struct page *page, const struct movement_site *site)
{
	char deadline[TIME_TEXT_SIZE];

	switch (movement_recovery_method(site)) {
	case RECOVERY_ROLLED_BACK:
		page_say(page, "Cluster %s was rolled back to HSM type %s.", site->id,
		    hsm_type_name(site->type));
		break;
	case RECOVERY_IN_PLACE:
		page_say(page,
		    "You can roll back cluster %s within 24 hours after its migration starts. In "
		    "this rehearsal, the rollback deadline is %s. A rollback discards all changes "
		    "made since the migration.",
		    site->id, rehearsal_format_time(site->rollback.rollback_until, deadline));
		break;
	case RECOVERY_EXPIRED:
		page_say(page,
		    "The migration of cluster %s can no longer be rolled back. Either the "
		    "pre-migration backup was deleted, or the 24-hour rollback period has ended. "
		    "In this rehearsal, the rollback deadline is %s.",
		    site->id, rehearsal_format_time(site->rollback.rollback_until, deadline));
		break;
	case RECOVERY_SOURCE:
		page_say(page,
		    "To roll back, point your clients to source cluster %s. You can do so as long "
		    "as the source still has its keys. Keys that you create on a destination "
		    "aren't copied back to the source.",
		    site->id);
		break;
	case RECOVERY_BACKUP:
	case RECOVERY_NONE:
	case RECOVERY_NOT_NEEDED:
		break;
	}
}

static void say_site(struct page *page, const struct movement_site *site)
{
	page_say(page, "%s", page->block.len > 0 ? " " : "");
	say_recovery_method(page, site);
	if (site->rollback.n_gone == 0)
		return;
	page_say(page, "%s", movement_recovery_method(site) < RECOVERY_BACKUP ? " " : "");
	say_backups(page, site);
	if (site->is_source && !site->is_deleted && site->rollback.n_gone < site->n_keys)
		page_say(page, " The cluster's other keys are still usable.");
}

void rehearsal_put_rollback(struct page *page, const struct movement *movement, bool in_details)
{
	size_t count = 0, shown = 0;

	for (size_t i = 0; i < movement->n_sites; i++)
		count += movement_recovery_method(&movement->sites[i]) != RECOVERY_NOT_NEEDED;
	if (count == 0 || (in_details && count <= ROLLBACKS_MAX))
		return;
	if (in_details)
		page_put(page, PAGE_HEADING, "Rollback");
	for (size_t i = 0; i < movement->n_sites && (in_details || shown < ROLLBACKS_MAX); i++) {
		if (movement_recovery_method(&movement->sites[i]) == RECOVERY_NOT_NEEDED)
			continue;
		say_site(page, &movement->sites[i]);
		shown++;
		if (in_details)
			page_end_block(page, PAGE_ITEM);
	}
	if (shown < count)
		page_say(page,
		    " For rollback instructions for %zu more %s, see the Rollback section below.",
		    count - shown, plural(count - shown, "cluster", "clusters"));
	if (!in_details)
		page_fact(page, "Rollback");
}
