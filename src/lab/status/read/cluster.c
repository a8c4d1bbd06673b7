/* Reads each cluster's origin, HSMs, and health for the status output. */
#include "lab/status/read/private.h"

#include "store/rows/estate.h"

#include <string.h>

int status_locate_cluster(
    struct store *store, const char *cluster_id, char region[REGION_MAX + 1], struct error *err)
{
	struct cluster_row row;
	bool found = false;
	const int rc = store_cluster_get(store, cluster_id, &row, &found, err);

	region[0] = '\0';
	if (rc != 0 || !found)
		return rc;
	if (row.state != CLUSTER_DELETED)
		memcpy(region, row.region, sizeof(row.region));
	cluster_row_done(&row);
	return 0;
}

static int find_source(struct store *store, struct status_cluster *cluster, struct error *err)
{
	struct backup_row backup;
	bool found = false;
	int rc = *cluster->source_backup_id
		     ? store_backup_get(store, cluster->source_backup_id, &backup, &found, err)
		     : 0;

	if (rc != 0 || !found)
		return rc;
	SET_TEXT(cluster->source_cluster_id,
	    *backup.source_cluster ? backup.source_cluster : backup.cluster_id);
	return status_locate_cluster(
	    store, cluster->source_cluster_id, cluster->source_region, err);
}

static int count_contents(
    struct store *store, int64_t partition, struct status_hsm *hsm, struct error *err)
{
	struct key_counts keys = {0};
	size_t users = 0;
	int rc = store_key_count(store, partition, &keys, err);

	if (rc == 0)
		rc = store_user_count(store, partition, &users, err);
	hsm->has_contents = true;
	hsm->keys = keys.total;
	/* Don't count the built-in appliance user. A zeroized HSM has no users at all. */
	hsm->users = users > 0 ? users - 1 : 0;
	return rc;
}

static int add_hsm(struct store *store, struct status_cluster *cluster,
    const struct inventory_hsm *from, struct error *err)
{
	struct status_hsm *hsm = &cluster->hsms[cluster->n_hsms++];
	int rc = from->partition != 0 ? count_contents(store, from->partition, hsm, err) : 0;

	SET_TEXT(hsm->hsm_id, from->hsm_id);
	SET_TEXT(hsm->zone, from->zone);
	SET_TEXT(hsm->address, from->address);
	hsm->state = from->state;
	hsm->has_failed_creation = from->has_failed_creation;
	hsm->partition = from->partition;
	memcpy(hsm->has_fault, from->faults.has, sizeof(hsm->has_fault));
	memcpy(hsm->fault_amount, from->faults.amount, sizeof(hsm->fault_amount));
	if (hsm->has_contents && hsm->state == HSM_ACTIVE) {
		hsm->missing_users = cluster->users - hsm->users;
		hsm->missing_keys = cluster->keys - hsm->keys;
	}
	return rc;
}

static enum status_health health_of(const struct check_finding *finding)
{
	static const enum status_health healths[RULE_COUNT] = {[RULE_NOT_READY] = HEALTH_NOT_READY,
	    [RULE_NO_HSM] = HEALTH_NO_HSM,
	    [RULE_UNREACHABLE] = HEALTH_UNREACHABLE,
	    [RULE_HSM_FAULT] = HEALTH_IMPAIRED,
	    [RULE_INCONSISTENT_USER] = HEALTH_INCONSISTENT,
	    [RULE_INCONSISTENT_PASSWORD] = HEALTH_INCONSISTENT,
	    [RULE_INCONSISTENT_POLICY] = HEALTH_INCONSISTENT,
	    [RULE_INCONSISTENT_KEY] = HEALTH_INCONSISTENT,
	    [RULE_KEY_UNUSABLE] = HEALTH_INCONSISTENT,
	    [RULE_KEY_AVAILABILITY] = HEALTH_ONE_HSM};

	return healths[finding->rule] == HEALTH_OK && finding->severity == SEVERITY_CRITICAL
		   ? HEALTH_LOCKED_OUT
		   : healths[finding->rule];
}

static void count_finding(struct status_cluster *cluster, const struct check_finding *finding)
{
	const enum status_health health = health_of(finding);

	cluster->has_findings |= finding->rule != RULE_ONE_ADMIN;
	if (health != HEALTH_OK && (cluster->health == HEALTH_OK || health < cluster->health))
		cluster->health = health;
	cluster->inconsistent_users +=
	    finding->rule == RULE_INCONSISTENT_USER || finding->rule == RULE_INCONSISTENT_PASSWORD;
	cluster->inconsistent_keys += finding->rule == RULE_INCONSISTENT_KEY;
	cluster->policies_differ |= finding->rule == RULE_INCONSISTENT_POLICY;
	if (finding->rule == RULE_LOCKED_USER && cluster->locked_users++ == 0)
		SET_TEXT(cluster->first_locked_user, finding->name);
}

static int add_contents(struct collector *collector, struct status_cluster *cluster,
    const struct inventory *inventory, struct error *err)
{
	struct check_report *checks = &collector->status->checks;
	const size_t first = checks->n_findings;
	struct check_repairs repairs = {0};
	int rc;

	SET_TEXT(cluster->name, inventory->name);
	cluster->is_twin = inventory->is_twin;
	cluster->has_contents = inventory->has_contents;
	cluster->users = inventory->n_users;
	cluster->keys = inventory->n_keys;
	memcpy(cluster->quorum, inventory->quorum, sizeof(cluster->quorum));
	cluster->hsms =
	    pool_array(&collector->status->pool, inventory->n_hsms, sizeof(*cluster->hsms));
	if (!cluster->hsms)
		return error_raise(err, ERR_MEMORY);
	rc = check_find_repairs(inventory, &repairs, err);
	if (rc == 0)
		rc = check_apply(inventory, &repairs, SEVERITY_WARNING, checks, err);
	for (size_t i = first; rc == 0 && i < checks->n_findings; i++)
		count_finding(cluster, &checks->findings[i]);
	for (size_t i = 0; rc == 0 && i < inventory->n_hsms; i++)
		rc = add_hsm(collector->store, cluster, &inventory->hsms[i], err);
	if (rc == 0)
		status_add_items(collector, cluster, inventory, &repairs);
	return rc == 0 ? status_add_tokens(collector, cluster, inventory, err) : rc;
}

static int add_cluster(
    struct collector *collector, const struct cluster_row *row, struct error *err)
{
	struct status *status = collector->status;
	struct status_cluster *cluster = &status->clusters[status->n_clusters++];
	struct pool pool = {0};
	struct inventory inventory;
	int rc = inventory_read(&pool, collector->estate, row, collector->has_one_cluster,
	    collector->query->config, &inventory, err);

	SET_TEXT(cluster->cluster_id, row->cluster_id);
	SET_TEXT(cluster->region, row->region);
	SET_TEXT(cluster->state_message, row->state_message);
	SET_TEXT(cluster->source_backup_id, row->source_backup_id);
	cluster->type = row->type;
	cluster->mode = row->mode;
	cluster->state = row->state;
	if (rc == 0)
		rc = find_source(collector->store, cluster, err);
	if (rc == 0)
		rc = add_contents(collector, cluster, &inventory, err);
	inventory_done(&inventory);
	pool_done(&pool);
	return rc;
}

int status_add_clusters(struct collector *collector, struct error *err)
{
	struct status *status = collector->status;
	struct cluster_row *rows = NULL;
	size_t count = 0;
	int rc = store_cluster_list(collector->store, &rows, &count, err);

	if (rc != 0)
		return rc;
	collector->has_one_cluster = count == 1;
	/* Allocate the whole array now, because items and tokens keep pointers into it. */
	status->clusters = pool_array(&collector->status->pool, count, sizeof(*status->clusters));
	if (!status->clusters) {
		cluster_rows_free(rows, count);
		return error_raise(err, ERR_MEMORY);
	}
	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (rows[i].state != CLUSTER_DELETED &&
		    status_includes(collector, rows[i].cluster_id))
			rc = add_cluster(collector, &rows[i], err);
	}
	cluster_rows_free(rows, count);
	return rc == 0 ? check_sort(&status->checks, err) : rc;
}
