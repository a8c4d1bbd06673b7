/*
 * Determines how long a migration can be rolled back, and which backups contain the deleted keys.
 */
#include "base/error.h"
#include "estate/backup/retention.h"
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
	if (backup->never_expires || backup->copied != 0 || is_final)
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

/* The groups of backups, in the order in which the report prefers them. */
enum backup_group { GROUP_OWN, GROUP_COPIES, GROUP_DELETED, GROUP_EXPIRED };

static enum backup_group group_of(
    const struct cluster_row *cluster, const struct backup_row *rows, size_t count, size_t index)
{
	if (rows[index].state == BACKUP_PENDING_DELETION)
		return backup_has_expired(cluster, rows, count, index) ? GROUP_EXPIRED
								       : GROUP_DELETED;
	return rows[index].copied != 0 ? GROUP_COPIES : GROUP_OWN;
}

/* A search for the keys that were deleted from cluster 'site' in the backups of cluster 'owner'. */
struct search {
	struct survey *survey;
	size_t site, owner;
	enum backup_group group;
};

/*
 * Another cluster's backup can't undo a migration, so it matters only for a key that exists
 * nowhere. In such a backup, the key can have the reference of one of its copies.
 */
static int find_gone_key(const struct search *search, const struct partition *backup,
    struct gone_key *gone, struct error *err)
{
	const bool is_own = search->owner == search->site;
	int rc;

	if (!is_own && search->survey->movement->keys[gone->key].outcome != OUTCOME_DELETED)
		return 0;
	rc = backup_has_key(backup, gone->copy->last, &gone->is_backed_up, err);
	for (size_t i = 0; rc == 0 && !is_own && !gone->is_backed_up && i < gone->material->count;
	    i++) {
		const struct key_copy *copy = &gone->material->copies[i];

		if (copy->site == search->owner &&
		    survey_is_copy(search->survey, gone->copy, copy) &&
		    survey_is_confirmed_copy(gone->copy, copy))
			rc = backup_has_key(backup, copy->last, &gone->is_backed_up, err);
	}
	return rc;
}

static void count_backup(const struct search *search, const struct movement_backup *backup)
{
	struct rollback *rollback = &search->survey->movement->sites[search->site].rollback;

	rollback->n_backups++;
	if (rollback->backup.until != 0 &&
	    (backup->until == 0 || backup->until >= rollback->backup.until))
		return;
	rollback->backup = *backup;
	rollback->presumes_retention =
	    backup->until != 0 &&
	    !twin_record_shows(search->survey->facts[search->owner].twin, SHOWN_RETENTION);
}

/* A time that store_stamp() didn't create has no date of its own, so count from the creation. */
static int64_t shown_expiration(struct store *store, const struct backup_row *row, int64_t until)
{
	if (until == 0 || row->state == BACKUP_PENDING_DELETION)
		return store_shown(store, until);
	return store_shown(store, row->created) + (until - row->created);
}

/* Searches one backup for the deleted keys that haven't been found yet. */
static int search_backup(
    const struct search *search, const struct backup_row *row, int64_t until, struct error *err)
{
	struct survey *survey = search->survey;
	struct rollback *rollback = &survey->movement->sites[search->site].rollback;
	struct movement_backup backup = {.is_copy = row->copied != 0,
	    .is_pending_deletion = row->state == BACKUP_PENDING_DELETION,
	    .until = shown_expiration(survey->estate->store, row, until)};
	const size_t before = rollback->n_in_backups;
	struct partition partition;
	bool is_presumed = false;
	int rc = partition_open(survey->estate->store, row->partition, &partition, err);

	memcpy(backup.id, row->backup_id, sizeof(backup.id));
	memcpy(backup.region, row->region, sizeof(backup.region));
	if (rc == 0)
		rc = estate_backup_is_presumed(survey->estate, row->backup_id, &is_presumed, err);
	for (size_t i = 0; rc == 0 && i < survey->n_gone; i++) {
		struct gone_key *gone = &survey->gone[i];

		if (gone->copy->site != search->site || gone->is_backed_up)
			continue;
		rc = find_gone_key(search, &partition, gone, err);
		if (rc != 0 || !gone->is_backed_up)
			continue;
		rollback->n_in_backups++;
		rollback->presumes_contents |= is_presumed;
		survey->movement->keys[gone->key].is_backup_presumed = is_presumed;
		survey->movement->keys[gone->key].backup = backup;
	}
	if (rollback->n_in_backups > before)
		count_backup(search, &backup);
	return rc;
}

/* Searches one group of a cluster's backups, from the newest to the oldest. */
static int search_group(const struct search *search, struct error *err)
{
	const struct movement_site *sites = search->survey->movement->sites;
	const struct rollback *rollback = &sites[search->site].rollback;
	struct store *store = search->survey->estate->store;
	/*
	 * AWS never expires a cluster's last backup. Rely on that only if the cluster was deleted,
	 * because an active cluster keeps creating newer backups.
	 */
	bool is_final = sites[search->owner].is_deleted, found = false;
	struct cluster_row cluster;
	struct backup_row *rows = NULL;
	int64_t searched = 0;
	size_t count = 0;
	int rc = 0;

	/* An expired backup needs a longer retention period, which a deleted cluster can't get. */
	if (search->group == GROUP_EXPIRED && sites[search->owner].is_deleted)
		return 0;
	if (rollback->n_in_backups < rollback->n_gone)
		rc = store_cluster_get(store, sites[search->owner].id, &cluster, &found, err);
	if (rc != 0 || !found)
		return rc;
	rc = store_backup_list_with_copies(store, cluster.cluster_id, &rows, &count, err);
	for (size_t i = count; rc == 0 && i-- > 0 && rollback->n_in_backups < rollback->n_gone;) {
		const struct backup_row *backup = &rows[i];

		if (backup->partition == 0 || backup->partition == searched ||
		    group_of(&cluster, rows, count, i) != search->group)
			continue;
		rc = search_backup(
		    search, backup, backup_expiration(&cluster, backup, is_final), err);
		searched = backup->partition;
		is_final = false;
	}
	free(rows);
	cluster_row_done(&cluster);
	return rc;
}

/* Searches all backups for a cluster's deleted keys. Each group starts with that cluster's backups.
 */
static int search_backups(struct survey *survey, size_t site, struct error *err)
{
	const size_t n_sites = survey->movement->n_sites;
	int rc = 0;

	for (enum backup_group group = GROUP_OWN; group <= GROUP_EXPIRED; group++) {
		for (size_t i = 0; rc == 0 && i < n_sites; i++)
			rc = search_group(
			    &(struct search){survey, site, (site + i) % n_sites, group}, err);
	}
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
		rc = search_backups(survey, index, err);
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
