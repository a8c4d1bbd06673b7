/*
 * A backup's origin records how the backup was made from inconsistent HSMs: by merging them, or by
 * copying one. The origin is stored with the backup, so that each restore can report it in the log
 * and the journal.
 */
#ifndef LOCALHSM_ESTATE_BACKUP_ORIGIN_H
#define LOCALHSM_ESTATE_BACKUP_ORIGIN_H

#include "estate/private.h"

struct backup_origin {
	/* The HSM that was copied, or "" if all HSMs were merged. */
	char hsm_id[RESOURCE_ID_MAX + 1];
	struct lacks lacks; /* The items that the copied HSM was missing. */
};

/*
 * Stores the origin of the new backup partition 'frozen', and reports the copy in the log and the
 * journal.
 */
MUST_CHECK int origin_save(struct estate *estate, const char *cluster_id, int64_t frozen,
    enum copy_kind kind, const struct backup_origin *origin, struct error *err);
/*
 * Reports that the new HSM partition 'made' was restored from a backup of inconsistent HSMs. Does
 * nothing if the backup has no origin record.
 */
MUST_CHECK int origin_record_restore(struct estate *estate, const struct cluster_row *cluster,
    const struct backup_row *backup, const struct partition *made, struct error *err);
/*
 * Parses a serialized origin, such as the 'name' field of a NOTE_LACKS row. The caller calls
 * lacks_done() on origin->lacks, even on failure.
 */
MUST_CHECK int origin_parse(const char *text, struct backup_origin *origin, struct error *err);

#endif
