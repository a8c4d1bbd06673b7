/*
 * If a cluster's HSMs are inconsistent, a backup either merges them or copies one of them. A struct
 * backup_origin records which of these happened. It is stored with the backup, so that each restore
 * can report it in the log and in the command history.
 */
#ifndef LOCALHSM_ESTATE_BACKUP_ORIGIN_H
#define LOCALHSM_ESTATE_BACKUP_ORIGIN_H

#include "estate/private.h"

struct backup_origin {
	/* The HSM that was copied, or "" if all HSMs were merged. */
	char hsm_id[RESOURCE_ID_MAX + 1];
	struct lacks lacks; /* The users, keys, and settings that the copied HSM was missing. */
};

/*
 * Records that a new backup was made from inconsistent HSMs, and reports this in the log and in the
 * command history. 'frozen' is the ID of the partition that contains the backup's data.
 */
MUST_CHECK int origin_save(struct estate *estate, const char *cluster_id, int64_t frozen,
    enum copy_kind kind, const struct backup_origin *origin, struct error *err);
/*
 * If the backup was made from inconsistent HSMs, reports in the log and in the command history that
 * a new HSM was restored from it. 'made' is the new HSM's partition.
 */
MUST_CHECK int origin_record_restore(struct estate *estate, const struct cluster_row *cluster,
    const struct backup_row *backup, const struct partition *made, struct error *err);
/*
 * Parses the text form of a struct backup_origin. The caller must call lacks_done() on
 * origin->lacks, even on failure.
 */
MUST_CHECK int origin_parse(const char *text, struct backup_origin *origin, struct error *err);

#endif
