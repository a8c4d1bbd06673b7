/*
 * A migration in place, from hsm1.medium to hsm2m.medium: one HSM after the other is replaced at
 * its address, after a backup of it, while the cluster takes few changes. A rollback goes the same
 * way: during the migration from each HSM's own backup, and later from the last backup of the old
 * type. It begins on request, when an HSM breaks, or if the clients do not meet the prerequisites.
 */
#include "estate/private.h"

#include "base/error.h"
#include "base/guess.h"
#include "base/time.h"
#include "localhsm/fault.h"
#include "partition/partition.h"
#include "store/rows/origin.h"
#include "topology/topology.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * According to hsm1-to-hsm2-migration in the CloudHSM User Guide, a client must have connected
 * within CLIENT_WINDOW, and every such client must have used SDK 5.9 or later. A cluster that has
 * had no connection for EXEMPT_AFTER doesn't need a recent client.
 */
#define CLIENT_WINDOW (7 * USEC_PER_DAY)
#define EXEMPT_AFTER (14 * USEC_PER_DAY)

int estate_limit_writes(
    struct estate *estate, const struct hsm_row *hsm, bool limited, struct error *err)
{
	struct partition partition;
	int rc;

	if (hsm->partition == 0)
		return 0;
	rc = partition_open(estate->store, hsm->partition, &partition, err);
	if (rc != 0)
		return rc;
	partition.row.limited_write = limited;
	return store_partition_update(estate->store, &partition.row, err);
}

/* All HSMs of the cluster take few changes, or any again. */
static int limit_all(struct estate *estate, const char *cluster_id, bool limited, struct error *err)
{
	struct hsm_row *hsms = NULL;
	size_t count = 0;
	int rc = store_hsm_list(estate->store, cluster_id, &hsms, &count, err);

	for (size_t i = 0; i < count && rc == 0; i++)
		rc = estate_limit_writes(estate, &hsms[i], limited, err);
	free(hsms);
	return rc;
}

static int enter(
    struct estate *estate, struct cluster_row *cluster, enum cluster_state state, struct error *err)
{
	cluster->state = state;
	cluster->state_message[0] = '\0';
	return estate_after(
	    estate, LAG_HSM_MODIFY, TASK_CLUSTER_MODIFIED, cluster->cluster_id, err);
}

/* *found: whether what it holds is there still; it may be about to be deleted. */
static int find_backup(struct estate *estate, const char *backup_id, struct backup_row *backup,
    bool *found, struct error *err)
{
	int rc = store_backup_get(estate->store, backup_id, backup, found, err);

	*found = rc == 0 && *found && backup->partition != 0;
	return rc;
}

/* Sets *differ if the HSMs were inconsistent when the backup was taken. */
static int is_of_differing_hsms(
    struct estate *estate, const struct backup_row *backup, bool *differ, struct error *err)
{
	char *origin = NULL;
	int rc = store_origin_get(estate->store, backup->partition, &origin, err);

	*differ = origin != NULL;
	free(origin);
	return rc;
}

/* During a migration, a setting names each HSM's own backup. Only the address outlasts the HSM. */
struct own_setting {
	char name[sizeof("own-backup::") + RESOURCE_ID_MAX + sizeof(((struct hsm_row *)0)->ip)];
};

static struct own_setting own_setting(const struct hsm_row *hsm)
{
	struct own_setting setting;

	(void)snprintf(
	    setting.name, sizeof(setting.name), "own-backup:%s:%s", hsm->cluster_id, hsm->ip);
	return setting;
}

static int keep_own_backup(struct estate *estate, const struct hsm_row *hsm,
    const struct backup_row *backup, struct error *err)
{
	const struct own_setting setting = own_setting(hsm);

	return store_setting_set(estate->store, setting.name, backup->backup_id, err);
}

static int find_own_backup(struct estate *estate, const struct hsm_row *hsm,
    struct backup_row *backup, bool *found, struct error *err)
{
	const struct own_setting setting = own_setting(hsm);
	char *backup_id = NULL;
	int rc = store_setting_get(estate->store, setting.name, &backup_id, err);

	*found = false;
	if (rc == 0 && backup_id)
		rc = find_backup(estate, backup_id, backup, found, err);
	free(backup_id);
	return rc;
}

static int forget_own_backups(struct estate *estate, const char *cluster_id, struct error *err)
{
	struct hsm_row *hsms = NULL;
	size_t count = 0;
	int rc = store_hsm_list(estate->store, cluster_id, &hsms, &count, err);

	for (size_t i = 0; i < count && rc == 0; i++) {
		const struct own_setting setting = own_setting(&hsms[i]);

		rc = store_setting_remove(estate->store, setting.name, err);
	}
	free(hsms);
	return rc;
}

int estate_record_client(
    struct estate *estate, const struct cluster_row *cluster, struct error *err)
{
	if (cluster->type != HSM_TYPE_HSM1_MEDIUM)
		return 0;
	return topology_put_use(estate->store, cluster->cluster_id, CLIENT_ANY_SDK, err);
}

/*
 * Sets *is_idle if the cluster has been unused for too long to migrate, but not for long enough to
 * be exempt. A cluster that isn't a clone had a client when it was activated, but that connection
 * is not recorded. For a clone that was never used, the time counts from the clone's creation.
 */
static int find_idle(struct estate *estate, const struct cluster_row *cluster, int64_t began,
    bool *is_idle, struct error *err)
{
	struct hsm_row *hsms = NULL;
	size_t count = 0, logins = 0;
	int64_t used = 0;
	int rc = topology_last_use(estate->store, cluster->cluster_id, CLIENT_ANY_SDK, &used, err);
	const bool counts_from_first_hsm = used == 0 && cluster->source_backup_id[0] == '\0';

	if (used == 0 && !counts_from_first_hsm)
		used = cluster->created;
	if (rc == 0)
		rc = store_hsm_list(estate->store, cluster->cluster_id, &hsms, &count, err);
	for (size_t i = 0; rc == 0 && logins == 0 && i < count; i++) {
		if (counts_from_first_hsm && (used == 0 || hsms[i].created < used))
			used = hsms[i].created;
		rc = store_login_count(estate->store, hsms[i].partition, &logins, err);
	}
	free(hsms);
	*is_idle = logins == 0 && used <= began - CLIENT_WINDOW && used > began - EXEMPT_AFTER;
	return rc;
}

int estate_begin_migration(struct estate *estate, struct cluster_row *cluster, struct error *err)
{
	struct backup_row backup;
	struct hsm_row hsm;
	bool found = false, differ = false;
	int rc = estate_find_active_hsm(estate, cluster->cluster_id, &hsm, &found, err);

	if (rc == 0 && !found)
		rc = error_raise(err, ERR_INTERNAL, "a cluster to migrate has no HSM");
	if (rc == 0)
		rc = estate_take_backup(
		    estate, cluster, hsm.partition, BACKUP_OF_CLUSTER, &backup, err);
	if (rc == 0)
		rc = is_of_differing_hsms(estate, &backup, &differ, err);
	if (rc == 0 && !differ)
		rc = keep_own_backup(estate, &hsm, &backup, err);
	if (rc == 0)
		rc = store_stamp(estate->store, ROLLBACK_WINDOW, &cluster->rollback_until, err);
	if (rc != 0)
		return rc;
	memcpy(cluster->rollback_backup, backup.backup_id, sizeof(backup.backup_id));
	rc = limit_all(estate, cluster->cluster_id, true, err);
	return rc == 0 ? enter(estate, cluster, CLUSTER_MODIFY_IN_PROGRESS, err) : rc;
}

/* A rollback loses what was made since the migration. Only the backup taken here keeps it. */
static int enter_rollback(
    struct estate *estate, struct cluster_row *cluster, enum cluster_state state, struct error *err)
{
	int rc = estate_back_up(estate, cluster->cluster_id, err);

	if (rc == 0)
		rc = limit_all(estate, cluster->cluster_id, true, err);
	return rc == 0 ? enter(estate, cluster, state, err) : rc;
}

/*
 * According to hsm1-to-hsm2-migration in the CloudHSM User Guide, a rollback on request uses the
 * latest backup of the original HSM type, and a rollback during the migration changes no contents.
 * Strict mode uses the migration's first backup instead, because that backup copies the worst HSM.
 */
int estate_begin_rollback(struct estate *estate, struct cluster_row *cluster, struct error *err)
{
	struct backup_row backup = {.type = HSM_TYPE_HSM2M_MEDIUM};
	bool found = true;
	int rc = 0;

	for (size_t i = 0; rc == 0 && found && backup.type != HSM_TYPE_HSM1_MEDIUM; i++)
		rc = store_backup_newest_of(
		    estate->store, cluster->cluster_id, i, &backup, &found, err);
	if (rc == 0 && !found)
		rc = error_raisef(err, ERR_API_INVALID_REQUEST,
		    "Backup '%s', which cluster '%s' would be rolled back to, has been deleted.",
		    cluster->rollback_backup, cluster->cluster_id);
	if (rc == 0 && cluster->state != CLUSTER_MODIFY_IN_PROGRESS && !estate_is_strict(estate))
		memcpy(cluster->rollback_backup, backup.backup_id, sizeof(backup.backup_id));
	return rc == 0 ? enter_rollback(estate, cluster, CLUSTER_ROLLBACK_IN_PROGRESS, err) : rc;
}

/* An HSM that is not of the type yet, or broke. Those that come or go are left alone. */
static int is_to_go(struct estate *estate, const struct hsm_row *hsm, enum hsm_type type,
    bool *to_go, struct error *err)
{
	struct partition partition;
	int rc;

	*to_go = hsm->state == HSM_DEGRADED;
	if (*to_go || hsm->state != HSM_ACTIVE)
		return 0;
	rc = partition_open(estate->store, hsm->partition, &partition, err);
	*to_go = rc == 0 && partition.row.type != type;
	return rc;
}

static int find_next(struct estate *estate, const struct cluster_row *cluster, enum hsm_type type,
    struct hsm_row *next, bool *found, struct error *err)
{
	struct hsm_row *hsms = NULL;
	size_t count = 0;
	int rc = store_hsm_list(estate->store, cluster->cluster_id, &hsms, &count, err);

	*found = false;
	for (size_t i = 0; i < count && rc == 0 && !*found; i++) {
		rc = is_to_go(estate, &hsms[i], type, found, err);
		if (*found)
			*next = hsms[i];
	}
	free(hsms);
	return rc;
}

/* What makes the control plane give up: an HSM that is broken, or that nobody reaches. */
static int is_in_trouble(
    struct estate *estate, const char *cluster_id, bool *trouble, struct error *err)
{
	struct hsm_row *hsms = NULL;
	size_t count = 0;
	int rc = store_hsm_list(estate->store, cluster_id, &hsms, &count, err);

	*trouble = false;
	for (size_t i = 0; i < count && rc == 0 && !*trouble; i++) {
		rc = store_fault_exists(estate->store, hsms[i].hsm_id,
		    fault_kind_name(FAULT_UNREACHABLE), trouble, err);
		*trouble = *trouble || hsms[i].state == HSM_DEGRADED;
	}
	free(hsms);
	return rc;
}

int estate_find_obstacle(struct estate *estate, const char *cluster_id, int64_t began,
    const char **message, struct error *err)
{
	int64_t sdk3_used = 0;
	bool trouble = false;
	int rc = topology_last_use(estate->store, cluster_id, CLIENT_SDK3, &sdk3_used, err);

	if (rc == 0)
		rc = is_in_trouble(estate, cluster_id, &trouble, err);
	*message = NULL;
	if (sdk3_used > began - CLIENT_WINDOW && guess_holds_for_service(GUESS_SDK3_ROLLBACK)) {
		*message = "Client SDK 3 connected to the cluster in the last 7 days, and all "
			   "clients must have SDK 5.9 or later";
	} else if (trouble) {
		*message = "an HSM does not answer";
	}
	return rc;
}

static int finish(
    struct estate *estate, struct cluster_row *cluster, enum hsm_type type, struct error *err)
{
	int rc = limit_all(estate, cluster->cluster_id, false, err);

	if (rc == 0)
		rc = forget_own_backups(estate, cluster->cluster_id, err);
	cluster->state = CLUSTER_ACTIVE;
	cluster->type = type;
	if (type == HSM_TYPE_HSM1_MEDIUM) {
		cluster->rollback_until = 0;
		cluster->rollback_backup[0] = '\0';
	}
	if (rc == 0)
		rc = store_cluster_put(estate->store, cluster, err);
	return rc == 0 ? estate_back_up(estate, cluster->cluster_id, err) : rc;
}

/*
 * Each new HSM gets the contents of the HSM that it replaces. Strict mode assumes the worst case
 * for inconsistent HSMs, in which all new HSMs are restored from the first backup.
 */
static int migrate_hsm(struct estate *estate, struct cluster_row *cluster,
    const struct hsm_row *hsm, struct error *err)
{
	struct backup_row own, first;
	bool found = false, differ = false;
	int rc = find_own_backup(estate, hsm, &own, &found, err);

	if (rc == 0 && !found)
		rc = estate_take_backup(estate, cluster, hsm->partition, BACKUP_OF_HSM, &own, err);
	if (rc == 0)
		rc = keep_own_backup(estate, hsm, &own, err);
	if (rc == 0)
		rc = find_backup(estate, cluster->rollback_backup, &first, &found, err);
	if (rc == 0 && found && estate_is_strict(estate))
		rc = is_of_differing_hsms(estate, &first, &differ, err);
	if (rc == 0)
		rc = estate_swap_hsm(
		    estate, cluster, hsm, HSM_TYPE_HSM2M_MEDIUM, differ ? &first : &own, err);
	return rc == 0 ? estate_synchronise(estate, cluster->cluster_id, err) : rc;
}

/* If the backups were deleted, there is still what the other HSMs hold. */
static int roll_back_hsm(struct estate *estate, struct cluster_row *cluster,
    const struct hsm_row *hsm, struct error *err)
{
	struct backup_row backup;
	bool found = false;
	int rc = find_own_backup(estate, hsm, &backup, &found, err);

	if (rc == 0 && !found)
		rc = find_backup(estate, cluster->rollback_backup, &backup, &found, err);
	if (rc != 0)
		return rc;
	return estate_swap_hsm(
	    estate, cluster, hsm, HSM_TYPE_HSM1_MEDIUM, found ? &backup : NULL, err);
}

/* Replaces the next HSM, and finishes after the last. */
static int step(
    struct estate *estate, struct cluster_row *cluster, enum hsm_type type, struct error *err)
{
	struct hsm_row hsm;
	bool found = false;
	int rc = find_next(estate, cluster, type, &hsm, &found, err);

	if (rc == 0 && found)
		rc = type == HSM_TYPE_HSM1_MEDIUM ? roll_back_hsm(estate, cluster, &hsm, err)
						  : migrate_hsm(estate, cluster, &hsm, err);
	if (rc == 0)
		rc = find_next(estate, cluster, type, &hsm, &found, err);
	if (rc != 0)
		return rc;
	if (!found)
		return finish(estate, cluster, type, err);
	return estate_after(
	    estate, LAG_HSM_MODIFY, TASK_CLUSTER_MODIFIED, cluster->cluster_id, err);
}

/* The message outlasts the rollback: without lag, nobody would see it otherwise. */
static int step_forth(struct estate *estate, struct cluster_row *cluster, struct error *err)
{
	const int64_t began = cluster->rollback_until - ROLLBACK_WINDOW;
	const char *obstacle = NULL;
	bool is_idle = false;
	int rc = estate_find_obstacle(estate, cluster->cluster_id, began, &obstacle, err);

	if (rc == 0 && !obstacle)
		rc = find_idle(estate, cluster, began, &is_idle, err);
	if (rc != 0)
		return rc;
	if (is_idle)
		obstacle = "no client has connected to the cluster in the last 7 days. Connect a "
			   "client, and start the migration again";
	if (!obstacle)
		return step(estate, cluster, HSM_TYPE_HSM2M_MEDIUM, err);
	rc = enter_rollback(estate, cluster, CLUSTER_PENDING_ROLLBACK, err);
	(void)snprintf(cluster->state_message, sizeof(cluster->state_message),
	    "The migration failed, so the cluster is rolled back: %s.", obstacle);
	return rc == 0 ? store_cluster_put(estate->store, cluster, err) : rc;
}

int estate_cluster_modified(struct estate *estate, const char *cluster_id, struct error *err)
{
	struct cluster_row cluster;
	bool found = false;
	int rc = store_cluster_get(estate->store, cluster_id, &cluster, &found, err);

	if (rc != 0 || !found)
		return rc;
	if (cluster_state_is_migrating(cluster.state)) {
		if (cluster.state == CLUSTER_MODIFY_IN_PROGRESS) {
			rc = step_forth(estate, &cluster, err);
		} else {
			cluster.state = CLUSTER_ROLLBACK_IN_PROGRESS;
			rc = store_cluster_put(estate->store, &cluster, err);
			if (rc == 0)
				rc = step(estate, &cluster, HSM_TYPE_HSM1_MEDIUM, err);
		}
	}
	cluster_row_done(&cluster);
	return rc;
}
