/*
 * If a cluster's HSMs are inconsistent, a struct backup_origin records which HSM a backup copied.
 * It is stored with the backup, so that localhsm can tell the user when the backup is restored.
 */
#ifndef LOCALHSM_ESTATE_BACKUP_ORIGIN_H
#define LOCALHSM_ESTATE_BACKUP_ORIGIN_H

#include "estate/private.h"

struct backup_origin {
	/* The HSM that was copied, or "" in a backup in which an earlier release merged the HSMs.
	 */
	char hsm_id[RESOURCE_ID_MAX + 1];
	/* The users, keys, and settings that the HSM was missing. Empty if the backup has them all.
	 */
	struct lacks lacks;
};

/*
 * Records that a new backup was made from inconsistent HSMs, and reports this in the log and in the
 * journal, unless 'cluster_id' is NULL. 'frozen' is the ID of the backup's partition.
 */
MUST_CHECK int origin_save(struct estate *estate, const char *cluster_id, int64_t frozen,
    const struct backup_origin *origin, struct error *err);
/*
 * Reports that a new HSM was restored from a backup of inconsistent HSMs. The report goes to the
 * log and the journal. Does nothing for other backups. 'made' is the new HSM's partition.
 */
MUST_CHECK int origin_record_restore(struct estate *estate, const struct cluster_row *cluster,
    const struct backup_row *backup, const struct partition *made, struct error *err);
/*
 * Parses the text form of a struct backup_origin. The caller must call lacks_done() on
 * origin->lacks, even on failure.
 */
MUST_CHECK int origin_parse(const char *text, struct backup_origin *origin, struct error *err);

#endif
