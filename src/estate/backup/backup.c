/* Backups: partitions that are frozen, and what falls due in their life. */
#include "estate/private.h"

#include "base/error.h"
#include "estate/backup/origin.h"
#include "partition/partition.h"
#include "store/rows/audit.h"
#include "store/rows/origin.h"

#include <string.h>

/* Removes a frozen partition that no backup needs any more. */
static int drop_frozen(struct estate *estate, int64_t partition, struct error *err)
{
	uint64_t users = 0;
	int rc = partition == 0 ? 0 : store_backup_count_of(estate->store, partition, &users, err);

	if (rc != 0 || partition == 0 || users > 0)
		return rc;
	estate->whole->frozen = (struct frozen){0};
	rc = store_origin_remove(estate->store, partition, err);
	return rc != 0 ? rc : partition_remove(estate->store, partition, err);
}

static int audit_backup(struct estate *estate, struct error *err)
{
	struct partition source;
	int rc = partition_open(estate->store, estate->whole->frozen.source, &source, err);

	return rc != 0 ? rc : partition_audit_backup(&source, err);
}

/* The type is that of the HSM, which in a migration is not yet, or no more, the cluster's. */
static int make_row(struct estate *estate, const struct cluster_row *cluster, int64_t partition,
    enum backup_scope scope, struct backup_row *row, struct error *err)
{
	struct partition frozen;
	int64_t lasts = 0;
	int rc = estate_new_id(estate, "backup-", row->backup_id, err);

	memcpy(row->cluster_id, cluster->cluster_id, sizeof(row->cluster_id));
	memcpy(row->region, cluster->region, sizeof(row->region));
	if (rc == 0)
		rc = estate_freeze(estate, cluster, partition, scope, &row->partition, err);
	if (rc == 0)
		rc = audit_backup(estate, err);
	if (rc == 0)
		rc = partition_open(estate->store, row->partition, &frozen, err);
	if (rc == 0)
		rc = estate_lag(estate, LAG_BACKUP, &lasts, err);
	if (rc != 0)
		return rc;
	row->type = frozen.row.type;
	row->state = lasts > 0 ? BACKUP_CREATE_IN_PROGRESS : BACKUP_READY;
	if (lasts > 0)
		rc = store_task_put(
		    estate->store, TASK_BACKUP_READY, row->backup_id, row->created + lasts, err);
	return rc;
}

int estate_take_backup(struct estate *estate, const struct cluster_row *cluster, int64_t partition,
    enum backup_scope scope, struct backup_row *backup, struct error *err)
{
	struct backup_row row = {.mode = cluster->mode};
	int rc = store_stamp(estate->store, 0, &row.created, err);

	if (rc == 0)
		rc = make_row(estate, cluster, partition, scope, &row, err);
	if (rc == 0)
		rc = store_backup_put(estate->store, &row, err);
	if (rc == 0)
		rc = estate_copy_tags(estate, cluster->cluster_id, row.backup_id, err);
	if (rc == 0)
		rc = estate_expect_expiry(estate, cluster->cluster_id, err);
	if (rc == 0 && backup)
		*backup = row;
	return rc;
}

int estate_restore_hsm(struct estate *estate, const struct cluster_row *cluster,
    const struct backup_row *backup, enum hsm_type type, const char *hsm_id, int64_t *partition,
    struct error *err)
{
	struct partition made;
	int rc = partition_copy(estate->store, backup->partition, type, &made, err);

	if (rc == 0)
		rc = store_audit_stream_put(
		    estate->store, made.row.id, cluster->cluster_id, hsm_id, err);
	if (rc == 0)
		rc = partition_audit_restore(&made, err);
	if (rc == 0)
		rc = origin_record_restore(estate, cluster, backup, &made, err);
	if (rc == 0)
		*partition = made.row.id;
	return rc;
}

/* Whether a new HSM of the cluster can be filled from it: types of HSM only go up. */
static int is_of_use(struct estate *estate, const struct cluster_row *cluster,
    const struct backup_row *row, bool *of_use, struct error *err)
{
	*of_use = (row->state == BACKUP_READY || row->state == BACKUP_CREATE_IN_PROGRESS) &&
		  row->type <= cluster->type;
	if (!*of_use)
		return 0;
	return estate_fits(estate, row->partition, cluster->type, cluster->mode, of_use, err);
}

/* A cluster that never had an HSM has but the backup that it was made from. */
static int find_source(struct estate *estate, const struct cluster_row *cluster,
    struct backup_row *backup, bool *found, struct error *err)
{
	int rc = store_backup_get(estate->store, cluster->source_backup_id, backup, found, err);

	return rc == 0 && *found ? is_of_use(estate, cluster, backup, found, err) : rc;
}

int estate_latest_backup(struct estate *estate, const struct cluster_row *cluster,
    struct backup_row *backup, struct error *err)
{
	bool found = false, exists = true;
	int rc = 0;

	for (size_t i = 0; rc == 0 && exists && !found; i++) {
		rc = store_backup_newest_of(
		    estate->store, cluster->cluster_id, i, backup, &exists, err);
		if (rc == 0 && exists)
			rc = is_of_use(estate, cluster, backup, &found, err);
	}
	if (rc == 0 && !found)
		rc = find_source(estate, cluster, backup, &found, err);
	if (rc != 0 || found)
		return rc;
	rc = error_raisef(err, ERR_API_INVALID_REQUEST,
	    "Cluster '%s' has no backup to fill a new HSM from.", cluster->cluster_id);
	return error_classify(err, rc, CAUSE_NO_BACKUP, 0);
}

int estate_back_up(struct estate *estate, const char *cluster_id, struct error *err)
{
	struct cluster_row cluster;
	struct hsm_row hsm;
	bool found = false;
	int rc = store_cluster_get(estate->store, cluster_id, &cluster, &found, err);

	if (rc != 0 || !found)
		return rc;
	if (estate_is_serving(&cluster)) {
		rc = estate_find_active_hsm(estate, cluster_id, &hsm, &found, err);
		if (rc == 0 && found)
			rc = estate_take_backup(
			    estate, &cluster, hsm.partition, BACKUP_OF_CLUSTER, NULL, err);
	}
	cluster_row_done(&cluster);
	return rc;
}

static int find_current_backup(struct estate *estate, const struct cluster_row *cluster,
    struct backup_row *backup, struct error *err)
{
	struct hsm_row hsm;
	bool has_hsm = false;
	int rc;

	if (!estate_is_serving(cluster))
		return error_raisef(err, ERR_API_INVALID_REQUEST,
		    "The cluster is in the %s state, and only an activated cluster has backups",
		    cluster_state_name(cluster->state));
	rc = estate_find_active_hsm(estate, cluster->cluster_id, &hsm, &has_hsm, err);
	if (rc != 0)
		return rc;
	return has_hsm ? estate_take_backup(
			     estate, cluster, hsm.partition, BACKUP_OF_CLUSTER, backup, err)
		       : estate_latest_backup(estate, cluster, backup, err);
}

int estate_back_up_now(struct estate *estate, const char *cluster_id,
    char backup_id[RESOURCE_ID_MAX + 1], struct error *err)
{
	struct backup_row backup = {.partition = 0};
	struct cluster_row cluster;
	int rc = store_begin(estate->store, STORE_FLUSH, err);

	if (rc != 0)
		return rc;
	rc = estate_find_cluster(estate, cluster_id, &cluster, err);
	if (rc == 0) {
		rc = find_current_backup(estate, &cluster, &backup, err);
		cluster_row_done(&cluster);
	}
	rc = estate_finish(estate, rc, err);
	if (rc == 0)
		memcpy(backup_id, backup.backup_id, sizeof(backup.backup_id));
	return rc;
}

int estate_backup_ready(struct estate *estate, const char *backup_id, struct error *err)
{
	struct backup_row row;
	bool found = false;
	int rc = store_backup_get(estate->store, backup_id, &row, &found, err);

	if (rc != 0 || !found || row.state != BACKUP_CREATE_IN_PROGRESS)
		return rc;
	row.state = BACKUP_READY;
	return store_backup_put(estate->store, &row, err);
}

int estate_backup_purged(struct estate *estate, const char *backup_id, struct error *err)
{
	struct backup_row row;
	int64_t partition;
	bool found = false;
	int rc = store_backup_get(estate->store, backup_id, &row, &found, err);

	if (rc != 0 || !found || row.state != BACKUP_PENDING_DELETION)
		return rc;
	partition = row.partition;
	row.state = BACKUP_DELETED;
	row.partition = 0;
	rc = store_backup_put(estate->store, &row, err);
	if (rc == 0)
		rc = drop_frozen(estate, partition, err);
	return rc == 0 ? store_policy_remove(estate->store, backup_id, err) : rc;
}
