/*
 * How a backup came about while the HSMs of its cluster disagreed: as their merge, or as a copy of
 * one. The backup remembers it, so that the log and the journal can say it again at each restore.
 */
#ifndef LOCALHSM_ESTATE_BACKUP_ORIGIN_H
#define LOCALHSM_ESTATE_BACKUP_ORIGIN_H

#include "estate/private.h"

struct backup_origin {
	char hsm_id[RESOURCE_ID_MAX + 1]; /* that was copied; "": all were merged */
	struct lacks lacks;               /* of that HSM */
};

/* Stores it for a partition that was frozen just now, and records the backup as kind. */
MUST_CHECK int origin_keep(struct estate *estate, const char *cluster_id, int64_t frozen,
    enum copy_kind kind, const struct backup_origin *origin, struct error *err);
/* Records an HSM of the cluster that is filled from the partition, if that has an origin. */
MUST_CHECK int origin_record_restore(struct estate *estate, const struct cluster_row *cluster,
    const struct backup_row *backup, const struct partition *made, struct error *err);
/* Reads the name of a NOTE_LACKS. The caller calls lacks_done, also on failure. */
MUST_CHECK int origin_parse(const char *text, struct backup_origin *origin, struct error *err);

#endif
