/*
 * Determines how long a migration can be rolled back, and which backups contain the deleted keys.
 */
#include "base/error.h"
#include "lab/rehearsal/movement/private.h"

#include <stdlib.h>
#include <string.h>

/*
 * Returns the time when a backup stops being usable, on the store_monotonic_now() clock. Returns 0
 * if the backup never expires.
 */
static int64_t backup_expiration(
    const struct cluster_row *cluster, const struct backup_row *backup, bool is_final)
{
	if (backup->state == BACKUP_PENDING_DELETION)
		return backup->deleted;
	if (backup->never_expires || is_final)
		return 0;
	return backup->created + (int64_t)cluster->retention_days * BACKUP_PERIOD;
}

static int backup_has_key(
    const struct partition *backup, const struct key_trace *trace, bool *has, struct error *err)
{
	unsigned char fingerprint[FINGERPRINT_LEN];
	struct key_object key;
	struct key_row row;
	int rc = store_key_get(backup->store, backup->row.id, trace->reference, &row, has, err);

	if (rc != 0 || !*has)
		return rc;
	rc = partition_inspect_key(backup, trace->reference, &key, err);
	if (rc != 0)
		return rc;
	rc = key_fingerprint(backup->store, &key, fingerprint, err);
	*has = rc == 0 && memcmp(fingerprint, trace->fingerprint, FINGERPRINT_LEN) == 0;
	key_object_done(&key);
	return rc;
}

/*
 * Searches one backup for the keys that were deleted from a cluster. Skips keys that were already
 * found in a newer backup.
 */
static int search_backup(
    struct survey *survey, size_t site, const struct backup_row *backup, struct error *err)
{
	struct partition partition;
	bool is_presumed = false;
	int rc = partition_open(survey->estate->store, backup->partition, &partition, err);

	if (rc == 0)
		rc =
		    estate_backup_is_presumed(survey->estate, backup->backup_id, &is_presumed, err);
	for (size_t i = 0; rc == 0 && i < survey->n_gone; i++) {
		struct gone_key *gone = &survey->gone[i];

		if (gone->copy->site != site || gone->is_backed_up)
			continue;
		rc = backup_has_key(&partition, gone->copy->last, &gone->is_backed_up, err);
		if (rc != 0 || !gone->is_backed_up)
			continue;
		survey->movement->sites[site].rollback.n_in_backups++;
		survey->movement->sites[site].rollback.presumes_contents |= is_presumed;
		survey->movement->keys[gone->key].is_backup_presumed = is_presumed;
		memcpy(survey->movement->keys[gone->key].backup_id, backup->backup_id,
		    sizeof(backup->backup_id));
	}
	return rc;
}

static int search_backups(
    struct survey *survey, size_t site, const struct cluster_row *cluster, struct error *err)
{
	struct rollback *rollback = &survey->movement->sites[site].rollback;
	struct store *store = survey->estate->store;
	/*
	 * AWS never expires a cluster's last backup. Rely on that only if the cluster was deleted,
	 * because an active cluster keeps creating newer backups.
	 */
	bool is_final = survey->movement->sites[site].is_deleted;
	struct backup_row *rows = NULL;
	int64_t searched = 0;
	size_t count = 0;
	int rc = store_backup_list_of(store, cluster->cluster_id, &rows, &count, err);

	while (rc == 0 && count > 0 && rollback->n_in_backups < rollback->n_gone) {
		const struct backup_row *backup = &rows[--count];
		int64_t end = store_shown(store, backup_expiration(cluster, backup, is_final));
		size_t before = rollback->n_in_backups;

		if (backup->partition == 0)
			continue;
		is_final = is_final && backup->state == BACKUP_PENDING_DELETION;
		if (backup->partition != searched)
			rc = search_backup(survey, site, backup, err);
		searched = backup->partition;
		rollback->n_backups += rollback->n_in_backups > before;
		if (rollback->n_in_backups > before &&
		    (rollback->backup_until == 0 || (end != 0 && end < rollback->backup_until))) {
			memcpy(rollback->backup_id, backup->backup_id, sizeof(rollback->backup_id));
			rollback->backup_until = end;
			rollback->presumes_retention =
			    end != 0 &&
			    !twin_record_shows(survey->facts[site].twin, SHOWN_RETENTION);
		}
	}
	free(rows);
	return rc;
}

static int find_in_place_rollback(struct store *store, const struct cluster_row *cluster,
    struct rollback *rollback, struct error *err)
{
	struct backup_row backup;
	bool found = false;
	int rc = store_backup_get(store, cluster->rollback_backup, &backup, &found, err);

	rollback->rollback_until = store_shown(store, cluster->rollback_until);
	rollback->can_roll_back = rc == 0 && found && backup.partition != 0 &&
				  cluster->state != CLUSTER_DELETED &&
				  store_monotonic_now(store) < cluster->rollback_until;
	return rc;
}

static int find_site_rollback(struct survey *survey, size_t index, struct error *err)
{
	struct movement_site *site = &survey->movement->sites[index];
	struct cluster_row cluster;
	bool found = false;
	int rc = store_cluster_get(survey->estate->store, site->id, &cluster, &found, err);

	if (rc != 0 || !found)
		return rc;
	if (site->in_place == IN_PLACE_DONE || site->in_place == IN_PLACE_RUNNING)
		rc = find_in_place_rollback(survey->estate->store, &cluster, &site->rollback, err);
	if (rc == 0)
		rc = search_backups(survey, index, &cluster, err);
	cluster_row_done(&cluster);
	return rc;
}

int survey_find_rollbacks(struct survey *survey, struct error *err)
{
	struct movement *movement = survey->movement;
	int rc = 0;

	for (size_t i = 0; i < survey->n_gone; i++)
		movement->sites[survey->gone[i].copy->site].rollback.n_gone++;
	for (size_t i = 0; rc == 0 && i < movement->n_sites; i++)
		rc = find_site_rollback(survey, i, err);
	return rc;
}
